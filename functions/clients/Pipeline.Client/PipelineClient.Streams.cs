using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Streams;

namespace Pipeline.Client;

public partial class PipelineClient
{
    /// <summary>Creates or updates a stream.</summary>
    /// <param name="name">The stream's name.</param>
    /// <param name="spec">The stream spec, as UTF-8 JSON.</param>
    /// <param name="isTrial">Whether this is a dry run, which only reports what would happen.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public Task<StreamView> PutStreamAsync(string name, ReadOnlyMemory<byte> spec, bool isTrial = false, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Put, StreamPath(name) + (isTrial ? "?dryRun=1" : ""), Json(spec), ClientJson.Default.StreamView, cancellationToken);

    /// <summary>Lists all streams.</summary>
    public Task<StreamList> ListStreamsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, "api/streams", null, ClientJson.Default.StreamList, cancellationToken);

    /// <summary>Gets a stream's status and metrics.</summary>
    public Task<StreamStateView> GetStreamStateAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, $"{StreamPath(name)}/state", null, ClientJson.Default.StreamStateView, cancellationToken);

    /// <summary>Gets a stream's latest windows.</summary>
    public Task<StreamWindowsView> GetStreamWindowsAsync(string name, int top, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"{StreamPath(name)}/windows?top={top}"), null, ClientJson.Default.StreamWindowsView, cancellationToken);

    /// <summary>Gets a stream's latest alerts.</summary>
    public Task<StreamAlerts> GetStreamAlertsAsync(string name, int top, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"{StreamPath(name)}/alerts?top={top}"), null, ClientJson.Default.StreamAlerts, cancellationToken);

    /// <summary>Gets a stream's latest dead letters: events that could not be read.</summary>
    public Task<DeadLetters> GetDeadLettersAsync(string name, int top, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"{StreamPath(name)}/quarantine?top={top}"), null, ClientJson.Default.DeadLetters, cancellationToken);

    /// <summary>Has a stream read its dead letters again.</summary>
    public Task<ResentEvents> ResendDeadLettersAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{StreamPath(name)}/quarantine/resend", null, ClientJson.Default.ResentEvents, cancellationToken);

    /// <summary>Deletes a stream's dead letters, and accepts that its result lacks them.</summary>
    public Task DiscardDeadLettersAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Delete, $"{StreamPath(name)}/quarantine", null, cancellationToken);

    /// <summary>Gets the next rows of a live query over a hub's events; without a token, the rows of the last minute.</summary>
    public Task<JobResult> FollowEventsAsync(JsonElement query, int top, string? continuationToken, CancellationToken cancellationToken = default)
    {
        var body = JsonObject.Create(query)!;
        if (continuationToken is not null)
            body["continuationToken"] = continuationToken;
        return SendAsync(
            HttpMethod.Post, string.Create(CultureInfo.InvariantCulture, $"api/streams/query?top={top}"), Json(JsonSerializer.SerializeToUtf8Bytes(body, ClientJson.Default.JsonObject)), ClientJson.Default.JobResult, cancellationToken);
    }

    /// <summary>Yields the rows of a live view and then its changes, until it is cancelled.</summary>
    /// <param name="view">The view's name.</param>
    /// <param name="cursor">That of the last page which was applied; null to begin with all rows.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    public IAsyncEnumerable<ViewChanges> SubscribeToViewAsync(
        string view, string? cursor = null, CancellationToken cancellationToken = default) =>
        SubscribeToKeysAsync(view, [], cursor, cancellationToken);

    /// <summary>Yields the rows of a live view that have certain values, and then their changes, until it is cancelled.</summary>
    /// <param name="view">The view's name.</param>
    /// <param name="matches">Each as <c>COLUMN=VALUE</c>. A row must have one of the values of each column that is named.</param>
    /// <param name="cursor">That of the last page which was applied; null to begin with all matching rows.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    public async IAsyncEnumerable<ViewChanges> SubscribeToKeysAsync(
        string view, IEnumerable<string> matches, string? cursor = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var route = $"api/datasets/{Segment(view, "view name")}/changes";
        var filter = string.Concat(matches.Select(match => $"&match={Uri.EscapeDataString(match)}"));
        var wait = "";
        while (true)
        {
            var query = $"?cursor={Uri.EscapeDataString(cursor ?? "")}{filter}{wait}";
            var page = await SendAsync(HttpMethod.Get, route + query, null, ClientJson.Default.ViewChanges, cancellationToken);
            wait = page.RetryAfterSeconds is null ? "" : "&wait=0";
            // The time that the caller takes for the page counts.
            var next = Task.Delay(TimeSpan.FromSeconds(page.RetryAfterSeconds ?? 0), cancellationToken);
            if (page.Cursor != cursor || page.Reset) yield return page;
            cursor = page.Cursor;
            await next;
        }
    }

    /// <summary>Pauses a stream.</summary>
    public Task PauseStreamAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Post, $"{StreamPath(name)}/pause", null, cancellationToken);

    /// <summary>Resumes a stream.</summary>
    public Task ResumeStreamAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Post, $"{StreamPath(name)}/resume", null, cancellationToken);

    /// <summary>Makes a stream emit all open windows.</summary>
    public Task FlushStreamAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Post, $"{StreamPath(name)}/flush", null, cancellationToken);

    /// <summary>Replays a stream.</summary>
    /// <param name="name">The stream's name.</param>
    /// <param name="to">Where to restart: <c>"earliest"</c>, <c>"now"</c>, a timestamp, or sequence numbers by partition.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public Task RewindStreamAsync(string name, JsonNode to, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{StreamPath(name)}/rewind", Json(JsonSerializer.SerializeToUtf8Bytes(new JsonObject { ["to"] = to }, ClientJson.Default.JsonObject)), cancellationToken);

    /// <summary>Deletes a stream. Its output is retained.</summary>
    public Task DeleteStreamAsync(string name, CancellationToken cancellationToken = default) => SendAsync(HttpMethod.Delete, StreamPath(name), null, cancellationToken);

    /// <summary>Lists the hubs that streams can read.</summary>
    public Task<HubList> ListHubsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, "api/hubs", null, ClientJson.Default.HubList, cancellationToken);

    /// <summary>Creates a hub in the local runtime, unless it exists.</summary>
    /// <param name="name">The hub's name.</param>
    /// <param name="partitions">The number of partitions; null for 4.</param>
    /// <param name="retentionHours">How long events are retained; null for 168.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public Task<HubView> CreateHubAsync(
        string name, int? partitions = null, int? retentionHours = null, CancellationToken cancellationToken = default)
    {
        var request = new JsonObject { ["partitions"] = partitions, ["retentionHours"] = retentionHours };
        var body = Json(JsonSerializer.SerializeToUtf8Bytes(request, ClientJson.Default.JsonObject));
        return SendAsync(HttpMethod.Put, $"api/hubs/{Segment(name, "hub name")}", body, ClientJson.Default.HubView, cancellationToken);
    }

    /// <summary>Deletes a hub of the local runtime with its events.</summary>
    public Task DeleteHubAsync(string name, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Delete, $"api/hubs/{Segment(name, "hub name")}", null, cancellationToken);

    /// <summary>Lists the sources and streams that read a hub.</summary>
    internal Task<HubSourceList> ListHubSourcesAsync(string name, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, $"api/hubs/{Segment(name, "hub name")}/sources", null, ClientJson.Default.HubSourceList, cancellationToken);

    private string StreamPath(string name) => $"api/streams/{Segment(name, "stream name")}";
}
