using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A DELETE of whole partitions, or of all rows. Its commit only removes files from the log, and no file is read.</summary>
/// <param name="Changes">The files, and the number of their rows.</param>
/// <param name="Read">The partitions, for the check that no other writer has changed them.</param>
internal sealed record PartitionDelete(FileChanges Changes, OutputRead Read)
{
    // A version that does not know this record runs the query, and must not report that nothing was deleted.
    private const string Query = "SELECT error('This DELETE was planned by a newer version of the app. Run it again.') IS NULL AS deleted";

    /// <summary>The job of a DELETE in this form; null if its condition needs rows, or its table is small.</summary>
    public static async Task<LoweredQuery?> TryLowerAsync(
        QueryLowering lowering, LoweredQuery job, MergeStatement statement, CancellationToken ct)
    {
        if (statement is not { Operation: "DELETE", Joined: null, With: null, Clauses: [var clause] }
            || job is not { Tables: [{ Bytes: > TaskPacking.SmallestShare } table], Spec: { Checks: null, IsIncremental: false } }
            || table.Dataset is not { Version: not null } dataset || dataset.Files.Any(file => file.Rows is null)
            || await lowering.Datasets.Relations.HasPseudonymsAsync(dataset.Name, ct))
            return null;

        var (files, predicate) = (dataset.Files, (string?)null);
        if (clause.Condition is { } condition)
        {
            var select = $"SELECT 1 FROM {SqlText.Name(statement.Target)} AS {SqlText.Name(statement.Alias)} WHERE {condition}\n";
            var resolved = await lowering.ResolveAsync(job.With(select), ct);
            var plan = await lowering.Queries.ForGenerated.PlanAsync(
                resolved.Spec.Query, [.. resolved.Tables.Select(own => own.Schema)], null, ct);
            if (plan is not { SelectsPartitions: true, Reads: [{ Filter.Partitions: { } partitions }] }) return null;
            var matches = await ScanPruner.TryMatchPartitionsAsync(partitions, table.Schema, [.. files.Select(file => file.Partition)], ct);
            if (matches is null) return null;
            (files, predicate) = ([.. files.Where((_, i) => matches[i])], partitions);
        }

        // A plan holds no values of rows, which an erasure would have to find there.
        var changes = new FileChanges(
            [], [.. files.Select(file => file.Entry! with { Stats = null, Footer = null })], 0, 0, files.Sum(file => file.Rows!.Value));
        var delete = new PartitionDelete(changes, new OutputRead(dataset.Version, dataset.TableId, null, predicate));
        return job with
        {
            Spec = job.Spec with { Query = Query, Parameters = [] },
            Tables = [],
            Statement = new PlannedStatement(statement.Operation) { Partitions = delete },
        };
    }
}
