using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>Reads and changes the <see cref="FileRecord"/>s of a table.</summary>
/// <remarks>
/// A record is the id of a Delta application transaction: the only state per key that commits with the rows, and that every engine's
/// checkpoint retains. A negative version removes it.
/// </remarks>
internal static class FileRecords
{
    /// <summary>Beyond this, the oldest records without a defect go, because each snapshot holds them all in memory.</summary>
    public const int MaxRecords = 50_000;

    private const string Prefix = DeltaTransaction.DeliveryPrefix;

    private static readonly ConditionalWeakTable<DeltaTransaction, FileRecord?> s_parsed = [];
    private static readonly ConditionalWeakTable<DeltaSnapshot, Dictionary<string, FileRecord>> s_byName = [];

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    public static bool IsRecord(string appId) => appId.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The records by name.</summary>
    public static IReadOnlyDictionary<string, FileRecord> Of(DeltaSnapshot? table) => table is null ? []
        : s_byName.GetValue(table, _ => Stored(table).Select(Parse).OfType<FileRecord>().DistinctBy(one => one.Name).ToDictionary(NameOf));

    /// <summary>The defects that a table's options do not allow.</summary>
    public static IEnumerable<(FileRecord File, FileDefect Defect)> DefectsOf(DeltaSnapshot table)
    {
        var options = LoadOptions.Of(table);
        return from file in Of(table).Values
               where file.Defects is not null
               orderby file.At
               from defect in file.Defects!
               where !defect.IsAllowedBy(options)
               select (file, defect);
    }

    /// <summary>The records after some are removed and others stored. Each but the first with some content is a duplicate.</summary>
    public static List<FileRecord> After(DeltaSnapshot? table, IEnumerable<string> removed, IEnumerable<FileRecord> stored)
    {
        var retained = Of(table).Values.ExceptBy(removed.Concat(stored.Select(NameOf)), NameOf).OrderBy(file => file.At);
        var originals = new Dictionary<string, FileRecord>();
        var all = retained.Concat(stored.OrderBy(file => file.Name.Length)).Select(MarkDuplicate).ToList();
        return all.Count <= MaxRecords ? all : [.. all.OrderBy(file => file.Defects is not null).TakeLast(MaxRecords)];

        FileRecord MarkDuplicate(FileRecord file)
        {
            var defects = (file.Defects ?? []).Where(defect => defect.Kind != FileDefectKind.Duplicate).ToList();
            if (file.ContentKey() is { } key && !originals.TryAdd(key, file) && !file.HasWriterOf(originals[key]))
                defects.Add(new FileDefect(FileDefectKind.Duplicate, originals[key].ShownName()));
            return defects.SequenceEqual(file.Defects ?? []) ? file : file with { Defects = defects.Count > 0 ? defects : null };
        }
    }

    /// <summary>The actions after which a table has exactly these records.</summary>
    public static List<DeltaTransaction> ReplaceAll(DeltaSnapshot? table, IEnumerable<FileRecord> records)
    {
        var added = records.ToHashSet();
        var removed =
            Stored(table).Where(stored => Parse(stored) is not { } known || !added.Remove(known)).Select(one => one.AppId).ToList();
        var ids = added.Select(record => Prefix + JsonSerializer.Serialize(record, s_json)).ToList();
        return
        [
            .. removed.Except(ids).Select(id => new DeltaTransaction { AppId = id, Version = -1 }),
            .. ids.Except(removed).Select(id => new DeltaTransaction { AppId = id, Version = 1 }),
        ];
    }

    /// <summary>The actions that remove the records of some files.</summary>
    public static List<DeltaTransaction> Remove(DeltaSnapshot table, IEnumerable<string> names) =>
        ReplaceAll(table, After(table, names, []));

    /// <summary>The files that Spark has written beside some overwritten ones, into which a compaction may have merged them.</summary>
    public static IEnumerable<string> OverwrittenWith(DeltaSnapshot table, IEnumerable<DeltaAdd> overwritten)
    {
        var folders = overwritten.Select(file => CommitManifests.FolderOf(DeltaPath.ToObject(table.Dataset, file.Path))).ToHashSet();
        return Of(table).Keys.Where(name =>
            folders.Contains(CommitManifests.FolderOf($"{table.Dataset}/{name}")) && CommitManifests.IsOfSpark($"/{name}"));
    }

    /// <summary>The actions for a query's result that replaces some files. If it was computed from them, it still has their rows.</summary>
    public static async Task<List<DeltaTransaction>> AfterReplaceAsync(
        IObjectStore store, DeltaSnapshot table, TableChange change, CancellationToken ct)
    {
        var id = TableLineage.IdOf(table.Metadata);
        var hasOldRows =
            change.Added.Any(file => DeltaStatistics.Rows(file.Stats) != 0) && change.Sources?.Any(one => one.Id == id) == true;
        if (!hasOldRows && (change.IsWhole || Of(table).Count == 0)) return ReplaceAll(table, []);
        var replaced = await InFilesAsync(store, table, change.Removed, ct);
        if (!hasOldRows) return Remove(table, replaced.Select(NameOf));
        var untracked = replaced.Where(file => !DeltaPath.HasUuid($"/{file.Name}")).Select(file => file with { IsUntracked = true });
        return ReplaceAll(table, After(table, [], [.. untracked]));
    }

    /// <summary>The delivered files whose rows are in some data files. Those without a record get one from the rows' origin.</summary>
    public static async Task<List<FileRecord>> InFilesAsync(
        IObjectStore store, DeltaSnapshot table, IEnumerable<DeltaAdd> files, CancellationToken ct)
    {
        var delivered = files.Where(file => UploadOrigin.StreamOf(file) is null).ToList();
        var parts = await Concurrent.SelectAsync(delivered, file => UploadOrigin.PartsAsync(store, table.Dataset, file, ct), ct);
        return [.. parts.SelectMany(some => some).Where(part => part.Name is not null).GroupBy(part => part.Name!).Select(RecordOf)];

        FileRecord RecordOf(IGrouping<string, UploadPart> same) => Of(table).GetValueOrDefault(same.Key) ?? new FileRecord(
            same.Key, same.Sum(part => part.Rows), DateTimeOffset.FromUnixTimeMilliseconds(same.Max(part => part.ModificationTime)));
    }

    /// <summary>The delivered files that a table has rows of, and knows by name only.</summary>
    public static async Task<Dictionary<string, FileRecord>> WithoutHashAsync(IObjectStore store, DeltaSnapshot table, CancellationToken ct)
    {
        var loaded = (await InFilesAsync(store, table, table.Files.Values, ct)).Concat(Of(table).Values.Where(file => file.IsUntracked));
        return loaded.Where(file => file.Hash is null).DistinctBy(NameOf).ToDictionary(NameOf);
    }

    /// <summary>The files of a table's own folder that have no rows in it any more, and one of some values in their name.</summary>
    public static async Task<List<string>> OrphansNamingAsync(
        IObjectStore store, DeltaSnapshot table, IReadOnlyList<string> values, CancellationToken ct)
    {
        var named = Of(table).Values.Where(file => file is { Bytes: 0, IsUntracked: false } && !file.IsSkipped()).Select(NameOf)
            .Where(name => values.Any(value => Uri.UnescapeDataString(name).Contains(value, StringComparison.OrdinalIgnoreCase))).ToList();
        return named.Count == 0 ? named : [.. named.Except((await InFilesAsync(store, table, table.Files.Values, ct)).Select(NameOf))];
    }

    private static string NameOf(FileRecord file) => file.Name;

    private static IEnumerable<DeltaTransaction> Stored(DeltaSnapshot? table) =>
        table?.Transactions.Values.Where(transaction => IsRecord(transaction.AppId)) ?? [];

    // Null if another program has damaged it.
    private static FileRecord? Parse(DeltaTransaction stored) => s_parsed.GetValue(stored, _ =>
    {
        try
        {
            return JsonSerializer.Deserialize<FileRecord>(stored.AppId.AsSpan(Prefix.Length), s_json) is { Name: not null } file
                ? file : null;
        }
        catch (JsonException)
        {
            return null;
        }
    });
}
