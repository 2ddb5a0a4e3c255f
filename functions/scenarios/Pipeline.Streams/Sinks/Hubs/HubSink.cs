using System.Globalization;

namespace Pipeline.Streams;

/// <summary>Sends each row to an event hub, as a JSON object. A row may arrive twice; its <c>id</c> is then the same.</summary>
/// <param name="hub">The hub.</param>
/// <param name="key">The column whose value is the partition key; null for none.</param>
/// <param name="fields">The fields of the object that hold the id and the revision of its window; null for the properties alone.</param>
/// <param name="sender">Sends.</param>
internal sealed class HubSink(string hub, string? key, (string? Id, string? Revision) fields, IEventHubSender sender) : IStreamSink
{
    private const int EventsOfAPart = 2_000;

    // A larger event is sent by itself, so that it is known which one a broker rejects.
    private const int MaxBatchedBytes = 64 << 10;

    private readonly SinkProgress _progress = new();
    private readonly StreamOutputReader _reader = new();

    public IEnumerable<string> Hubs => LeavesBy is null ? [hub] : [];

    public string? LeavesBy { get; init; }

    /// <summary>The Kafka topic that the sender writes to; null for an event hub.</summary>
    public KafkaTopic? Topic { get; init; }

    /// <summary>The columns of each record's key, if a deleted row is a tombstone.</summary>
    public IReadOnlyList<string>? Key { get; init; }

    /// <summary>What encodes the events; null for JSON.</summary>
    public IEventEncoder? Encoder { get; init; }

    public bool TakesChanges => true;

    public async Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken)
    {
        await fence.EnsureOwnedAsync(cancellationToken);
        var json = new RowJson(output.Columns);
        var keyAt = TotalsChanges.PositionsOf(Key ?? (key is null ? [] : [key]), output.Columns);
        if (Encoder is not null && output.Rows > 0) await Encoder.PrepareAsync(cancellationToken);
        var part = 0;
        var done = _progress.Of(output.Origin);
        var (number, window) = (0L, 0);
        var events = new List<OutgoingEvent>();
        await foreach (var row in _reader.ReadAsync(output, cancellationToken))
        {
            if (output.Windows is { } windows)
            {
                while (windows[window].FirstRow + windows[window].Rows <= number) window++;
            }

            var one = Event(output, json, row, number++, window, keyAt);
            var (body, fault) = Encode(one, isDeleted: number <= output.Deleted);
            var isAlone = fault is not null || body.Length > MaxBatchedBytes;
            if (isAlone) await FlushAsync();
            if (!isAlone) events.Add(one with { Body = body });
            else if (part++ >= done) await SendAloneAsync(one, body, fault);
            if (events.Count == EventsOfAPart) await FlushAsync();
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            if (part++ >= done && events.Count > 0)
            {
                await sender.SendAsync(hub, events, cancellationToken);
                _progress.Set(output.Origin, part);
            }

            events.Clear();
        }

        async Task SendAloneAsync(OutgoingEvent one, ReadOnlyMemory<byte> body, string? fault)
        {
            try
            {
                if (fault is null) await sender.SendAsync(hub, [one with { Body = body }], cancellationToken);
            }
            catch (EventHubException e) when (e.IsTooLarge)
            {
                fault = string.Create(CultureInfo.InvariantCulture, $"its {body.Length:N0} bytes exceed the max message size");
            }

            if (fault is not null && number > output.Deleted)
            {
                var reason = $"the row cannot be sent to '{hub}': {fault}";
                (output.Report ?? throw new EventHubException(reason)).Reject(number - 1, one.Body, reason);
            }

            _progress.Set(output.Origin, part);
        }
    }

    public ValueTask DisposeAsync()
    {
        _reader.Dispose();
        return ValueTask.CompletedTask;
    }

    private (ReadOnlyMemory<byte> Body, string? Fault) Encode(OutgoingEvent one, bool isDeleted)
    {
        if (Key is not null && (isDeleted || one.PartitionKey is null))
            return (default, one.PartitionKey is null ? "its primary key is null" : null);
        try
        {
            return (Encoder?.Encode(one.Body.ToArray()) ?? one.Body, null);
        }
        catch (FormatException e)
        {
            return (default, e.Message);
        }
    }

    private OutgoingEvent Event(StreamOutput output, RowJson json, string row, long number, int window, List<int> keyAt)
    {
        var origin = output.Origin;
        var id = string.Create(CultureInfo.InvariantCulture, $"{origin.Stream}/{origin.Generation}/{origin.Place}/{origin.Commit}/{number}");
        var properties = new Dictionary<string, object> { ["stream"] = origin.Stream, ["id"] = id };
        if (output.Windows is { } windows)
        {
            // Totals have no window that anybody would know.
            if (windows[window].End != 0)
            {
                properties["window_start"] = RowJson.Time(windows[window].Start);
                properties["window_end"] = RowJson.Time(windows[window].End);
            }

            properties["revision"] = windows[window].Revision;
        }

        var body = RowJson.Document(writer =>
        {
            writer.WriteStartObject();
            if (fields.Id is not null) writer.WriteString(fields.Id, id);
            if (fields.Revision is not null) writer.WriteNumber(fields.Revision, output.Windows?[window].Revision ?? 0);
            json.WriteFields(writer, row, output, number);
            writer.WriteEndObject();
        });
        // A key may have 128 characters; what follows could only tell apart what is alike so far, and goes to the same partition then.
        var text = keyAt switch { [] => null, [var only] => RowJson.Value(row, only), _ => json.Project(row, keyAt) };
        var isTooLong = Topic is null && text?.Length > EventHubSender.LongestPartitionKey;
        return new OutgoingEvent(body, isTooLong ? text![..EventHubSender.LongestPartitionKey] : text, null, properties);
    }
}
