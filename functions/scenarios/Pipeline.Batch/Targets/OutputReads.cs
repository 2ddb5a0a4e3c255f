using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the versions that a job reads, and records them with the partitions that it writes.</summary>
internal static class OutputReads
{
    /// <summary>The versions for a plan; none if a transaction has changed one of the tables, and null if the job records none.</summary>
    public static async Task<IReadOnlyList<SourceRead>?> FindAsync(LoweredJob job, QueryPlan query, BatchPlan plan, CancellationToken ct)
    {
        var (spec, tables) = (job.Query.Spec, job.Query.Tables);
        var isWritten = plan.Output is { Mode: not BatchOutputSpec.Change }
            && tables.All(table => table is { Incremental: null, Load: null });
        if (!isWritten && spec.Export is null) return null;
        var isRecorded = spec.Export is not null || spec.Statement is ViewStatement
            || plan.Output!.Mode == BatchOutputSpec.ReplacePartitions;
        var read = from table in tables
                   where table.Dataset.TableId is not null && table.Dataset.Name != plan.Output?.Dataset
                   where !ConnectedName.Is(table.Dataset.Name) && (!table.IsPast || spec.Export is not null)
                   join scan in query.Reads on table.Schema.Name equals scan.Table
                   group (table.Dataset.TableId, scan.Period) by (table.Dataset.Name, table.Dataset.Version);
        var reads = new List<SourceRead>();
        var isStaged = false;
        foreach (var same in read)
        {
            var source = (await job.Relations.FindAsync(same.Key.Name, ct)).Table;
            isStaged |= source is { IsStaged: true };
            isRecorded |= FileRecords.Of(source).Count > 0 || ReadRecord.Of(source).Count > 0 || ViewState.Of(source) is not null;
            // A period that depends on the current time would be another one when it is checked.
            var period = query.IsDeterministic && same.Count() == 1 ? same.First().Period : null;
            reads.Add(new SourceRead(same.Key.Name, same.First().TableId!, same.Key.Version!.Value, period));
        }

        if (!isRecorded) return null;
        return isStaged ? [] : reads;
    }

    /// <summary>The versions for a job's status. Others may see that, so it has only the tables that the query names.</summary>
    public static IReadOnlyDictionary<string, long>? VersionsOf(BatchPlan plan)
    {
        var named = NamedTables(plan);
        var versions = (plan.Reads ?? []).Where(read => named.Contains(read.Dataset)).DistinctBy(read => read.Dataset).ToList();
        return versions.Count > 0 ? versions.ToDictionary(read => read.Dataset, read => read.Version) : null;
    }

    public static HashSet<string> NamedTables(BatchPlan plan) => [.. DataUse.Datasets(
        (plan.Sources ?? []).Where(source => source is { Via: null, Through: null, ReadBy: null }).Select(source => source.Name))];

    /// <summary>The actions that record the reads of a job's change to its output.</summary>
    public static async Task<IEnumerable<DeltaTransaction>> RecordAsync(
        BatchPlan plan, DeltaSnapshot? table, TableChange change, CancellationToken ct)
    {
        var partitions = ReadRecord.KeysOf(change.Added);
        var replacesPartitions = plan.Output!.Mode == BatchOutputSpec.ReplacePartitions;
        // Without a period, the rows of an INSERT are a snapshot, such as the count of one day.
        var addsPeriod = plan.Reads?.Any(read => read.Period is not null) == true && change.PartitionBy is { Count: > 0 }
            && !partitions.Intersect(ReadRecord.KeysOf(table?.Files.Values ?? [])).Any();
        if (plan.Reads is { } reads && (replacesPartitions || addsPeriod) && !change.IsWhole)
        {
            var record = new ReadRecord(partitions, reads, ReplacesAll: false);
            return partitions.Count > 0 || record.IsOfEmptyPeriod() ? await StoreAsync(record) : [];
        }

        if (!change.IsWhole) return ReadRecord.AfterMixing(table, change.Sources, change.Added);
        var isRecorded = plan.Reads is { Count: > 0 } && (plan.Output.Mode != BatchOutputSpec.Append || addsPeriod);
        if (!isRecorded) return ReadRecord.Reset(table);
        return await StoreAsync(new ReadRecord(partitions, plan.Reads!, ReplacesAll: !replacesPartitions));

        async Task<IEnumerable<DeltaTransaction>> StoreAsync(ReadRecord record) =>
            record.StoreIn(table, record.ReplacesAll ? [] : await EmptyPeriods.FindCoveredAsync(plan, table, ct));
    }
}
