using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>Where a table's rows came from. As a table property, it commits with the rows and is part of every checkpoint.</summary>
internal sealed record TableLineage
{
    /// <summary>The table property.</summary>
    public const string Setting = "pipeline.lineage";

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    /// <summary>The sources of all its versions.</summary>
    public IReadOnlyList<DataSource> Sources { get; init; } = [];

    /// <summary>It rises whenever a source ends, at least to the number of that version.</summary>
    public long Revision { get; init; }

    /// <summary>The Delta id that it had before its first rename; null if it was never renamed.</summary>
    public string? OriginalId { get; init; }

    /// <summary>The names that it had; null for none.</summary>
    public IReadOnlyList<string>? FormerNames { get; init; }

    /// <summary>The logs that it had under those names, oldest first; null for none.</summary>
    public IReadOnlyList<FormerLog>? FormerLogs { get; init; }

    /// <summary>If it has taken over the log of another table, that table's last version, apart from locks; otherwise null.</summary>
    public long? FollowsVersion { get; init; }

    /// <summary>The tables that had this log before, and have other names now; null for none.</summary>
    public IReadOnlyList<Predecessor>? Predecessors { get; init; }

    /// <summary>Whether it has sources that are no longer listed.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>That of a table. If another program has corrupted the property, it is incomplete.</summary>
    public static TableLineage Of(DeltaMetadata? table)
    {
        if (table?.Configuration.GetValueOrDefault(Setting) is not { } json) return new TableLineage();
        return ForeignJson.TryParse<TableLineage>(json, s_json) is { Sources: not null } stored && stored.Sources.All(IsValid)
            ? stored with { Sources = [.. stored.Sources.Select(source => source.DatedIn(table))] }
            : new TableLineage { IsIncomplete = true };

        static bool IsValid(DataSource? source) => source?.Name?.Split('/', 2) is [DatasetFolders.Container or "models", { Length: > 0 }];
    }

    /// <summary>Identifies a table across renames.</summary>
    public static string IdOf(DeltaMetadata table) => Of(table).OriginalId ?? table.Id;

    /// <summary>Whether each version lists all of its sources. The releases that recorded none did not record a creator either.</summary>
    public static bool IsVersioned(DeltaMetadata table) => table.Configuration.ContainsKey(TableRules.Creator);

    /// <summary>That of a version of a table under its next name.</summary>
    public static TableLineage AfterRename(DeltaSnapshot table, DeltaMetadata version) => Of(version) with
    {
        OriginalId = IdOf(table.Metadata),
        FormerNames = [.. (Of(table.Metadata).FormerNames ?? []).Union([table.Dataset])],
        FormerLogs = [.. (Of(table.Metadata).FormerLogs ?? []).Select(log => new FormerLog(log.Id)), new(table.Metadata.Id)],
    };

    /// <summary>The lineage after a commit of rows from some sources.</summary>
    public TableLineage With(IEnumerable<DataSource> added, bool replacesAll)
    {
        var all = Sources.Select(source => replacesAll ? source with { IsReplaced = true } : source).Concat(added).ToList();
        var ever = all.Where(source => source.EndedAt != 0).ToLookup(KeyOf);
        var current = all.Where(source => source.EndedAt is null).GroupBy(KeyOf)
            .Select(same => DataSource.Merge(same).After(ever[same.Key])).ToList();
        var byKey = current.ToLookup(KeyOf);
        var ended = all.Where(source => source.EndedAt is not null && !byKey[KeyOf(source)].Any(same => same.Covers(source)))
            .GroupBy(source => (KeyOf(source), source.Via is null)).Select(DataSource.Merge).ToList();
        return this with { Sources = [.. ended, .. current], Revision = Math.Max(Revision, ended.Max(source => source.EndedAt) ?? 0) };
    }

    /// <summary>The lineage after the refresh of a view, which leaves no rows of earlier versions of these sources.</summary>
    public TableLineage WithRefreshed(IReadOnlyList<DataSource> sources, bool replacesAll)
    {
        var read = sources.Where(source => source.EndedAt is null).Select(KeyOf).ToHashSet();
        var outdated = Sources.Select(source => source.EndedAt is null && read.Contains(KeyOf(source))
            ? source with { ReadAt = null, FirstReadAt = source.EarliestReadAt } : source);
        return (this with { Sources = [.. outdated] }).With(sources, replacesAll);
    }

    /// <summary>Whether it differs from an earlier one only in sources that have been read again, which closes it to nobody.</summary>
    public bool OnlyRefreshes(TableLineage earlier) => Sources.Count == earlier.Sources.Count && Sources.Zip(earlier.Sources).All(pair =>
        pair.First.ReadAt >= pair.Second.ReadAt
        && pair.First with { ReadAt = pair.Second.ReadAt, FirstReadAt = pair.Second.FirstReadAt } == pair.Second);

    /// <summary>The lineage of a version that has no other sources than these.</summary>
    public TableLineage WithOnly(IEnumerable<DataSource> sources, long version)
    {
        var revision = Math.Max(Revision + 1, version);
        var ended = this with { Sources = [.. Sources.Select(source => source with { EndedAt = source.EndedAt ?? revision })] };
        return ended.With(sources, replacesAll: true);
    }

    /// <summary>The lineage of rows that may be from any version.</summary>
    public TableLineage OfAllVersions() => this with
    {
        Sources = [.. Sources.Select(source => source with { EndedAt = null, Revision = null, ReadAt = source.EarliestReadAt })],
        Revision = 0,
    };

    public string ToJson() => JsonSerializer.Serialize(this, s_json);

    public DeltaMetadata RecordIn(DeltaMetadata table) =>
        table with { Configuration = new Dictionary<string, string?>(table.Configuration) { [Setting] = ToJson() } };

    private static (string, string?) KeyOf(DataSource source) => (source.Name, source.Id);
}

/// <summary>The log that a table had before a rename or an UNDROP.</summary>
/// <param name="Id">Its Delta id.</param>
/// <param name="LastVersion">Up to this version, the new log has the same commits; null if it has none of them.</param>
internal sealed record FormerLog(string Id, long? LastVersion = null);

/// <summary>A table that was swapped out of a name. Its grants and its policy still apply to the versions that it has left there.</summary>
/// <param name="Name">Its new name.</param>
/// <param name="Id">Its <see cref="TableLineage.IdOf">id</see> there.</param>
/// <param name="EndedAt">The first <see cref="TableLineage.Revision"/> that is not its own.</param>
/// <param name="Move">The swap.</param>
internal sealed record Predecessor(string Name, string Id, long EndedAt, TableMove Move);

/// <summary>The name that a table has lost in a swap, and when.</summary>
internal sealed record TableMove(string From, DateTimeOffset At);
