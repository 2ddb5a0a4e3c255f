namespace Pipeline.Storage;

/// <summary>The tags by which a data file says that its rows are not new.</summary>
internal static class RewriteMarks
{
    // Marks a file that holds the remaining rows of another one. The value identifies that file.
    private const string RewriteOf = "pipeline.rewriteOf";

    // Marks a file of a job that replaced rows of a table after reading it.
    private const string Restates = "pipeline.restates";

    /// <summary>Marks a file as holding the remaining rows of another.</summary>
    public static DeltaAdd AsRewrite(DeltaAdd file, DeltaAdd source) => file.Tagged(RewriteOf, IdOf(source.Path));

    /// <summary>Marks a file whose rows may be those that it replaces.</summary>
    public static DeltaAdd AsRestatement(DeltaAdd file) => file.Tagged(Restates, "true");

    /// <summary>A file without either mark.</summary>
    public static DeltaAdd AsNew(DeltaAdd file) =>
        file with { Tags = file.Tags?.Where(tag => tag.Key is not (RewriteOf or Restates)).ToDictionary() };

    /// <summary>Gives a copy the mark of its original.</summary>
    public static DeltaAdd Like(DeltaAdd copy, DeltaAdd original)
    {
        if (SourceOf(original) is { } id) return copy.Tagged(RewriteOf, id);
        return IsRestatement(original) ? AsRestatement(copy) : copy;
    }

    /// <summary>Gives a file the mark of its source, if that is among some files that readers never see, by their ids.</summary>
    public static DeltaAdd SkipIntermediate(DeltaAdd file, IReadOnlyDictionary<string, DeltaAdd> unseen)
    {
        if (SourceOf(file) is not { } id || !unseen.TryGetValue(id, out var source)) return file;
        return Like(file with { Tags = file.Tags!.Where(tag => tag.Key != RewriteOf).ToDictionary() }, source);
    }

    /// <summary>A commit whose marks name the new paths of the files that it removes.</summary>
    public static IEnumerable<DeltaAction> WithMovedSources(List<DeltaAction> commit, Func<string, string> newPathOf)
    {
        var moved = commit.Select(action => action.Remove?.Path).OfType<string>().Distinct().ToDictionary(IdOf, newPathOf);
        return commit.Select(action => action.Add is { } file && moved.TryGetValue(SourceOf(file) ?? "", out var path)
            ? action with { Add = file.Tagged(RewriteOf, IdOf(path)) } : action);
    }

    /// <summary>The id of the file whose remaining rows a file holds; null for none.</summary>
    public static string? SourceOf(DeltaAdd file) => file.Tags?.GetValueOrDefault(RewriteOf);

    public static bool IsRestatement(DeltaAdd file) => file.Tags?.ContainsKey(Restates) == true;

    /// <summary>Identifies a file in a mark. It is a hash, because a path may contain a value that is erased later.</summary>
    public static string IdOf(string path) => HexDigest.Of(path, 24);
}
