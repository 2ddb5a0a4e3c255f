using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>How the rows of a result become a file.</summary>
/// <param name="Options">What a statement says of it.</param>
/// <param name="Warnings">What is wrong with the rows. A workbook opens with a sheet that says so.</param>
internal sealed record ExportLayout(ExportOptions Options, IReadOnlyList<string> Warnings)
{
    /// <summary>What a workbook's last sheet says; null for no such sheet.</summary>
    public SourceReport? Sources { get; init; }

    /// <summary>That of a download.</summary>
    public static ExportLayout Plain { get; } = new(ExportOptions.None, []);
}
