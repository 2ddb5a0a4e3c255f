using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>One stream named "s" over the hub "trades", on hosts that can be replaced; and a table whose changes are its events.</summary>
internal sealed class TableBed(int partitions = 1) : IAsyncDisposable
{
    public const string Columns = """ "columns": { "id": "BIGINT", "shop": "VARCHAR", "qty": "BIGINT", "t": "TIMESTAMP" } """;
    public const string Debezium = Columns + """, "format": "debezium" """;
    public const string Keyed = """ "columns": { "shop": "VARCHAR", "qty": "BIGINT", "t": "TIMESTAMP" }, """
        + """ "properties": { "id": "x-opt-kafka-key" }, "primaryKey": ["id"] """;

    private readonly Dictionary<int, string> _table = [];
    private readonly int[] _delivered = new int[partitions];
    private readonly int[] _shuffled = new int[partitions];
    private StreamHost? _host;

    public StreamBed Bed { get; } = new(partitions);

    public StreamHost Host => _host ??= Bed.Host();

    public IReadOnlyList<string> Rows => Bed.Sink.Rows();

    /// <summary>The bodies that a hub sink has sent to the hub "events".</summary>
    public List<string> Sent => [.. Bed.Hubs.Log("events", 0).Select(e => Encoding.UTF8.GetString(e.Body.Span))];

    public Task<string?> PutAsync(string fields, string query, string sink = """{ "record": "all" }""") => Host.PutAsync(
        "s",
        $$"""{ "hub": "trades", "from": "earliest", {{fields}}, "query": {{JsonSerializer.Serialize(query)}}, "sinks": [{{sink}}] }""");

    public void Send(string body, string? key = null, int partition = 0) => Bed.Hubs.Append("trades", partition, body, new KafkaKey(key));

    /// <summary>Inserts, updates or deletes a random row. Without Debezium, its versions go to any partition, a moment apart.</summary>
    public void Change(Random random, bool isDebezium)
    {
        var id = random.Next(25);
        var before = _table.GetValueOrDefault(id);
        var qty = random.Next(6) == 0 ? "null" : random.Next(1, 20).ToString(CultureInfo.InvariantCulture);
        var after = before is not null && random.Next(3) == 0 ? null
            : $$"""{"id":{{id}},"shop":"{{"abcd"[random.Next(4)]}}","qty":{{qty}},"t":"2026-01-31 10:{{random.Next(10, 40)}}:00"}""";
        if (after is null) _table.Remove(id);
        else _table[id] = after;
        var key = id.ToString(CultureInfo.InvariantCulture);
        Bed.Time.Advance(TimeSpan.FromMilliseconds(1));
        if (!isDebezium)
        {
            Send(after ?? "", key, random.Next(partitions));
            return;
        }

        var op = before is null ? "r" : after is null ? "d" : "u";
        var change = $$"""{"before":{{before ?? "null"}},"after":{{after ?? "null"}},"op":"{{op}}"}""";
        Send(random.Next(2) == 0 ? change : $$"""{"schema":{"type":"struct"},"payload":{{change}}}""", key, id % partitions);
        if (after is null) Send("", key, id % partitions);
    }

    /// <summary>A batch query over the table as it is now.</summary>
    public IReadOnlyList<string> Batch(string query, string idType = "BIGINT")
    {
        using var duck = new DuckDb();
        duck.Run($"CREATE TABLE events AS SELECT (j->>'id')::{idType} AS id, j->>'shop' AS shop, (j->>'qty')::BIGINT AS qty, "
            + $"(j->>'t')::TIMESTAMP AS t "
            + $"FROM (SELECT unnest([{string.Join(", ", _table.Values.Select(row => $"'{row}'"))}]::JSON[]) AS j)");
        return StreamBed.Rows(duck, query);
    }

    /// <summary>Delivers what waits in a partition, and in the shuffle, more than a second after the last delivery.</summary>
    public async Task DeliverAsync(int partition = 0)
    {
        Bed.Time.Advance(TimeSpan.FromSeconds(1.1));
        var count = Bed.Hubs.Log("trades", partition).Count;
        if (count > _delivered[partition]) await Host.DeliverAsync(partition, _delivered[partition], count);
        _delivered[partition] = count;
        await Host.ShuffleAsync(_shuffled);
    }

    public async Task RestartAsync()
    {
        await Host.DisposeAsync();
        _host = null;
    }

    /// <summary>Makes a stream without a state one that an earlier version has begun.</summary>
    public async Task SetLayoutAsync(int layout)
    {
        await RestartAsync();
        var file = Path.Combine(Bed.Folder, "streams", "s", "stream.json");
        var definition = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        definition["layout"] = layout;
        await File.WriteAllTextAsync(file, definition.ToJsonString());
        // Earlier versions did not store a state's layout with it.
        foreach (var path in (await Bed.ListAsync("stream-state")).Where(path => path.EndsWith("/state.json", StringComparison.Ordinal)))
        {
            var state = JsonNode.Parse(await Bed.ReadAsync("stream-state", path))!.AsObject();
            if (state.Remove("layout")) await File.WriteAllTextAsync(Path.Combine(Bed.Folder, "stream-state", path), state.ToJsonString());
        }
    }

    public async Task<IReadOnlyList<string>> FlushAsync()
    {
        await Host.Runtime.FlushAsync("s", default);
        return Rows;
    }

    public async Task<string> DeadLettersAsync() =>
        string.Concat(await Task.WhenAll((await Bed.ListAsync("quarantine")).Select(path => Bed.ReadAsync("quarantine", path))));

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        Bed.Dispose();
    }

    private sealed class KafkaKey(string? key) : IEventProperties
    {
        public object? Find(string name) => name == "x-opt-kafka-key" && key is not null ? Encoding.UTF8.GetBytes(key) : null;
    }
}
