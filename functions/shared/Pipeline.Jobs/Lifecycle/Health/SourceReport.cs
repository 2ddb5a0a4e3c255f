namespace Pipeline.Jobs;

/// <summary>What a workbook says of its sources.</summary>
/// <param name="Versions">The versions that its rows come from, the nearest first.</param>
/// <param name="Gaps">The files whose rows are missing or doubtful.</param>
internal sealed record SourceReport(IReadOnlyList<ReportedVersion> Versions, IReadOnlyList<ReportedGap> Gaps);

/// <summary>A version that a workbook has read, or that one of its tables was computed from.</summary>
internal sealed record ReportedVersion(string Table, long Version, string ReadBy);

/// <summary>The files of one folder that have one problem.</summary>
internal sealed record ReportedGap(string Table, string Folder, IReadOnlyList<string> Files, string Problem);
