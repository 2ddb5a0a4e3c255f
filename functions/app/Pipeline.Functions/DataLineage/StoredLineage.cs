using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Training;

namespace Pipeline.DataLineage;

/// <summary>The part of the lineage that tables, views, models and streams tell themselves.</summary>
internal sealed class StoredLineage(DatasetCatalog datasets, ModelStore models, StreamService streams)
{
    private const int ParallelReads = 8;
    private const int LagSeconds = 30;
    private const int FewEvents = 100;

    private readonly DatasetCatalog _datasets = datasets.ForStatement();

    public async Task AddToAsync(LineageGraph graph, CancellationToken ct)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        var relations = (await _datasets.Summaries.ListAsync(ct)).Where(one => one.IsRelation);
        await Parallel.ForEachAsync(relations, options,
            async (one, _) => Add(one.Dataset is { } table ? await TableAsync(table, ct) : await ViewAsync(one.Name, ct)));
        foreach (var (name, _, versions) in (await models.ListAsync(ct)).Where(model => model.Versions.Count > 0))
        {
            var latest = versions.MaxBy(version => version.Version)!;
            Add(new LineageNode(DataUse.Model(name), "model", name)
            {
                State = LineageState.Fresh,
                UpdatedAt = latest.CreatedAt,
                JobId = latest.JobId,
            });
        }

        AddSources(graph, new DatasetGraph(await _datasets.Relations.ListAsync("", ct)));
        var all = await streams.ListVisibleAsync(ct);
        foreach (var (name, reason) in all.Unreadable ?? [])
            Add(new LineageNode($"streams/{name}", "stream", name) { State = LineageState.Failed, Detail = reason });
        await Parallel.ForEachAsync(all.Streams, options, async (stream, _) =>
        {
            var use = await streams.FindUseAsync(stream.Name, ct) ?? new DataUse("", [DataUse.Hub(stream.Hub)], []);
            // The hubs of a stream that SQL has defined are the inputs of its sources.
            var inputs = use.Inputs.Where(input => use.MainOutput is null || !DataUse.IsHub(input));
            StreamStateView? state = null;
            var node = new LineageNode($"streams/{stream.Name}", "stream", stream.Name) { Inputs = [.. inputs] };
            Add(await OrFailedAsync(node, async () => WithState(node, state = await streams.StateAsync(stream.Name, ct))));
            lock (graph)
            {
                foreach (var output in LineageGraph.OutputsOf(use)) graph.Connect([node.Id], output);
                if (use.MainOutput is { } view && state is { Alarms: [] } && graph[view].State == LineageState.Fresh)
                    graph[view] = WithLag(graph[view], state);
            }
        });

        void Add(LineageNode node)
        {
            lock (graph) graph[node.Id] = node;
        }
    }

    // A view names its own inputs. Deleted and temporary tables are no nodes.
    private static void AddSources(LineageGraph graph, DatasetGraph stored)
    {
        foreach (var id in stored.Names.Where(id => graph[id] is { Kind: "dataset", State: not LineageState.Missing }))
        {
            var inputs = stored.SourcesOf(id).Where(source => !source.IsReplaced).SelectMany(stored.Resolve);
            graph.Connect(inputs.Where(input => graph[input].State != LineageState.Missing), id);
        }
    }

    // The files that a job writes start with its id.
    private static string? WriterOf(DeltaSnapshot table) =>
        table.Files.Values.MaxBy(file => file.ModificationTime)?.Path.Split('/')[^1].Split('~') is [var id, _, ..] ? id : null;

    private static async Task<LineageNode> OrFailedAsync(LineageNode node, Func<Task<LineageNode>> read)
    {
        try
        {
            return await read();
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            return node with { State = LineageState.Failed, Detail = e.Message };
        }
    }

    private Task<LineageNode> TableAsync(DatasetView dataset, CancellationToken ct)
    {
        var node = new LineageNode(DataUse.Dataset(dataset.Name), "dataset", dataset.Name);
        return OrFailedAsync(node, async () =>
        {
            var relation = await _datasets.Relations.FindAsync(dataset.Name, ct);
            if (relation.Table is not { } table) return node;
            node = node with { State = LineageState.Fresh, UpdatedAt = table.CommittedAt, JobId = WriterOf(table) };
            if (relation is DeltaTable)
                return node with { HasPeriods = ReadRecord.Of(table).Exists(record => record.Reads.Any(read => read.Period is not null)) };
            node = node with { Kind = RelationKind.MaterializedView.Noun() };
            if (relation is not RefreshedView { State: var view }) return node with { JobId = null };
            var direct = view.Sources.Where(source => !ViewDefinition.IsSourceName(source.Table));
            node = node with { Inputs = [.. direct.Select(s => DataUse.Dataset(s.Dataset)).Distinct()] };
            foreach (var source in view.Sources)
            {
                if (await HasChangedAsync(table, view, source, ct) is not { } hasChanged) node = node with { State = LineageState.Unknown };
                else if (hasChanged) return node with { State = LineageState.Stale, Detail = $"{source.Dataset} has changed." };
            }

            return view.IsVolatile ? node with { State = LineageState.Unknown } : node;
        });
    }

    // Null if that is unknown.
    private async Task<bool?> HasChangedAsync(DeltaSnapshot table, ViewState state, ViewSource source, CancellationToken ct)
    {
        if (ConnectedName.Is(source.Dataset)) return null;
        if (source.Version is null)
        {
            var view = (await _datasets.Relations.FindDefinitionAsync(source.Dataset, ct))?.View;
            return view is null ? null : Jobs.Staleness.FingerprintOf(view) != source.Schema;
        }

        return await new Jobs.ReadChecks(_datasets, table).HasChangedAsync(state.ReadOf(source), ct) ?? true;
    }

    private Task<LineageNode> ViewAsync(string name, CancellationToken ct)
    {
        var node = new LineageNode(DataUse.Dataset(name), "view", name) { State = LineageState.Fresh };
        return OrFailedAsync(node, async () => (await _datasets.Relations.FindAsync(name, ct)).View is not { } view ? node : node with
        {
            Kind = view.Stream?.Noun() ?? node.Kind,
            Inputs = [.. view.Tables.Values.Select(DataUse.Dataset).Union(view.Stream?.Hubs.Select(DataUse.Hub) ?? [])],
        });
    }

    private static LineageNode WithState(LineageNode stream, StreamStateView? state) => state switch
    {
        null => stream,
        { Alarms: [var alarm, ..] } => stream with { State = LineageState.Failed, Detail = alarm.Message },
        _ => stream with
        {
            State = state.Status == StreamStatus.Paused ? LineageState.Paused : LineageState.Running,
            Detail = state.Lag is { } lag ? $"{lag:N0} events behind." : null,
        },
    };

    // A running stream always has the events of a few seconds on their way.
    private static LineageNode WithLag(LineageNode view, StreamStateView state)
    {
        if (state.Lag is not { } lag) return view with { State = LineageState.Unknown };
        var tolerated = state.Status == StreamStatus.Paused ? 0 : Math.Max(FewEvents, LagSeconds * state.EventsPerSecond);
        return lag > tolerated ? view with { State = LineageState.Stale, Detail = $"Its stream has a lag of {lag:N0}." } : view;
    }
}
