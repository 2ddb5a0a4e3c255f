using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>What became of each file of a folder or a glob. A file is either used, or has exactly one issue.</summary>
/// <param name="Used">The paths of the files that are used.</param>
/// <param name="Issues">
/// The others. A skipped file is <see cref="FileIssueKind.NotLoaded"/>. An unreadable one is <see cref="FileIssueKind.Flagged"/>, as the
/// table has a row for it.
/// </param>
internal sealed record FileAccount(IReadOnlyList<string> Used, IReadOnlyList<FileIssue> Issues)
{
    private const int MaxReasons = 10;

    public static FileAccount Empty { get; } = new([], []);

    /// <summary>How the files were combined, if that is not obvious.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<string> Skipped => [.. Issues.Where(issue => issue.Kind == FileIssueKind.NotLoaded).Select(issue => issue.Path)];

    public static FileIssue Skip(string path, string reason) => new(path, FileIssueKind.NotLoaded, default, reason);

    public static FileIssue Unreadable(string path, string reason) => new(path, FileIssueKind.Flagged, default, reason);

    /// <summary>The account in which some of the used files have issues.</summary>
    public FileAccount With(IEnumerable<FileIssue> issues)
    {
        var added = issues.IntersectBy(Used, issue => issue.Path).ToList();
        return this with { Used = [.. Used.Except(added.Select(issue => issue.Path))], Issues = [.. Issues, .. added] };
    }

    /// <summary>Writes the account to standard error, unless there is nothing to report.</summary>
    public void Show(CliContext context, string source)
    {
        foreach (var line in Describe(source, context.Settings.Verbose)) context.Note(Shown.Text(line));
    }

    /// <summary>The notes, the totals, and a line for each reason.</summary>
    /// <param name="source">The folder or the glob.</param>
    /// <param name="namesAll">Whether each file is named, and not only the first few of each reason.</param>
    public IEnumerable<string> Describe(string source, bool namesAll)
    {
        foreach (var note in Notes) yield return $"{source}: {note}";
        if (Issues.Count == 0) yield break;
        var reasons = Issues.GroupBy(issue => (issue.Kind, issue.Explanation), issue => issue.Path).ToList();
        var shown = namesAll ? reasons : reasons.Take(MaxReasons).ToList();
        var isCut = !namesAll && (shown.Count < reasons.Count || reasons.Exists(files => files.Count() > FileNames.MaxNamed));
        yield return $"{source}: used {Shown.Count(Used.Count, "file")}, skipped {Shown.Count(Skipped.Count, "file")}, and cannot read "
            + $"{Shown.Count(Issues.Count - Skipped.Count, "file")}.{(isCut ? " --verbose names them all." : "")}";
        foreach (var files in shown)
        {
            var names = namesAll ? string.Join(", ", files.Select(path => $"'{path}'")) : FileNames.Some([.. files]);
            yield return $"  {(files.Key.Kind == FileIssueKind.NotLoaded ? "Skipped" : "Cannot read")} {names}. {files.Key.Explanation}";
        }
    }
}
