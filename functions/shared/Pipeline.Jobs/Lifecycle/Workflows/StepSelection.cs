using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>Cuts a workflow down to some of its steps, as dbt's <c>--select</c> does.</summary>
internal static class StepSelection
{
    /// <summary>Removes the other steps from a spec. Those that stay keep their order.</summary>
    /// <param name="workflow">The spec.</param>
    /// <param name="graph">Its graph.</param>
    /// <param name="selectors">Names of steps. <c>+a</c> adds all that <c>a</c> waits for, and <c>a+</c> all that wait for it.</param>
    /// <exception cref="SpecException">There is no such step.</exception>
    public static void Apply(JsonObject workflow, WorkflowGraph graph, IReadOnlyList<string> selectors)
    {
        var ancestors = StepOrder.Ancestors(graph.DependsOn);
        var upstream = graph.Jobs.Index().GroupBy(job => job.Item.Step.Group, job => ancestors[job.Index]).ToDictionary(
            group => group.Key,
            group => group.SelectMany(all => all).Select(i => graph.Jobs[i].Step.Group).Except([group.Key]).ToHashSet());
        var selected = new HashSet<string>();
        foreach (var (index, selector) in selectors.Index())
        {
            var name = selector.Trim('+');
            if (!upstream.TryGetValue(name, out var earlier))
                throw new SpecException(
                    $"/select/{index}", $"There is no step '{SpecValue.Shorten(name)}'.{NearestName.Hint(name, upstream.Keys)}");
            selected.Add(name);
            if (selector.StartsWith('+')) selected.UnionWith(earlier);
            if (selector.EndsWith('+')) selected.UnionWith(upstream.Where(step => step.Value.Contains(name)).Select(step => step.Key));
        }

        if (workflow["steps"] is not JsonObject steps) throw new SpecException("/select", "A backfill has no steps to select.");
        foreach (var (name, earlier) in upstream)
        {
            if (!selected.Contains(name)) steps.Remove(name);
            else steps[name]!["after"] = new JsonArray([.. earlier.Where(selected.Contains).Select(other => (JsonNode)other)]);
        }
    }
}
