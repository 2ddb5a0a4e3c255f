using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Stores sources and sinks as plain views are stored, and views over sources as tables.</summary>
internal sealed class PartStore(DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>All of them as their streams run them, by name, whoever asks.</summary>
    public async Task<Dictionary<string, ViewDefinition>> ListAsync(CancellationToken ct)
    {
        AccessContext.Leave();
        var all = await datasets.Relations.ListViewsAsync(ct);
        return all.Where(relation => relation.View?.Stream is not null)
            .ToDictionary(relation => relation.Name, relation => StepPlanner.AsRun(relation.View!));
    }

    public async Task<bool> IsTakenAsync(string name, CancellationToken ct) => await datasets.Names.ResolveAsync(name, ct) is not null;

    public Task<ViewDefinition?> FindAsync(string name, CancellationToken ct) => StreamingViews.FindPartAsync(datasets, name, ct);

    /// <exception cref="StorageException">Something else has taken the name.</exception>
    public async Task WriteAsync(string name, ViewDefinition definition, CancellationToken ct)
    {
        if (definition.Stream!.Kind != StreamPartKind.View)
        {
            var replaces = (await FindAsync(name, ct))?.Stream!.Kind == definition.Stream.Kind;
            if (!await ViewFiles.TryWriteAsync(datasets.Store, name, definition, replaces, ct)) throw Taken(name);
            return;
        }

        await tables.CommitAsync(name, table =>
        {
            var refreshed = ViewState.Of(table) is null ? null : table;
            var stored = table == refreshed ? null : StreamingViews.ToJson(StreamingViews.Of(table) ?? throw Taken(name));
            return stored == StreamingViews.ToJson(definition) ? null : new TableChange(table is null ? "CREATE TABLE" : "ALTER TABLE")
            {
                Columns = ParquetCarrier.WithStoredNames(definition.Stream.Columns),
                StreamingView = definition,
                // A view that was refreshed until now gets all its rows from its stream.
                IsWhole = refreshed is not null,
                PartitionBy = refreshed is null ? null : [],
                Removed = [.. refreshed?.Files.Values ?? []],
                Sources = [.. definition.Tables.Values.Distinct().Select(dataset => new DataSource(DataUse.Dataset(dataset)))],
            };
        }, ct);
    }

    /// <summary>Gives a view and its stored rows wider types.</summary>
    public Task WidenAsync(string name, IReadOnlyList<ColumnSchema> columns, CancellationToken ct) => tables.CommitAsync(name, table =>
    {
        if (StreamingViews.Of(table) is not { Stream: { } part } view || part.Columns.SequenceEqual(columns)) return null;
        var stored = ParquetCarrier.WithStoredNames(columns);
        return new TableChange("ALTER TABLE")
        {
            Columns = stored,
            Retyped = [.. stored.Except(ParquetCarrier.WithStoredNames(part.Columns)).Select(column => column.Name)],
            StreamingView = view with { Stream = part with { Columns = columns } },
        };
    }, ct);

    /// <summary>Makes the table of a new view one of the <see cref="TotalsTables"/>.</summary>
    public Task MarkAsTotalsAsync(string name, CancellationToken ct) => tables.CommitAsync(
        name,
        table => StreamingViews.Of(table) is not { } view || TotalsTables.Is(table) ? null : new TableChange("SET TBLPROPERTIES")
        {
            Columns = ParquetCarrier.WithStoredNames(view.Stream!.Columns),
            StreamingView = view,
            Properties = TotalsTables.Properties,
        },
        ct);

    /// <summary>Takes back a write, given what the name had before it.</summary>
    public Task RestoreAsync(string name, ViewDefinition? before, CancellationToken ct) =>
        before is null ? tables.DeleteAsync(name, ct) : WriteAsync(name, before, ct);

    private static StorageException Taken(string name) =>
        new($"Another statement has created '{name}' meanwhile. Choose another name, or drop it.") { Code = ErrorCodes.DuplicateTable };
}
