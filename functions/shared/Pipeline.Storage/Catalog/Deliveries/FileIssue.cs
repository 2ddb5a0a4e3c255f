namespace Pipeline.Storage;

/// <summary>How a delivered file makes its table's rows doubtful.</summary>
internal enum FileIssueKind
{
    /// <summary>The file was rejected, skipped or never committed by its writer, so its rows are missing.</summary>
    NotLoaded,

    /// <summary>The file is loaded, but has lost values or may count twice.</summary>
    Flagged,

    /// <summary>The file is about to be loaded.</summary>
    Waiting,
}

/// <summary>A file whose rows its table lacks, or has in doubt, as health and reports show it.</summary>
/// <param name="Path">The file's path in the table's folder, with its subfolders, or behind its connection.</param>
/// <param name="Kind">What is wrong.</param>
/// <param name="Since">When the file was loaded, or first listed.</param>
/// <param name="Explanation">The reason and the remedy, without any of the file's values.</param>
/// <param name="LostValues">The number of values that are null although the file should have had them.</param>
internal sealed record FileIssue(string Path, FileIssueKind Kind, DateTimeOffset Since, string Explanation, long LostValues = 0)
{
    /// <summary>The explanation without its remedy, if the two can be told apart.</summary>
    public string Reason { get; init; } = Explanation;

    public static FileIssue Of(UnloadedEntry entry)
    {
        var (reason, remedy) = entry.Explain();
        var kind = entry.IsWaiting ? FileIssueKind.Waiting : FileIssueKind.NotLoaded;
        return new FileIssue(entry.Name, kind, entry.Since, $"{reason} {remedy}") { Reason = reason };
    }

    /// <summary>One issue for each file with defects that its table's options do not allow, the oldest first.</summary>
    public static IEnumerable<FileIssue> InLog(DeltaSnapshot table) =>
        from one in FileRecords.DefectsOf(table)
        group one.Defect by one.File into defects
        let file = defects.Key
        select new FileIssue(
            file.ShownName(), file.IsSkipped() ? FileIssueKind.NotLoaded : FileIssueKind.Flagged, file.At,
            string.Join(' ', defects.Select(defect => defect.Explain(table.Dataset, file))), defects.Sum(defect => defect.LostValues));
}
