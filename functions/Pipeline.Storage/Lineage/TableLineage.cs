using System.Text.Json;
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

    /// <summary>Whether only earlier versions have such rows.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>A dataset that is read, followed by its own sources.</summary>
    public static IEnumerable<DataSource> Of(string name, DeltaMetadata? table)
    {
        if (table is null || ConnectedName.Is(name)) return [new(DataUse.Dataset(name))];
        var id = TableLineage.IdOf(table);
        var inherited = TableLineage.Of(table).Sources.Select(source => source with { Via = id, ReadBy = null });
        return [new(DataUse.Dataset(name), id), .. inherited];
    }
}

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

    /// <summary>The Delta id that it had before its first rename; null if it was never renamed.</summary>
    public string? OriginalId { get; init; }

    /// <summary>The names that it had; null for none.</summary>
    public IReadOnlyList<string>? FormerNames { get; init; }

    /// <summary>Whether it has sources that are no longer listed.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>That of a table. If another program has corrupted the property, it is incomplete.</summary>
    public static TableLineage Of(DeltaMetadata? table)
    {
        if (table?.Configuration.GetValueOrDefault(Setting) is not { } json) return new TableLineage();
        try
        {
            if (JsonSerializer.Deserialize<TableLineage>(json, s_json) is { Sources: not null } stored && stored.Sources.All(IsValid))
                return stored;
        }
        catch (JsonException)
        {
            // The table stays usable.
        }

        return new TableLineage { IsIncomplete = true };

        static bool IsValid(DataSource? source) => source?.Name?.Split('/', 2) is [DatasetFolders.Container or "models", { Length: > 0 }];
    }

    /// <summary>Identifies a table across renames.</summary>
    public static string IdOf(DeltaMetadata table) => Of(table).OriginalId ?? table.Id;

    /// <summary>That of a version of a table under its next name.</summary>
    public static TableLineage AfterRename(DeltaSnapshot table, DeltaMetadata version) => Of(version) with
    {
        OriginalId = IdOf(table.Metadata),
        FormerNames = [.. (Of(table.Metadata).FormerNames ?? []).Union([table.Dataset])],
    };

    /// <summary>The lineage after a commit of rows from some sources.</summary>
    public TableLineage With(IEnumerable<DataSource> added, bool replacesAll)
    {
        var known = Sources.Select(source => replacesAll ? source with { IsReplaced = true } : source);
        return this with { Sources = [.. known.Concat(added).GroupBy(source => (source.Name, source.Id)).Select(Merge)] };

        // The first path to a source cannot lead through this table, so it is the one to keep.
        static DataSource Merge(IEnumerable<DataSource> same)
        {
            var direct = same.Where(source => source.Via is null).ToList();
            var kept = direct.FirstOrDefault() ?? same.First();
            return kept with
            {
                IsReplaced = same.All(source => source.IsReplaced),
                ReadBy = direct.TrueForAll(source => source.ReadBy == kept.ReadBy) ? kept.ReadBy : null,
            };
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, s_json);
}
