using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Says what a job does and to what, as in <c>refresh sales_lines</c>.</summary>
internal static class JobTitle
{
    private const int MaxNames = 3;
    private const int MaxLength = 200;

    /// <summary>The title; null if the job's name says all that is known. Whoever may see the job sees its title, so a title has no more
    /// than the spec names: not the tables behind a view, and no literals.</summary>
    public static string? Of(string kind, string name, DataUse use)
    {
        var read = List(DataUse.Datasets(use.Inputs.Except(use.ViewSources)));
        var (written, model) = (List(use.OutputDatasets), Models(use.Inputs));
        var title = kind switch
        {
            "batch" or "scoring" when model is not null => Phrase("score", read, "with", model),
            "batch" => OfStatement(use.Action ?? "", read, written),
            "training" => Phrase("train", Models(use.Outputs) ?? name, "on", read),
            "evaluation" => Phrase("evaluate", model, "on", read),
            "import" => Phrase("import files into", written),
            "simulation" => Phrase("simulate", name),
            "grid" => Phrase("compute", name, "from", read),
            "command" or "workflow" => Phrase("run", name),
            _ => null,
        };
        return title?.Length > MaxLength ? null : title;
    }

    // After its first word, the command of some statements has their arguments.
    private static string? OfStatement(string command, string? read, string? written) => command.Split(' ') switch
    {
        ["SELECT"] => Phrase("query", read),
        ["SELECT", "INTO"] => Phrase("write", written, "from", read) ?? Phrase("export", read),
        ["COPY"] => Phrase("export", read),
        ["COPY", "INTO", ..] => Phrase("load files into", written),
        ["INSERT" or "MERGE", ..] and [var verb, ..] => Phrase($"{verb.ToLowerInvariant()} into", written),
        ["DELETE", ..] => Phrase("delete from", written),
        ["GRANT" or "REVOKE" or "COMMENT", ..] and [var verb, ..] => Phrase($"{verb.ToLowerInvariant()} on", written ?? read),
        [var verb, ..] => Phrase(verb.ToLowerInvariant(), written ?? read),
        _ => null,
    };

    private static string? Phrase(string verb, string? subject, string preposition = "", string? other = null)
    {
        if (subject is null)
            return null;
        return other is null ? $"{verb} {subject}" : $"{verb} {subject} {preposition} {other}";
    }

    private static string? Models(IEnumerable<string> subjects) => List(subjects
        .Where(subject => subject.StartsWith(DataUse.Model(""), StringComparison.Ordinal)).Select(id => id[DataUse.Model("").Length..]));

    private static string? List(IEnumerable<string> names) => names.Distinct().ToList() switch
    {
        [] => null,
        { Count: <= MaxNames } few => string.Join(", ", few),
        var many => $"{string.Join(", ", many.Take(MaxNames - 1))} and {many.Count - MaxNames + 1} more",
    };
}
