using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// What makes a table a materialized view: its definition, and the versions of its sources that its rows are of. It is a table property,
/// and so commits with the rows.
/// </summary>
/// <param name="Query">The SELECT, without parameters.</param>
/// <param name="Sources">Its tables.</param>
/// <param name="IsVolatile">Whether the result may change although no source has.</param>
internal sealed record ViewState(string Query, IReadOnlyList<ViewSource> Sources, bool IsVolatile)
{
    /// <summary>The table property.</summary>
    public const string Setting = "pipeline.view";

    /// <summary>The view's version that the last refresh committed.</summary>
    public long Version { get; init; }

    /// <summary>Identifies that refresh.</summary>
    public string Run { get; init; } = "";

    /// <summary>The rules that its rows must pass at every refresh, as they were written; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Checks { get; init; }

    /// <summary>The dataset behind each table that the checks reference, except for the view itself, which may be renamed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Referenced { get; init; }

    /// <summary>By dataset, the period that the query reads; null if it reads all time of each.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, PeriodFilter>? Periods { get; init; }

    /// <summary>The versions of the sources that have a log.</summary>
    public IEnumerable<SourceRead> Reads() => Sources.Where(source => source.Version is not null).Select(ReadOf);

    public SourceRead ReadOf(ViewSource source) =>
        new(source.Dataset, source.TableId!, source.Version!.Value, Periods?.GetValueOrDefault(source.Dataset));

    /// <summary>The tables that a refresh reads, each once, with their datasets.</summary>
    public IEnumerable<KeyValuePair<string, string>> Inputs() => Sources.Select(source => KeyValuePair.Create(source.Table, source.Dataset))
        .UnionBy(Referenced?.AsEnumerable() ?? [], input => input.Key, StringComparer.OrdinalIgnoreCase);

    /// <summary>The state of a table; null if it is no view.</summary>
    /// <exception cref="DeltaException">Another program has damaged it.</exception>
    public static ViewState? Of(DeltaSnapshot? table)
    {
        if (table?.Metadata.Configuration.GetValueOrDefault(Setting) is not { } json) return null;
        return ForeignJson.TryParse<ViewState>(json, JsonSerializerOptions.Web) is { Query: not null, Sources: not null } state ? state
            : throw new DeltaException(table.Dataset, $"its property {Setting} is damaged", "Delete the view, and create it again.");
    }

    public string ToJson() => JsonSerializer.Serialize(this, JsonSerializerOptions.Web);
}

/// <summary>A table of a view's query.</summary>
/// <param name="Table">Its name in the query.</param>
/// <param name="Dataset">The dataset.</param>
/// <param name="TableId">The id in its log; null without a log.</param>
/// <param name="Version">The version that was read; null without a log.</param>
/// <param name="Schema">A hash of that version's columns, or of a plain view's definition.</param>
internal sealed record ViewSource(string Table, string Dataset, string? TableId, long? Version, string Schema);
