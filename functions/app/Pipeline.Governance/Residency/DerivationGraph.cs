using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>What was derived from what, for policies and erasures. Names are as in <see cref="DataUse"/>.</summary>
internal sealed class DerivationGraph
{
    /// <summary>The prefix of destinations outside the app.</summary>
    public const string External = "external/";

    private readonly DatasetGraph _datasets;
    private readonly Dictionary<string, HashSet<string>> _sources = [];
    private readonly Dictionary<string, HashSet<string>> _targets = [];
    private readonly HashSet<string> _orphans = [];

    public DerivationGraph(DatasetGraph datasets)
    {
        _datasets = datasets;
        foreach (var name in datasets.Names)
        {
            Add(name, datasets.SourcesOf(name));
            AddByName(name, datasets.PredecessorsOf(name).Where(table => !DataUse.Datasets([table]).Any(DroppedNames.Contains)));
            if (datasets.LineageOf(name).IsIncomplete) _orphans.Add(name);
        }
    }

    /// <summary>What has a source that was deleted, or is behind a connection.</summary>
    public IReadOnlySet<string> Orphans => _orphans;

    public void Add(ExportRecord export) => Add(External + export.Destination, _datasets.Nearest(export.Sources));

    public void Add(DataUse use)
    {
        AddByName(GovernedSubject.OfOwner(use.By).Name, use.Inputs.Concat(use.Outputs));
        foreach (var output in use.Outputs) AddByName(output, use.SourcesOf(output));
        foreach (var destination in use.LeavesBy) AddByName(External + destination, use.Inputs);
    }

    /// <summary>The other data that something was directly derived from.</summary>
    public IEnumerable<string> SourcesOf(string name) => (_sources.GetValueOrDefault(name) ?? []).Where(source => source != name);

    /// <summary>All that was derived from some data, directly or not, each after its sources unless they form a cycle.</summary>
    /// <remarks>That includes a root which was derived from a root.</remarks>
    public List<string> DerivedFrom(IEnumerable<string> roots)
    {
        var visited = new HashSet<string>();
        var derived = new HashSet<string>();
        var order = new List<string>();
        var open = new Stack<(string Name, bool IsDone)>(roots.Select(root => (root, false)));
        while (open.TryPop(out var next))
        {
            if (next.IsDone) order.Add(next.Name);
            if (next.IsDone || !visited.Add(next.Name)) continue;
            open.Push((next.Name, true));
            foreach (var target in _targets.GetValueOrDefault(next.Name) ?? [])
            {
                derived.Add(target);
                open.Push((target, false));
            }
        }

        order.Reverse();
        return order.FindAll(derived.Contains);
    }

    private static void Link(Dictionary<string, HashSet<string>> edges, string from, string to)
    {
        if (!edges.TryGetValue(from, out var known)) edges[from] = known = [];
        known.Add(to);
    }

    // A spec lists a statement's target among its tables, whether it is read or not.
    private void AddByName(string target, IEnumerable<string> sources) =>
        Add(target, sources.Where(source => source != target).Select(source => new DataSource(source)));

    private void Add(string target, IEnumerable<DataSource> sources)
    {
        foreach (var source in sources)
        {
            if (_datasets.IsGone(source)) _orphans.Add(target);
            // Its old name counts too: tools reload a table by swapping in another.
            foreach (var name in _datasets.Resolve(source).Append(source.Name))
            {
                Link(_sources, target, name);
                Link(_targets, name, target);
            }
        }
    }
}
