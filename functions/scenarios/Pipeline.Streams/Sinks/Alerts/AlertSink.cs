using System.Globalization;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>Keeps the rows that meet a condition as alerts of the stream, and calls a webhook with them if there is one.</summary>
internal sealed class AlertSink(string name, AlertCondition condition, int index, AlertStore alerts, WebhookTarget? webhook, WebhookClient client) : IStreamSink
{
    private const int AlertsOfACall = 100;

    // A page of alerts is in memory at once, and is stored as one object.
    private const int CallsOfAPage = 50;

    private readonly SinkProgress _progress = new();
    private readonly StreamOutputReader _reader = new();

    public string? LeavesBy => webhook is null ? null : $"a webhook to {webhook.Url.Host}";

    public bool TakesChanges => true;

    public string Name => name;

    public AlertCondition Condition => condition;

    /// <summary>The address of its webhook; null for none.</summary>
    public Uri? Receiver => webhook?.Url;

    /// <summary>Whether an output has the keys whose condition has ended, as its deleted rows, and those for which it has begun.</summary>
    public bool FiresOnce { get; init; }

    public IReadOnlyList<string>? Key { get; init; }

    public async Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken)
    {
        if (output.Rows == 0) return;
        var (filter, rows) = FiresOnce ? (new AlertCondition("true"), output with { Deleted = 0 }) : (condition, output);
        var pages = filter.MatchesAsync(_reader, rows, CallsOfAPage * AlertsOfACall, cancellationToken);
        await foreach (var (page, matches) in pages.Index())
        {
            var found = ToAlerts(output, matches);
            await fence.EnsureOwnedAsync(cancellationToken);
            await alerts.WriteAsync(output.Origin, index, At(output), found, page, cancellationToken);
            if (webhook is not null) await CallAsync(webhook, output.Origin, page, found, cancellationToken);
        }
    }

    public async Task ResetAsync(StreamOrigin origin, long? from, IStreamFence fence, CancellationToken cancellationToken)
    {
        await fence.EnsureOwnedAsync(cancellationToken);
        await alerts.RemoveAsync(origin, index, from, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _reader.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task CallAsync(
        WebhookTarget target, StreamOrigin origin, int page, List<StreamAlert> found, CancellationToken cancellationToken)
    {
        foreach (var (call, some) in found.Chunk(AlertsOfACall).Index())
        {
            var part = (page * CallsOfAPage) + call;
            if (part < _progress.Of(origin)) continue;
            var key = string.Create(CultureInfo.InvariantCulture, $"{origin.Stream}/{origin.Generation}/{origin.Place}/{origin.Commit}/alert-{index}/{part}");
            var body = RowJson.Document(writer =>
            {
                writer.WriteStartObject();
                writer.WriteString("stream", origin.Stream);
                writer.WriteString("alert", name);
                writer.WritePropertyName("alerts");
                JsonSerializer.Serialize(writer, some, StoredJson.Options);
                writer.WriteEndObject();
            });
            await client.SendAsync(target, new WebhookCall(key, body), cancellationToken);
            _progress.Set(origin, part + 1);
        }
    }

    // By what a replay does not change, so that an alert keeps its place in the order.
    private static long At(StreamOutput output) => output.Windows switch
    {
        // Running totals have no end. The commit orders their outputs of one event time.
        [{ Start: 0, End: 0 }] => output.SortedAt ?? Math.Max(0, output.EventTime) + output.Origin.Commit,
        { Count: > 0 } windows => windows.Max(w => w.End),
        _ => output.Enqueued,
    };

    private List<StreamAlert> ToAlerts(StreamOutput output, List<(long Number, string Row)> matches)
    {
        var json = new RowJson(output.Columns);
        var found = new List<StreamAlert>();
        var next = 0;
        foreach (var (number, row) in matches)
        {
            OutputWindow? window = null;
            if (output.Windows is { } windows)
            {
                while (windows[next].FirstRow + windows[next].Rows <= number) next++;
                window = windows[next];
            }

            using var document = JsonDocument.Parse(RowJson.Document(writer => json.Write(writer, row)));
            var status = number < output.Deleted ? "resolved" : "firing";
            var bounds = window is { Start: 0, End: 0 } ? null : window;
            found.Add(new StreamAlert(
                name, condition.Text, Micros.ToTime(bounds?.Start), Micros.ToTime(bounds?.End), window?.Revision ?? 0,
                Micros.ToTime(output.EventTime), output.Origin.Place, document.RootElement.Clone())
            {
                Status = FiresOnce ? status : null,
            });
        }

        return found;
    }
}
