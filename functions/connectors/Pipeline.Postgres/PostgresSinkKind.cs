using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Postgres;

/// <summary><c>{ "postgres": "shop", "table": "totals", "key": ["symbol"] }</c>: upserts a stream's rows into a table.</summary>
internal sealed class PostgresSinkKind(PostgresDatabases databases) : IStreamSinkKind
{
    public string Field => DatabaseSinkSpec.ConnectionField;

    public SpecTable Fields => DatabaseSinkSpec.Fields;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        if (DatabaseSinkSpec.Read(reader) is not { } sink) return null;
        var names = context.Result?.Select(column => column.Name).ToList();
        var unknown = sink.Key.Index().Where(key => names?.Contains(key.Item, StringComparer.OrdinalIgnoreCase) == false).ToList();
        foreach (var (index, name) in unknown)
            reader.Fault("key", index, $"The result has no column '{name}'.{NearestName.Hint(name, names!)}");
        if (!databases.Has(sink.Connection))
        {
            reader.Fault(Field, databases.Unknown(sink.Connection));
            return null;
        }

        return unknown.Count == 0 ? new Sink(databases, sink) : null;
    }

    private sealed class Sink(PostgresDatabases databases, DatabaseSink sink) : IExternalTableSink
    {
        public string LeavesBy => $"{sink}";

        public bool TakesChanges => true;

        public IReadOnlyList<string> Key => sink.Key;

        public Task CheckTargetAsync(IReadOnlyList<ColumnSchema> columns, CancellationToken ct) =>
            new PostgresUpsert(databases.Server(sink.Connection), sink, columns).CheckAsync(ct);

        // The fence is checked while the rows are locked: a host that has lost the partition cannot overwrite its successor's rows.
        public Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken) =>
            output.Rows == 0 ? Task.CompletedTask : new PostgresUpsert(databases.Server(sink.Connection), sink, output.Columns)
            {
                LastRowWins = true,
                Deletes = output.Deleted,
                DeletesNeedAnyOf = output.TimeColumns,
                BeforeCommit = fence.EnsureOwnedAsync,
            }.RunAsync(new[] { output.File }.ToAsyncEnumerable(), cancellationToken);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
