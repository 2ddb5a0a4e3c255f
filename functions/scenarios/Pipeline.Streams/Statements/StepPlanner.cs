using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Cuts a query of several stateful steps, which one stream would reject or run by storing all events. Each stateful subquery becomes a
/// live view, and the rest of the query follows their changelogs.
/// </summary>
internal sealed class StepPlanner(ViewInputPlanner views, PartStore store)
{
    // Each takes a few compilations.
    private const int MaxSubqueries = 16;

    private static readonly string[] s_ofEvents = ["from", "watermark", "late", "allowDataLoss"];

    /// <summary>A stored definition as its own stream runs it.</summary>
    public static ViewDefinition AsRun(ViewDefinition stored)
    {
        if (stored.Stream!.FinalStep is not { } last) return stored;
        var options = stored.Stream.ReadOptions();
        foreach (var field in s_ofEvents) options.Remove(field);
        return Reading(stored, last.Query) with { Stream = stored.Stream with { Options = options.ToJsonString() } };
    }

    /// <summary>The steps of a view or a sink, and last its own definition; only that if it is not cut.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="parts">All parts, with its new definition.</param>
    /// <param name="replaced">What it was until now; null if it is new.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SpecException">It had steps, which the new query does not have.</exception>
    public async Task<List<NamedStreamPart>> PlanAsync(
        string name, IReadOnlyDictionary<string, ViewDefinition> parts, StreamPart? replaced, CancellationToken ct)
    {
        var query = await CrossWindowRewriter.RewriteAsync(NestedCtes.Hoist(parts[name].Query, MaxSubqueries), ct);
        if (replaced?.FinalStep is { } before)
        {
            return await TryCutAsync(name, query, parts.ToDictionary(), ct) is { } again && again.Count == before.Steps.Count + 1
                ? again
                : throw new SpecException("", "The new query does not have the steps of the old one. Drop it, and create it again.");
        }

        var mayCut = replaced is null && SubqueriesOf(query) is { All.Count: > 0 }
            && await FindBoundedAsync(name, parts.ToDictionary(), ct) is null;
        return (mayCut ? await TryCutAsync(name, query, parts.ToDictionary(), ct) : null) ?? [new NamedStreamPart(name, parts[name])];
    }

    private static ViewDefinition Reading(ViewDefinition whole, string query) => whole with
    {
        Query = query,
        Tables = StreamQueryText.Tables(query)
            .ToDictionary(table => table, table => whole.Tables.FirstOrDefault(own => SqlNames.Same(own.Key, table)).Value ?? table),
    };

    // Null for invalid SQL, which the compiler reports.
    private static Subqueries? SubqueriesOf(string query)
    {
        try
        {
            return new Subqueries(query) is { All.Count: <= MaxSubqueries } found ? found : null;
        }
        catch (SqlException)
        {
            return null;
        }
    }

    private async Task<List<NamedStreamPart>?> TryCutAsync(
        string name, string query, Dictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        var (whole, steps) = (parts[name], new List<NamedStreamPart>());
        // These options are about the one state of the whole query.
        if (whole.Stream!.ReadOptions() is var options && (options["state"] is not null || options["late"]?["dataset"] is not null))
            return null;
        for (; await FindStepAsync(name, whole, query, steps.Count + 1, parts, ct) is var (step, rest); query = rest)
        {
            steps.Add(step);
            whole = whole with
            {
                Tables = whole.Tables.Append(new(step.Name, step.Name)).ToDictionary(),
                Stream = whole.Stream! with { FinalStep = new FinalStep(rest, steps.ConvertAll(one => one.Name)) },
            };
            parts[name] = AsRun(whole);
            if (await FindBoundedAsync(name, parts, ct) is { } last && last.Spec.Sources.All(source => ViewHub.Is(source.Hub)))
                return [.. steps, new NamedStreamPart(name, whole)];
        }

        return null;
    }

    // The first stateful subquery that a stream can run by itself, and the query without it.
    private async Task<(NamedStreamPart Step, string Remainder)?> FindStepAsync(
        string owner, ViewDefinition whole, string query, int number, Dictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        var name = $"{owner}_step{SqlText.Number(number)}";
        if (SubqueriesOf(query) is not { } subqueries || number > MaxSubqueries) return null;
        var isTaken = parts.GetValueOrDefault(name)?.Stream!.StepOf != owner
            && (SqlTokens.Mentions(query, name) || await store.IsTakenAsync(name, ct));
        if (isTaken) throw new SpecException("", $"A step of the query needs the name '{name}', which is taken. Choose another name.");
        var part = new StreamPart(StreamPartKind.View) { CreatedAt = whole.Stream!.CreatedAt, InlinesViews = true, StepOf = owner };
        foreach (var body in subqueries.All)
        {
            var step = Reading(whole, subqueries.Extract(body));
            // In a stream of its own, a LIMIT would apply to each window.
            if (Array.Exists(["LIMIT", "OFFSET", "FETCH"], keyword => SqlTokens.Contains(step.Query, keyword))) continue;
            var readsEvents = step.Tables.Values.Any(table => parts.GetValueOrDefault(table)?.Stream!.HasEvents() == true);
            var options = new JsonObject(whole.Stream.ReadOptions().Where(option => readsEvents && s_ofEvents.Contains(option.Key))
                .Select(option => KeyValuePair.Create(option.Key, option.Value?.DeepClone())));
            parts[name] = step with { Stream = part with { Options = options.ToJsonString() } };
            if (await FindBoundedAsync(name, parts, ct) is not { Query.Plan: not (RowPlan or MaintainedPlan) } plan) continue;

            var columns = ParquetCarrier.WithStoredNames(plan.Result);
            if (plan.Query is { IsTotal: true, Plan.ResultKey: [_, ..] key })
                options["key"] = new JsonArray([.. key.Select(position => (JsonNode)columns[position].Name)]);
            parts[name] = step with { Stream = parts[name].Stream! with { Options = options.ToJsonString(), Columns = plan.Result } };
            return (new NamedStreamPart(name, parts[name]), subqueries.Replace(body, name));
        }

        return null;
    }

    // Plans a part's inputs. Returns null if it cannot run, or if its state would grow with time.
    private async Task<CompiledStream?> FindBoundedAsync(string name, Dictionary<string, ViewDefinition> parts, CancellationToken ct)
    {
        var warnings = new List<string>();
        try
        {
            var inputs = await views.PlanAsync(name, parts, warnings, ct);
            parts[name] = parts[name] with { Stream = parts[name].Stream! with { ViewInputs = inputs } };
        }
        catch (SpecException)
        {
            return null;
        }

        return warnings.Count == 0 && await views.FindPlanAsync(name, parts, ct) is { Query.Plan.Warnings: [] } plan ? plan : null;
    }
}
