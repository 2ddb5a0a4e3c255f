using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Collects the nodes of a lineage, and finds out which are stale.</summary>
internal sealed class LineageGraph
{
    private readonly Dictionary<string, LineageNode> _nodes = new(StringComparer.Ordinal);

    public IReadOnlyCollection<LineageNode> Nodes => _nodes.Values;

    /// <summary>The ids of the nodes and of their inputs.</summary>
    public IEnumerable<string> Ids => _nodes.Keys.Union(Nodes.SelectMany(node => node.Inputs));

    /// <summary>When the last successful job of a node started. It may have found nothing to write.</summary>
    public Dictionary<string, DateTimeOffset> RanAt { get; } = [];

    /// <summary>A node; one that was not added is outside the app, or missing.</summary>
    public LineageNode this[string id]
    {
        get => _nodes.GetValueOrDefault(id) ?? id.Split('/', 2) switch
        {
            ["hubs", var name] => new LineageNode(id, "hub", name),
            ["models", var name] => new LineageNode(id, "model", name) { State = LineageState.Missing },
            ["datasets", var name] when !ConnectedName.Is(name) => new LineageNode(id, "dataset", name) { State = LineageState.Missing },
            ["external", var name] when WrittenExport.PathIn(name) is { } path =>
                new LineageNode(id, "external", name) { File = new LineageFile(path) },
            var parts => new LineageNode(id, "external", parts[^1]),
        };
        set => _nodes[id] = value;
    }

    /// <summary>The ids of what a job or a stream writes, in the app and outside it.</summary>
    public static IEnumerable<string> OutputsOf(DataUse use) => use.Outputs.Concat(use.LeavesBy.Select(IdOutside));

    /// <summary>The id of an entry of <see cref="DataUse.LeavesBy"/>.</summary>
    public static string IdOutside(string destination) => $"external/{destination}";

    public void Connect(IEnumerable<string> inputs, string id)
    {
        // A commit names the sources of the results that its job has read. The files that a user has sent are no dataset.
        var shown = inputs.Where(input => !DataUse.IsResult(input) && (_nodes.ContainsKey(input) || !SnapshotStore.IsArea(input)));
        this[id] = this[id] with { Inputs = [.. this[id].Inputs.Union(shown).Where(input => input != id).Order(StringComparer.Ordinal)] };
    }

    /// <summary>Adds the freshness of tables. One that misses its target is stale, unless it has failed.</summary>
    public void AddFreshness(IReadOnlyDictionary<string, FreshnessView> tables)
    {
        foreach (var (dataset, freshness) in tables)
        {
            var node = this[DataUse.Dataset(dataset)] with { Freshness = freshness };
            var isStale = freshness.Alarm is not null && node.State != LineageState.Failed;
            this[node.Id] = isStale ? node with { State = LineageState.Stale, Detail = freshness.Alarm } : node;
        }
    }

    /// <summary>Whether a node is a view that a stream writes.</summary>
    public bool IsLiveView(LineageNode node) =>
        node.Kind == RelationKind.MaterializedView.Noun() && node.Inputs.Any(input => this[input].Kind == "stream");

    /// <summary>Removes all other nodes, and the edges from them.</summary>
    public void Retain(HashSet<string> ids)
    {
        foreach (var node in Nodes.ToList())
        {
            if (ids.Contains(node.Id)) this[node.Id] = node with { Inputs = [.. node.Inputs.Where(ids.Contains)] };
            else _nodes.Remove(node.Id);
        }
    }

    public LineageView ToView()
    {
        // A plain view changes when its inputs do.
        var (ordered, changedAt) = (new List<LineageNode>(), new Dictionary<string, DateTimeOffset?>());
        foreach (var id in InOrder())
        {
            var node = this[id];
            changedAt[id] = node.Kind == "view" ? node.Inputs.Max(changedAt.GetValueOrDefault) : node.UpdatedAt;
            var cause = node.State != LineageState.Fresh ? null : node.Inputs.SelectMany(WithOutdatedViews).Select(input =>
                input.State is LineageState.Stale or LineageState.Failed ? $"{input.Name} is {input.State.ToString().ToLowerInvariant()}."
                : input.State == LineageState.Missing && node.Kind.EndsWith("view", StringComparison.Ordinal) ? $"{input.Name} is missing."
                : node is { Kind: "dataset" or "model", HasPeriods: false } && changedAt.GetValueOrDefault(input.Id) is { } changed
                    && changed > node.UpdatedAt && changed > RanAt.GetValueOrDefault(id) ? $"{input.Name} is newer."
                : null).FirstOrDefault(reason => reason is not null);
            ordered.Add(this[id] = cause is null ? node : node with { State = LineageState.Stale, Detail = cause });
        }

        return new LineageView(ordered);
    }

    // A stream that runs passes on what the views that it reads lack.
    private IEnumerable<LineageNode> WithOutdatedViews(string id) => this[id] is { Kind: "stream" } stream
        ? stream.Inputs.Select(input => this[input])
            .Where(input => input.State is LineageState.Stale or LineageState.Failed && IsLiveView(input)).Prepend(stream)
        : [this[id]];

    // Depth first, with a stack of its own, as a chain may be long.
    private List<string> InOrder()
    {
        var (order, seen) = (new List<string>(), new HashSet<string>());
        var open = new Stack<(string Id, bool IsDone)>(_nodes.Keys.OrderDescending(StringComparer.Ordinal).Select(id => (id, false)));
        while (open.TryPop(out var next))
        {
            if (next.IsDone) order.Add(next.Id);
            if (next.IsDone || !seen.Add(next.Id)) continue;
            open.Push((next.Id, true));
            foreach (var input in this[next.Id].Inputs.Reverse()) open.Push((input, false));
        }

        return order;
    }
}
