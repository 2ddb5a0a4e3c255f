using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>A dataset or a model that rows were computed from.</summary>
/// <param name="Name">Its name at the time, as in <see cref="DataUse.Inputs"/>.</param>
/// <param name="Id">Its <see cref="TableLineage.IdOf">id</see>; null if only its name is known.</param>
internal sealed record DataSource(string Name, string? Id = null)
{
    /// <summary>For a source of a source, the id of the table in between. It stands in for that table once that is deleted.</summary>
    public string? Via { get; init; }

    /// <summary>The user who read it with the rights of a view's owner, and may therefore read the result; null for none.</summary>
    public string? ReadBy { get; init; }

    /// <summary>The views through which alone it was read; null if it was read directly, or they depend on their reader.</summary>
    public ViewPath? Through { get; init; }

    /// <summary>Whether only earlier versions have such rows. Grants ignore this, as the releases that first wrote it did.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>The <see cref="TableLineage.Revision"/> from which on its grants no longer apply; null while they do.</summary>
    public long? EndedAt { get; init; }

    /// <summary>
    /// The earliest revision of its own lineage that was read. All sources that it had then are listed beside it. Null if that is
    /// unknown, so that the sources of all its versions count.
    /// </summary>
    public long? Revision { get; init; }

    /// <summary>
    /// When the earliest of its versions that the rows came from was the latest. It stays with the rows through every further copy.
    /// Null if it is not recorded, so that the creation of the table that has the rows counts.
    /// </summary>
    public DateTimeOffset? ReadAt { get; init; }

    /// <summary>The same for the rows that have been replaced, if that is earlier; otherwise null.</summary>
    public DateTimeOffset? FirstReadAt { get; init; }

    /// <summary>The <see cref="ReadAt"/> that holds for all versions of the table that has the rows.</summary>
    [JsonIgnore]
    public DateTimeOffset? EarliestReadAt => FirstReadAt ?? ReadAt;

    /// <summary>A dataset that is read, followed by its own sources.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="rows">The version that is read.</param>
    /// <param name="openedAt">When the reader began to look for the latest version.</param>
    public static IEnumerable<DataSource> Of(string name, DatasetSnapshot rows, DateTimeOffset openedAt)
    {
        if (rows.Metadata is not { } table || ConnectedName.Is(name)) return [new(DataUse.Dataset(name))];
        var id = TableLineage.IdOf(table);
        var lineage = TableLineage.Of(table);
        var (revision, readAt) = (TableLineage.IsVersioned(table) ? lineage.Revision : (long?)null, rows.WasLatestAt ?? openedAt);
        // A grant that covers a version also covers what that has kept of the table's earlier ones.
        var inherited = lineage.Sources.Select(source =>
            source.InAnotherTable() with { Via = id, ReadBy = null, Through = null, ReadAt = source.Id == id ? readAt : source.ReadAt });
        return [new(DataUse.Dataset(name), id) { Revision = revision, ReadAt = readAt }, .. inherited];
    }

    /// <summary>One entry that is at least as strict as each of several for the same dataset.</summary>
    public static DataSource Merge(IEnumerable<DataSource> same)
    {
        var direct = same.Where(source => source.Via is null).ToList();
        // The first path to a source cannot lead through this table, so it is the one to keep.
        var kept = direct.FirstOrDefault() ?? same.First();
        var merged = kept with
        {
            IsReplaced = same.All(source => source.IsReplaced),
            ReadBy = direct.TrueForAll(source => source.ReadBy == kept.ReadBy) ? kept.ReadBy : null,
            Through = direct.TrueForAll(source => source.Through == kept.Through) ? kept.Through : null,
            EndedAt = same.Max(source => source.EndedAt),
            Revision = same.All(source => source.Revision is not null) ? same.Min(source => source.Revision) : null,
            ReadAt = same.Min(source => source.ReadAt),
        };
        return merged.After(same);
    }

    /// <summary>The entry in a table that has also had the rows of some entries for the same dataset.</summary>
    public DataSource After(IEnumerable<DataSource> same) =>
        this with { FirstReadAt = same.Min(source => source.EarliestReadAt) is var first && first < ReadAt ? first : null };

    /// <summary>The entry with a <see cref="ReadAt"/>, as the table that has the rows implies it.</summary>
    public DataSource DatedIn(DeltaMetadata table) =>
        ReadAt is null ? this with { ReadAt = DateTimeOffset.FromUnixTimeMilliseconds(table.CreatedTime ?? 0) } : this;

    /// <summary>The entry for a table that gets this one's latest rows. What has ended here has never begun there.</summary>
    public DataSource InAnotherTable() => this with { EndedAt = EndedAt is null ? null : 0, FirstReadAt = null };

    /// <summary>Whether it is at least as strict as another entry for the same dataset.</summary>
    public bool Covers(DataSource other) => (Via is null || Via == other.Via) && (ReadBy is null || ReadBy == other.ReadBy)
        && (Through is null || Through == other.Through) && (Revision is null || other.Revision is not null);
}
