using System.Runtime.CompilerServices;

namespace Pipeline.Storage;

/// <summary>A table's ledger: a <see cref="FileRecord"/> for each file, and a <see cref="PastRecord"/> for each earlier version.</summary>
/// <remarks>
/// A record is the id of a Delta application transaction: the only state per key that commits with the rows, and that every engine's
/// checkpoint retains. A negative version removes the record. A writer states the current records, and the history follows from that.
/// </remarks>
internal static class FileRecords
{
    /// <summary>Beyond this, the oldest records without a defect go, because each snapshot holds them all in memory.</summary>
    public const int MaxRecords = 50_000;

    /// <summary>The limit of past records, of which the oldest go.</summary>
    public const int MaxPastRecords = 10_000;

    private static readonly ConditionalWeakTable<DeltaSnapshot, Dictionary<string, FileRecord>> s_byName = [];
    private static readonly ConditionalWeakTable<DeltaSnapshot, ILookup<string?, FileRecord>> s_bySource = [];

    public static bool IsRecord(string appId) => StoredRecords.IsRecord(appId);

    /// <summary>The current records by name.</summary>
    public static IReadOnlyDictionary<string, FileRecord> Of(DeltaSnapshot? table) => table is null ? [] :
        s_byName.GetValue(table, _ => StoredRecords.Read(table).OfType<FileRecord>().DistinctBy(NameOf).ToDictionary(NameOf));

    /// <summary>The current records of uploads by their <see cref="FileRecord.Source"/>.</summary>
    public static ILookup<string?, FileRecord> BySource(DeltaSnapshot table) =>
        s_bySource.GetValue(table, _ => Of(table).Values.Where(file => file.Source is not null).ToLookup(file => file.Source));

    /// <summary>The versions that no longer count.</summary>
    public static IEnumerable<PastRecord> History(DeltaSnapshot? table) => StoredRecords.Read(table).OfType<PastRecord>();

    /// <summary>The versions whose place another version has taken.</summary>
    public static IEnumerable<FileRecord> Superseded(DeltaSnapshot? table) =>
        History(table).Where(past => past.IsSuperseded).Select(past => past.File);

    /// <summary>The defects that a table's options do not allow.</summary>
    public static IEnumerable<(FileRecord File, FileDefect Defect)> DefectsOf(DeltaSnapshot table)
    {
        var options = LoadOptions.Of(table);
        return from file in Of(table).Values
               where file.Defects is not null
               orderby file.At
               from defect in file.Defects!
               where !defect.IsAllowedBy(options.For(file.ShownName()))
               select (file, defect);
    }

    /// <summary>The current records after some are removed and others stored, with a flag on each file whose rows count twice.</summary>
    public static List<FileRecord> After(DeltaSnapshot? table, IEnumerable<string> removed, IEnumerable<FileRecord> stored)
    {
        var added = stored.OrderBy(file => file.Name.Length).ToList();
        var retained = Of(table).Values.ExceptBy(removed.Concat(added.Select(NameOf)), NameOf).OrderBy(file => file.At);
        var replaced = added.Select(file => Of(table).GetValueOrDefault(file.Name)).OfType<FileRecord>();
        return ContentMatcher.FlagDoubles([.. retained, .. added], Superseded(table).Concat(replaced));
    }

    /// <summary>The actions after which exactly these records are current. The versions that they leave out become history.</summary>
    public static List<DeltaTransaction> ReplaceAll(DeltaSnapshot? table, IEnumerable<FileRecord> records)
    {
        // The statements of a transaction have provisional versions.
        long? version = table is { IsStaged: true } ? null : (table?.Version ?? -1) + 1;
        var ended = Of(table).ToDictionary();
        var current = new List<FileRecord>();
        var newNames = new HashSet<string>();
        foreach (var record in records)
        {
            var earlier = record.AllNames().Select(ended.GetValueOrDefault).LastOrDefault(old => IsSameVersion(old, record));
            if (earlier is not null) ended.Remove(earlier.Name);
            else newNames.Add(record.Name);
            current.Add(earlier is null && record.Version != FileRecord.EarlierVersion ? record with { Version = version } : record);
        }

        var past = ended.Values.Select(old => new PastRecord(old, old.AllNames().Any(newNames.Contains), version));
        return StoredRecords.Replace(
            table,
            current.OrderBy(file => file.Defects is not null).TakeLast(MaxRecords),
            History(table).OrderBy(old => old.File.At).Concat(past).TakeLast(MaxPastRecords));
    }

    /// <summary>The actions that change each record, also in the history, without ending any version.</summary>
    public static List<DeltaTransaction> Rewrite(DeltaSnapshot table, Func<FileRecord, FileRecord> change) => StoredRecords.Replace(
        table, Of(table).Values.Select(change), History(table).Select(past => past with { File = change(past.File) }));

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
            same.Key, same.Sum(part => part.Rows), DateTimeOffset.FromUnixTimeMilliseconds(same.Max(part => part.ModificationTime)))
        {
            Version = FileRecord.EarlierVersion,
        };
    }

    /// <summary>The delivered files that a table has rows of, and knows by name only.</summary>
    public static async Task<Dictionary<string, FileRecord>> WithoutHashAsync(IObjectStore store, DeltaSnapshot table, CancellationToken ct)
    {
        var loaded = (await InFilesAsync(store, table, table.Files.Values, ct)).Concat(Of(table).Values.Where(file => file.IsUntracked));
        return loaded.Where(file => file.Hash is null).DistinctBy(NameOf).ToDictionary(NameOf);
    }

    /// <summary>The actions that remove some values from the ledger. Only a file that still has rows keeps such a name.</summary>
    public static async Task<List<DeltaTransaction>> EraseAsync(
        IObjectStore store, DeltaSnapshot table, IReadOnlyList<string> values, CancellationToken ct)
    {
        var orphans = Of(table).Values.Where(file => file is { Bytes: 0, IsUntracked: false } && !file.IsSkipped()).Select(NameOf)
            .Where(HasValue).ToHashSet();
        if (orphans.Count > 0) orphans.ExceptWith((await InFilesAsync(store, table, table.Files.Values, ct)).Select(NameOf));
        IEnumerable<FileRecord> current = orphans.Count > 0 ? After(table, orphans, []) : Of(table).Values;
        var history = History(table).Where(past => !NamesIn(past.File).Any(HasValue));
        return StoredRecords.Replace(table, current.Select(WithoutOtherNames), history);

        bool HasValue(string name) => values.Any(value => Uri.UnescapeDataString(name).Contains(value, StringComparison.OrdinalIgnoreCase));

        FileRecord WithoutOtherNames(FileRecord file) => HasValue(file.Name) || !NamesIn(file).Any(HasValue) ? file : file with
        {
            FormerNames = file.FormerNames?.Where(name => !HasValue(name)).ToList() is [_, ..] kept ? kept : null,
            Members = file.Members?.Select(member => HasValue(member.Name) ? member with { Name = "" } : member).ToList(),
            Notes = file.Members is not null && HasValue(file.Notes ?? "") ? null : file.Notes,
        };

        static IEnumerable<string> NamesIn(FileRecord file) => file.AllNames().Append(file.ZippedIn ?? "")
            .Concat(file.Members?.Select(member => member.Name) ?? []).Concat(file.Defects?.Select(defect => defect.Subject) ?? []);
    }

    // A move, a hash that is added later and a change of flags leave the time of the delivery.
    private static bool IsSameVersion(FileRecord? old, FileRecord record) => old is not null && old.At == record.At
        && (old.Hash is null || old.Hash == record.Hash || record.FormerNames?.Contains(old.Name) == true);

    private static string NameOf(FileRecord file) => file.Name;
}
