using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Derives the dependencies between steps. The steps are taken in the order written, adjusted by <c>after</c>. For each dataset or model:
/// writers run one after another; a reader runs after the writer before it and before the next one; a reader that precedes all writers
/// waits for the last; and later readers wait for a check.
/// </summary>
internal sealed class StepOrder
{
    private readonly IReadOnlyList<WorkflowStep> _steps;

    // For each step, those that it waits for, and why.
    private readonly List<Dictionary<int, string>> _edges;

    private StepOrder(IReadOnlyList<WorkflowStep> steps) =>
        (_steps, _edges) = (steps, [.. steps.Select(_ => new Dictionary<int, string>())]);

    /// <summary>For each step, the indexes of those that it waits for. Cycles are added to <paramref name="faults"/>.</summary>
    public static List<int[]> Of(IReadOnlyList<WorkflowStep> steps, IReadOnlyList<DataUse> uses, List<SpecFault> faults)
    {
        var graph = new StepOrder(steps);
        var groups = Enumerable.Range(0, steps.Count).ToLookup(i => steps[i].Group, StringComparer.Ordinal);
        foreach (var (index, step) in steps.Index())
        {
            foreach (var other in step.After.SelectMany(name => groups[name]))
                graph._edges[index][other] = "runs after";
        }
        var order = graph.Sort(faults);
        var explicitly = Ancestors(graph.Dependencies());
        var writers = order.SelectMany(i => uses[i].Outputs.Distinct().Select(subject => (subject, i))).ToLookup(w => w.subject, w => w.i);
        var guards = new List<(int Reader, int Check)>();
        foreach (var subject in writers.Select(w => w.Key).Union(uses.SelectMany(use => use.Inputs)))
        {
            List<int> users = [.. order.Where(i => uses[i].Inputs.Contains(subject) || uses[i].Outputs.Contains(subject))];
            graph.Connect(subject, users, [.. writers[subject]], explicitly, guards);
        }
        // A check may also compare a dataset with what a later step makes of it.
        var ancestors = Ancestors(graph.Dependencies());
        foreach (var checks in guards.GroupBy(guard => guard.Reader, guard => guard.Check))
        {
            var (reader, added) = (checks.Key, new HashSet<int>());
            foreach (var check in checks.Where(check => !ancestors[check].Contains(reader)))
            {
                graph._edges[reader].TryAdd(check, "waits for check");
                added.UnionWith([check, .. ancestors[check]]);
            }
            foreach (var behind in ancestors.Where((set, i) => i == reader || set.Contains(reader)))
                behind.UnionWith(added);
        }
        graph.Sort(faults);
        return graph.Dependencies();
    }

    /// <summary>For each step, all that it waits for, directly or not.</summary>
    public static List<HashSet<int>> Ancestors(IReadOnlyList<int[]> dependencies)
    {
        var all = new HashSet<int>?[dependencies.Count];
        return [.. Enumerable.Range(0, all.Length).Select(Visit)];

        HashSet<int> Visit(int step)
        {
            Nesting.EnsureStack();
            if (all[step] is { } known)
                return known;
            var found = all[step] = [];
            foreach (var other in dependencies[step].Reverse().Where(found.Add))
                found.UnionWith(Visit(other));
            return found;
        }
    }

    private List<int[]> Dependencies() => [.. _edges.Select(edges => edges.Keys.Order().ToArray())];

    private void Connect(string subject, List<int> users, List<int> writers, List<HashSet<int>> explicitly, List<(int, int)> guards)
    {
        var name = $"'{subject[(subject.IndexOf('/', StringComparison.Ordinal) + 1)..]}'";
        var (last, checks) = (-1, new List<int>());
        foreach (var step in users)
        {
            if (writers.IndexOf(step) is var position and >= 0)
            {
                if (last >= 0)
                    _edges[step].TryAdd(writers[last], $"writes {name} after");
                (last, checks) = (position, []);
                continue;
            }
            // A writer that is told to run after this reader leaves it the data as it was.
            var source = last >= 0 ? last : writers.FindLastIndex(writer => !explicitly[writer].Contains(step));
            if (source >= 0)
                _edges[step].TryAdd(writers[source], $"reads {name} from");
            if (source + 1 < writers.Count)
                _edges[writers[source + 1]].TryAdd(step, $"overwrites {name} after");
            if (_steps[step].IsCheck)
                checks.Add(step);
            else
                guards.AddRange(checks.Select(check => (step, check)));
        }
    }

    // The order written, except that a step follows what it waits for. An edge that closes a cycle is reported and removed.
    private List<int> Sort(List<SpecFault> faults)
    {
        var (order, path, seen, reported) = (new List<int>(), new List<int>(), new bool[_steps.Count], new HashSet<string>());
        var open = new bool[_steps.Count];
        for (var step = 0; step < _steps.Count; step++)
            Visit(step);
        return order;

        void Visit(int step)
        {
            Nesting.EnsureStack();
            if (seen[step])
                return;
            seen[step] = open[step] = true;
            path.Add(step);
            foreach (var other in _edges[step].Keys.Order().ToList())
            {
                if (open[other] && reported.Add(_steps[other].Group))
                    faults.Add(new SpecFault(_steps[other].Pointer, Describe([.. path.SkipWhile(i => i != other), other])));
                if (open[other])
                    _edges[step].Remove(other);
                Visit(other);
            }
            path.RemoveAt(path.Count - 1);
            open[step] = false;
            order.Add(step);
        }
    }

    private string Describe(List<int> cycle)
    {
        var links = cycle.Zip(cycle.Skip(1), (step, other) => $"{_steps[step].Name} {_edges[step][other]} {_steps[other].Name}").ToList();
        var isExplicit = cycle.Zip(cycle.Skip(1)).All(link => _steps[link.First].After.Contains(_steps[link.Second].Group));
        return $"The steps form a cycle: {string.Join("; ", links.Take(10))}{(links.Count > 10 ? "; …" : ".")} " + (isExplicit
            ? "Remove one \"after\"."
            : "If a step should read data as it was before the workflow, name that step in the writer's \"after\".");
    }
}
