using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Writes the first states of a generation of running totals or changing tables, before anybody knows of it. Each partition of its shuffle
/// gets the stored rows that remain valid, and the emitted rows that it is now responsible for: its first output deletes those that the
/// new result lacks.
/// </summary>
/// <param name="old">The generation that ends.</param>
/// <param name="next">The one that begins.</param>
/// <param name="services">What all workers share.</param>
internal sealed class StateHandover(ActiveStream old, ActiveStream next, WorkerServices services)
{
    private const string Target = SplitNames.Prefix + "target";

    private WindowedPlan Plan => next.Query.State!;

    private ShuffleBy By => next.Query.Shuffle(next.Spec.PartitionKey);

    /// <summary>Whether rows that a stream has emitted must be deleted by its successor.</summary>
    public static bool InheritsResult(CompiledStream old, CompiledStream next) =>
        old.Query.IsTotal && next.Query.IsTotal && old.Sinks.Any(sink => sink.TakesChanges) && next.Sinks.Any(sink => sink.TakesChanges);

    /// <summary>Writes the states of the shuffle.</summary>
    /// <param name="rows">What the old generation has.</param>
    /// <param name="sources">The sources whose stored rows are retained.</param>
    /// <param name="folder">The folder of <paramref name="rows"/>.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task SeedAsync(GenerationRows rows, IReadOnlyList<int> sources, TaskFolder folder, CancellationToken cancellationToken)
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var emitted = InheritsResult(old.Compiled, next.Compiled) ? await rows.AddResultAsync(session, cancellationToken) : null;
        var stored = sources.Count > 0 ? await rows.StatesAsync(cancellationToken) : null;
        session.Confine(folder.Path + Path.DirectorySeparatorChar);
        var (states, result) = (WindowState.FileColumns(Plan), ParquetCarrier.StoredColumns(next.Compiled.Result));
        if (stored is not null)
            Partition("states", await StatesAsync(stored, sources, cancellationToken), ShuffleHash.Of(Plan, By, Count));
        if (emitted is not null)
            Partition("result", ResultSql(emitted), ResultHash());

        var closing = rows.States.Values.Select(state => state.Position).ToList();
        var emitters = next.Compiled.ReadsViewsTogether ? [next.Place(StreamStage.Input, 0)] : next.Shuffles;
        foreach (var place in emitters.Take(By == ShuffleBy.Everything ? 1 : Count))
        {
            var state = new PartitionState
            {
                IsSeeded = true,
                Snapshot = stored is null
                    ? null : await WriteAsync(place, "states", (sql, file) => session.PrepareExact(sql, states, file)),
                Inherited = emitted is null
                    ? null : await WriteAsync(place, "result", (sql, file) => session.PrepareResult(sql, result, file)),
                // Keys that have expired do not return.
                Position = StreamPosition.Start with { Expired = stored is null ? long.MinValue : closing.Max(p => p.Expired) },
                Counters = new StreamCounters { Lost = place.Partition == 0 ? rows.Lost : 0 },
            };
            await services.States.SaveAsync(place, state, null, cancellationToken);
        }

        void Partition(string table, string sql, string? hash) =>
            session.Create(table, $"SELECT *, {hash ?? "0"} AS {Target} FROM ({sql})", cancellationToken);

        async Task<StateBlob?> WriteAsync(StreamPlace place, string table, Func<string, string, PreparedSql> prepare)
        {
            var file = folder.File($"{table}.parquet");
            using var copy = prepare($"SELECT * EXCLUDE ({Target}) FROM {table} WHERE {Target} = {place.Partition}", file);
            return copy.Run(cancellationToken) == 0
                ? null : await services.States.PutAsync(place, $"inherited-{table}", file, 0, cancellationToken);
        }
    }

    private int Count => Math.Max(1, next.Definition.ShufflePartitions);

    private string ResultSql(string emitted)
    {
        var former = ParquetCarrier.WithStoredNames(old.Compiled.Result).Select(column => column.Name).ToList();
        var values = ParquetCarrier.WithStoredNames(next.Compiled.Result).Select((column, i) =>
            $"TRY_CAST({(former.Contains(column.Name, StringComparer.OrdinalIgnoreCase) ? SqlText.Name(column.Name) : "NULL")} "
            + $"AS {(column.Type == "\"NULL\"" ? "INTEGER" : column.Type)}) AS {SplitNames.Column(i)}");
        return $"SELECT {string.Join(", ", values)} FROM ({emitted})";
    }

    private string? ResultHash() => By != ShuffleBy.Keys ? null
        : ShuffleHash.Of(Plan.Partitioning.Select(key => key.State with { Name = SplitNames.Column(key.Results[0]) }), Count);

    private async Task<string> StatesAsync(string stored, IReadOnlyList<int> sources, CancellationToken cancellationToken)
    {
        var engine = $"{WindowSql.Source}, {WindowSql.Batch}, CAST(0 AS BIGINT) AS {WindowSql.Revision}, {WindowSql.Horizon}";
        if (Plan.Table is not { } table)
            return $"SELECT {string.Join(", ", Plan.StateColumns.Select(column => column.Name))}, {engine} FROM ({stored})";
        var (before, queries) = (old.Query.State!.Table!, new List<string>());
        foreach (var source in sources)
        {
            var values = ValuesOf(before, table, source);
            var items = Plan.StateColumns.Select(c => $"CAST({values.GetValueOrDefault(c.Name, "NULL")} AS {c.Type}) AS {c.Name}");
            queries.Add($"SELECT {string.Join(", ", items)} FROM (FROM ({stored}) "
                + $"WHERE {before.IsOf(source)} AND NOT ({await IsReadAgainAsync(before.Tables[source], source, cancellationToken)}))");
        }

        // Of each key the latest version, which then loses to a second reading of its own event.
        var keys = string.Join(", ", Plan.Keys.Append(Plan.Pane));
        var merged = $"SELECT {keys}, {string.Join(", ", Plan.Merges)}, 0 AS {WindowSql.Source}, CAST(0 AS BIGINT) AS {WindowSql.Batch}, "
            + $"CAST(0 AS BIGINT) AS {WindowSql.Revision}, {WindowSql.NoHorizon} AS {WindowSql.Horizon} "
            + $"FROM ({string.Join(" UNION ALL ", queries)}) GROUP BY {keys}";
        return table.Tables is [{ Identity: RowIdentity.Values }] ? merged : $"SELECT * REPLACE (({TableState.Position} "
            + $">> {StoredTable.RecordBits}) << {StoredTable.RecordBits} AS {TableState.Position}) FROM ({merged})";
    }

    // Columns are matched by name and type. A new one is null until the log is replayed.
    private Dictionary<string, string> ValuesOf(TableState before, TableState after, int source)
    {
        var (from, to, values) = (before.Tables[source], after.Tables[source], after.ConstantsOf(source));
        foreach (var (column, state) in to.Key.Concat(to.Values))
        {
            if (from.Key.Concat(from.Values).FirstOrDefault(own => own.Column == column).State is { } former)
                values[state] = former;
        }

        var hasVersions = to.Identity != RowIdentity.Values;
        values[TableState.UpdatedAt] = hasVersions ? TableState.UpdatedAt : "0";
        values[TableState.Deleted] = hasVersions ? TableState.Deleted : "false";
        values[TableState.Position] = !hasVersions ? "0" : TableState.Position;
        if (!hasVersions)
            values[after.Copies] = before.Copies;
        // Events of another hub are in no partition of this one.
        if (to.Identity == RowIdentity.Arrival && !StreamChanges.SameHub(old.Definition.Hubs[source], next.Definition.Hubs[source]))
            values[to.PartitionState] = $"-1 - abs({from.PartitionState})";
        return values;
    }

    // Plain events have no key by which a second reading would replace the first.
    private async Task<string> IsReadAgainAsync(StoredTable table, int source, CancellationToken cancellationToken)
    {
        var hub = next.Definition.Hubs[source];
        if (table.Identity != RowIdentity.Arrival || !StreamChanges.SameHub(old.Definition.Hubs[source], hub))
            return "false";
        var conditions = new List<string> { "false" };
        foreach (var partition in Enumerable.Range(0, await services.Log.CountPartitionsAsync(hub, cancellationToken)))
        {
            var (number, range) =
                (HubPartition.Number(source, partition), await services.Log.RangeAsync(hub, partition, cancellationToken));
            var first = await ReplayStart.FirstAsync(next.Definition.From, hub, number, range, services.Log, cancellationToken);
            conditions.Add($"({table.PartitionState} = {number} AND {table.ValueOf(StoredTable.Sequence)} >= {SqlText.Number(first)})");
        }

        var since = next.Definition.LogStarts?.GetValueOrDefault(source)?.Enqueued ?? long.MinValue / 2;
        return $"({string.Join(" OR ", conditions)}) AND {TableState.UpdatedAt} >= {SqlText.Number(since)}";
    }
}
