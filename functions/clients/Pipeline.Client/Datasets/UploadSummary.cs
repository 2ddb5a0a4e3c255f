namespace Pipeline.Storage;

/// <summary>What an upload has done to its dataset.</summary>
/// <param name="RowsAdded">The number of rows in its files.</param>
/// <param name="RowsRemoved">The number of earlier rows that it replaced: those of files with the same names, or all.</param>
/// <param name="Warnings">What else has changed or was guessed, such as a column that was widened.</param>
public sealed record UploadSummary(long RowsAdded, long RowsRemoved, IReadOnlyList<string> Warnings)
{
    /// <summary>The metric of an import job that has <see cref="RowsRemoved"/>.</summary>
    internal const string RowsRemovedMetric = "rowsRemoved";

    /// <summary>The summary of an import job that has completed.</summary>
    internal static UploadSummary FromImport(Jobs.JobOutput output) =>
        new(output.Rows, output.Statistics.GetValueOrDefault(RowsRemovedMetric), output.Warnings ?? []);
}
