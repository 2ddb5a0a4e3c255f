using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Checks the statements that define streams against the catalog. The stream engine does the rest.</summary>
internal sealed class StreamLowering(DatasetCatalog datasets, Lazy<IStreamStatements>? streams)
{
    /// <summary>Only operators manage streams.</summary>
    public const string NeedsOperator = "Sources, sinks and views over sources need the operator role.";

    /// <summary>The error for a batch query that reads a source, a plain view over one, or a sink.</summary>
    public static StorageException HasNoRows(string name, StreamPart part) => WrongType(part.Kind switch
    {
        StreamPartKind.Source => $"'{name}' is a source, which stores no rows. Create a materialized view over it, "
            + $"or watch its events with FROM stream({SqlText.Literal(name)}).",
        StreamPartKind.PlainView => $"'{name}' is a view over a source, which stores no rows. Create a materialized view over it.",
        _ => $"'{name}' is a sink, which stores no rows. Query the place that it writes to.",
    });

    public static StorageException WrongType(string message) => new(message) { Code = ErrorCodes.WrongObjectType };

    /// <summary>Whether a query of a job names a source, or a plain view over one.</summary>
    public static bool ReadsEvents(LoweredQuery job, string query) => job.Tables.Any(table => table.View?.Stream?.HasEvents() == true
        && StreamQueryText.Tables(query).Contains(table.Schema.Name, StringComparer.OrdinalIgnoreCase));

    /// <summary>Plans a CREATE SOURCE, a CREATE SINK, or a CREATE VIEW over a source.</summary>
    public Task<PlannedStatement> PlanAsync(BatchSpec spec, CatalogStatement create, CancellationToken ct) =>
        PlanAsync(spec, create.Stream ?? new StreamPart(StreamPartKind.PlainView), create.Query!, ActionOf(create), ct);

    private static ViewAction ActionOf(CatalogStatement create)
    {
        if (create.Action == CatalogAction.ReplaceView) return ViewAction.Replace;
        return create.IsConditional ? ViewAction.CreateIfNotExists : ViewAction.Create;
    }

    /// <summary>Plans the definition of any part.</summary>
    public async Task<PlannedStatement> PlanAsync(BatchSpec spec, StreamPart part, string query, ViewAction action, CancellationToken ct)
    {
        await Operators.EnsureAsync(NeedsOperator, ct);
        if (streams is null) throw new StorageException("This app does not include streams.") { Code = ErrorCodes.NotSupported };
        var name = spec.Output!.Dataset;
        if (SchemaNames.IsTemporary(name)) throw WrongType($"A {part.Noun()} cannot be temporary. Put it into another schema.");
        if (spec.Checks is not null) throw WrongType("A stream has no checks. Send the rows that break a rule to an alert sink.");
        var planned = new PlannedStatement(spec.Statement!.Operation);
        var stored = await FindReplacedAsync(name, part, query, action, ct);
        if (stored is not null && action == ViewAction.CreateIfNotExists) return planned;

        if (spec.Parameters.Count > 0) query = await QueryPlanner.FillAsync(query, spec.Parameters, ct);
        var tables = StreamQueryText.Tables(query).ToDictionary(table => table, spec.DatasetOf);
        await PlainViews.EnsureNoCycleAsync(name, tables.Values, datasets, [], ct);
        stored ??= new ViewDefinition(query, tables) { Creator = await AccessContext.FindUserAsync(ct) };
        var definition = stored with { Query = query, Tables = tables, Stream = part };
        var plan = await streams.Value.PlanAsync(new NamedStreamPart(name, definition), ct);
        return planned with { Streams = plan, Notices = plan.Notices };
    }

    private async Task<ViewDefinition?> FindReplacedAsync(string name, StreamPart part, string query, ViewAction action, CancellationToken ct)
    {
        var stored = await StreamingViews.FindPartAsync(datasets, name, ct);
        if (stored is null && await datasets.Names.ResolveAsync(name, ct) is null) return null;
        if (part.Kind == StreamPartKind.View && action == ViewAction.Replace
            && await datasets.Relations.FindAsync(name, ct) is RefreshedView refreshed
            && await new TableSchedules(datasets).FindAsync(refreshed.Table!, ct) is null)
            return null;
        // The sink of a view may have been given a stream of its own.
        var isSameSink = part.Kind == StreamPartKind.ViewSink && stored?.Stream!.Kind == StreamPartKind.QuerySink && stored.Query == query;
        if (stored?.Stream!.Kind != part.Kind && !isSameSink)
            throw WrongType($"'{name}' already exists, and is not this kind of {part.Noun()}. Choose another name, or drop it first.");
        return action != ViewAction.Create ? stored
            : throw new StorageException($"The {part.Noun()} '{name}' already exists. Write CREATE OR REPLACE.")
            {
                Code = ErrorCodes.DuplicateTable,
            };
    }
}
