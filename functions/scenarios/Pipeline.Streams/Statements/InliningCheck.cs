using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A stream computes the live views that it reads again from their sources. This checks that it gets their rows.</summary>
internal sealed class InliningCheck(StreamService streams)
{
    private static readonly string[][] s_sharedOptions =
        [["from"], ["watermark"], ["late", "allowed"], ["state", "ttl"], ["state", "whenFull"]];

    /// <summary>Why a view or a sink cannot inline its views; null if it can.</summary>
    /// <param name="name">The view or the sink.</param>
    /// <param name="parts">All parts, by name.</param>
    /// <param name="known">The views that its stream has inlined already, so that it has their earlier events.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<string?> FindObstacleAsync(
        string name, IReadOnlyDictionary<string, ViewDefinition> parts, IReadOnlyList<string> known, CancellationToken ct)
    {
        parts = ViewSources.For(name, parts);
        var own = parts[name].Stream!.ReadOptions();
        foreach (var view in InlinedQuery.Of(name, parts).Views.Where(view => parts[view].Stream!.Kind == StreamPartKind.View))
        {
            if (await FindObstacleAsync(view, parts[view], own, isKnown: known.Contains(view), ct) is { } obstacle)
                return $"A stream cannot follow the live view '{view}': {obstacle}";
        }

        return null;
    }

    /// <summary>Whether a stream that inlines a view has rows that the view still holds back, and events that it has dropped.</summary>
    public static bool LosesWatermark(StreamQuery upper, StreamQuery lower) =>
        upper is { IsTotal: true, HasHistory: false } && lower is { HasHistory: true } or { IsWindowed: true, IsTotal: false };

    private static JsonNode? Option(JsonObject options, string[] path) =>
        path.Aggregate((JsonNode?)options, (node, field) => (node as JsonObject)?[field]) ?? (path is ["from"] ? "earliest" : null);

    private async Task<string?> FindObstacleAsync(string name, ViewDefinition view, JsonObject own, bool isKnown, CancellationToken ct)
    {
        const string Remedy = "Read its sources instead, or send its rows to a hub with a sink.";
        var (options, stream) = (view.Stream!.ReadOptions(), StreamingViews.StreamOf(name));
        if (Array.Find(["score", "process", "emptyWindows"], options.ContainsKey) is { } adding)
            return $"its rows depend on its option {WithOptions.NameOf([adding])}. {Remedy}";
        if (JobNode.TextOf(options["from"]) == "now") return $"it began at the time of its creation. {Remedy}";
        if (Array.Find(s_sharedOptions, path => !JsonNode.DeepEquals(Option(options, path), Option(own, path))) is { } differing)
            return $"it has another {WithOptions.NameOf(differing)}. Give both views the same option.";
        if (await streams.FindActiveAsync(stream, ct) is not { } active)
            return isKnown ? null : $"its own stream cannot run. See 'pipeline stream {stream}'.";
        if (options.ContainsKey("key") && !active.Query.IsTotal) return $"its key replaces earlier rows. {Remedy}";
        if (active.Query is { IsWindowed: true, IsTotal: false }
            && new SqlTokens(view.Query).FirstOf("LIMIT", "OFFSET", "FETCH") is not null)
            return "its LIMIT applies to each window. Write QUALIFY row_number() OVER (PARTITION BY window_start ORDER BY …) <= n there.";
        if (isKnown || own["allowDataLoss"]?.GetValueKind() == JsonValueKind.True) return null;
        return await streams.FindReplayLossAsync(active, ct) is { } loss
            ? $"its hub no longer has all of its events. {loss} Accept that with WITH (allow_data_loss = true)." : null;
    }
}
