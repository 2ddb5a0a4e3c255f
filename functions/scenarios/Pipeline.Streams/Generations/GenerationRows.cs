using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Reads what a suspended generation has stored and emitted, from its files: its query need not be able to run.</summary>
internal sealed class GenerationRows(ActiveStream stream, WorkerServices services, TaskFolder folder)
{
    /// <summary>The last commits of its partitions.</summary>
    public Dictionary<StreamPlace, PartitionState> States { get; } = [];

    /// <summary>How many messages of the shuffle were lost on their way.</summary>
    public long Lost { get; private set; }

    private IEnumerable<PartitionState> Emitters => States.Where(s => s.Key.Stage == stream.LastStage).Select(s => s.Value);

    /// <summary>Loads the states; those of the shuffle first, so that none is ahead of its senders.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var places = await services.States.PlacesAsync(stream.Name, stream.Definition.Generation, cancellationToken);
        foreach (var place in places.OrderBy(place => place.Stage == StreamStage.Input))
            States[place] = (await services.States.LoadAsync(place, cancellationToken)).State;
    }

    /// <summary>A query for all its states, also those on their way through the shuffle; null if there are none.</summary>
    public async Task<string?> StatesAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ColumnSchema> columns = [.. stream.Query.State!.StateColumns, new(WindowSql.Horizon, "BIGINT")];
        var queries = new List<string>();
        if (await services.States.CopyAsync(Emitters.SelectMany(state => state.RowFiles()), folder, cancellationToken) is [_, ..] files)
        {
            var stored = WindowState.Read(files, [.. columns, new(WindowSql.Source, "INTEGER"), new(WindowSql.Batch, "BIGINT")]);
            queries.Add($"SELECT *, -1 FROM ({stored} WHERE {WindowSql.Batch} IS NOT NULL)");
        }

        foreach (var place in stream.Shuffles)
        {
            foreach (var (source, commit, file) in await InFlightAsync(place, cancellationToken))
            {
                var rows = WindowState.Read([file], columns);
                queries.Add($"SELECT *, {source}, row_number() OVER (), {SqlText.Number(commit)} FROM ({rows})");
            }
        }

        var names = string.Join(", ", columns.Select(column => column.Name).Append(WindowSql.Source).Append(WindowSql.Batch));
        // Rows on their way come after all batches of a state, in the order of their commits and files.
        var batch = stream.Query.State.IsOrdered ? $"dense_rank() OVER (ORDER BY sent, {WindowSql.Batch})" : WindowSql.Batch;
        return queries.Count == 0 ? null : $"SELECT * EXCLUDE (sent) REPLACE ({batch} AS {WindowSql.Batch}) "
            + $"FROM ({string.Join(" UNION ALL ", queries)}) AS states({names}, sent)";
    }

    /// <summary>Adds the rows that its sinks may hold to a session, and returns a query for them.</summary>
    public async Task<string> AddResultAsync(DuckDbSession session, CancellationToken cancellationToken)
    {
        var columns = ParquetCarrier.WithStoredNames(stream.Compiled.Result);
        var (whole, parts) = (new List<StateBlob>(), new List<StateBlob>());
        foreach (var state in Emitters)
        {
            if (state.Results is [.., { IsPart: true }])
                parts.AddRange(state.RowFiles());
            else if ((state.Results is [.., var last] ? last.Blob : state.Inherited) is { } rows)
                whole.Add(rows);
        }

        var unsent = Emitters.SelectMany(state => state.Outbox).Where(entry => entry.Kind == OutboxKind.Results);
        await AddAsync("emitted", whole);
        await AddAsync("unsent", unsent.SelectMany(entry => new[] { entry.Blob, entry.Base?.Blob }).OfType<StateBlob>());
        var emitted = "FROM emitted";
        if (parts.Count > 0)
        {
            var stored = new ResultTable(session, stream.Query.Result)
                .Read(await services.States.CopyAsync(parts, folder, cancellationToken));
            emitted += $" UNION ALL BY NAME SELECT {SplitNames.Select([.. columns.Take(stream.Query.Result.Count)])} FROM ({stored})";
        }

        return $"WITH known AS ({emitted}) FROM known UNION ALL (FROM unsent EXCEPT FROM known)";

        async Task AddAsync(string table, IEnumerable<StateBlob> blobs) => session.AddTable(new TableSchema(table, columns),
            (await services.States.CopyAsync(blobs, folder, cancellationToken)).ConvertAll(file => new ParquetFile(file)));
    }

    // The messages that their senders have committed and a partition of the shuffle has not.
    private async Task<List<(int Source, long Commit, string File)>> InFlightAsync(StreamPlace place, CancellationToken cancellationToken)
    {
        var receiver = States.GetValueOrDefault(place) ?? new PartitionState();
        var senders = States.Where(s => s.Key.Stage == StreamStage.Input).ToDictionary(s => s.Key.Partition, s => s.Value);
        var (found, files) = (new HashSet<(int, long)>(), new List<(int, long, string)>());
        long Taken(int source) => receiver.Sources.GetValueOrDefault(source)?.Commit ?? 0;

        async Task AddAsync(int source, long commit, StateBlob? rows)
        {
            if (commit > Taken(source) && commit <= senders.GetValueOrDefault(source)?.Commit && found.Add((source, commit))
                && rows is not null)
                files.Add((source, commit, await services.States.CopyAsync(rows, folder, cancellationToken)));
        }

        foreach (var (source, sender) in senders)
        {
            foreach (var entry in sender.Outbox.Where(entry => entry.Kind == OutboxKind.Shuffle && entry.Target == place.Partition))
                await AddAsync(source, entry.Commit, entry.Blob);
        }

        var expected = senders.Sum(sender => Math.Max(0, sender.Value.Commit - Taken(sender.Key)));
        if (found.Count < expected)
        {
            await foreach (var messages in ShuffleMessage.ReadAsync(
                place, receiver.LastSequence + 1, long.MaxValue, services, cancellationToken))
            {
                foreach (var message in messages)
                {
                    await AddAsync(message.Source, message.Commit, message.Reference is { } path ? new StateBlob(path, 0, null)
                        : message.Rows.IsEmpty ? null : new StateBlob(null, message.Rows.Length, message.Rows.ToArray()));
                }
            }
        }

        Lost += expected - found.Count;
        return files;
    }
}
