using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>The versions that one job has read for some partitions of a table. For each partition, the latest record counts.</summary>
/// <remarks>It is the id of a Delta application transaction, and so commits with the rows. A negative version removes it.</remarks>
/// <param name="Partitions">Their <see cref="KeyOf">keys</see>. A table without partition columns has one.</param>
/// <param name="Reads">The versions; none if they are unknown.</param>
/// <param name="ReplacesAll">Whether the job wrote the whole table.</param>
internal sealed record ReadRecord(IReadOnlyList<string> Partitions, IReadOnlyList<SourceRead> Reads, bool ReplacesAll)
{
    /// <summary>The limit of a table's records of runs without rows, of which the oldest go.</summary>
    public const int MaxEmptyPeriods = 100;

    private const string Prefix = DeltaTransaction.ReadPrefix;

    private static readonly ConditionalWeakTable<DeltaSnapshot, List<(DeltaTransaction Stored, ReadRecord Record)>> s_parsed = [];

    public static bool IsRecord(string appId) => appId.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Identifies a partition. It is a hash, because a value may be erased later.</summary>
    public static string KeyOf(IReadOnlyDictionary<string, string?> partition) =>
        RewriteMarks.IdOf(JsonSerializer.Serialize(partition.OrderBy(value => value.Key, StringComparer.Ordinal).Select(one => one.Value)));

    /// <summary>The keys of the partitions of some files.</summary>
    public static List<string> KeysOf(IEnumerable<DeltaAdd> files) => [.. files.Select(file => KeyOf(file.PartitionValues)).Distinct()];

    /// <summary>A table's records, the latest first.</summary>
    public static List<ReadRecord> Of(DeltaSnapshot? table) => Parse(table).ConvertAll(one => one.Record);

    /// <summary>The actions after which a table has the records of an earlier version, or none.</summary>
    public static IEnumerable<DeltaTransaction> Reset(DeltaSnapshot? table, DeltaSnapshot? earlier = null)
    {
        var (current, wanted) = (Parse(table).ConvertAll(one => one.Stored), Parse(earlier).ConvertAll(one => one.Stored));
        return current.ExceptBy(wanted.Select(txn => txn.AppId), txn => txn.AppId).Select(Removal).Concat(wanted.Except(current));
    }

    /// <summary>
    /// The actions for an append or a MERGE. If it reads a recorded source, the records no longer describe the rows. In a report by period,
    /// that holds only for the partitions of the changed files.
    /// </summary>
    public static IEnumerable<DeltaTransaction> AfterMixing(
        DeltaSnapshot? table, IReadOnlyList<DataSource>? sources, IEnumerable<DeltaAdd> changed)
    {
        var names = (sources ?? []).Select(source => source.Name).ToHashSet();
        var mixed = Of(table).SelectMany(record => record.Reads).Where(read => names.Contains(DataUse.Dataset(read.Dataset))).ToList();
        if (mixed.Count == 0) return [];
        var isByPeriod = table!.Metadata.PartitionColumns.Count > 0 && mixed.Exists(read => read.Period is not null);
        if (!isByPeriod) return Reset(table);
        return KeysOf(changed) is [_, ..] partitions ? new ReadRecord(partitions, Reads: [], ReplacesAll: false).StoreIn(table) : [];
    }

    /// <summary>Whether the job has found no rows in a period. The record then stands for the partitions of late rows.</summary>
    public bool IsOfEmptyPeriod() => Partitions.Count == 0 && Reads.Any(read => read.Period is not null);

    /// <summary>The actions that store it, and that remove the records which then count for no partition and no empty period.</summary>
    /// <param name="table">The table.</param>
    /// <param name="covered">The records of the empty periods that this record's job has read again; null for none.</param>
    public IEnumerable<DeltaTransaction> StoreIn(DeltaSnapshot? table, IEnumerable<ReadRecord>? covered = null)
    {
        var earlier = Parse(table);
        var id = Prefix + JsonSerializer.Serialize(this, JsonSerializerOptions.Web);
        var open = ReplacesAll ? [] : KeysOf(table?.Files.Values ?? []).Except(Partitions).ToHashSet();
        var empty = Of(table).Where(record => !ReplacesAll && record.IsOfEmptyPeriod()).Except(covered ?? [])
            .Take(MaxEmptyPeriods - (IsOfEmptyPeriod() ? 1 : 0)).ToHashSet();
        foreach (var (stored, record) in earlier.Where(one => one.Stored.AppId != id))
        {
            if (!open.Overlaps(record.Partitions) && !empty.Contains(record)) yield return Removal(stored);
            open.ExceptWith(record.Partitions);
        }

        yield return new DeltaTransaction { AppId = id, Version = earlier.Count == 0 ? 1 : earlier[0].Stored.Version + 1 };
    }

    private static DeltaTransaction Removal(DeltaTransaction stored) => stored with { Version = -1 };

    private static List<(DeltaTransaction Stored, ReadRecord Record)> Parse(DeltaSnapshot? table) => table is null ? []
        : s_parsed.GetValue(table, _ =>
        [
            .. table.Transactions.Values.Where(txn => IsRecord(txn.AppId)).OrderByDescending(txn => txn.Version)
                .Select(txn => (txn, Parse(txn.AppId))),
        ]);

    // A record that another program has corrupted counts for no partition.
    private static ReadRecord Parse(string appId)
    {
        var empty = new ReadRecord([], [], ReplacesAll: false);
        try
        {
            var record = JsonSerializer.Deserialize<ReadRecord>(appId.AsSpan(Prefix.Length), JsonSerializerOptions.Web);
            return record is { Partitions: not null, Reads: not null } && record.Reads.All(IsValid) ? record : empty;
        }
        catch (JsonException)
        {
            return empty;
        }

        static bool IsValid(SourceRead? read) => read is { Dataset: not null, Period: null or { Predicate: not null, Types: not null } };
    }
}
