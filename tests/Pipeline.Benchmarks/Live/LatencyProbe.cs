using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Live;

/// <summary>Posts ten numbered events a second, and notes when four subscribers and two webhooks see each number.</summary>
/// <param name="sender">The instance that takes the posts.</param>
/// <param name="reader">The instance that the subscribers ask.</param>
/// <param name="hub">The hub of the events.</param>
internal sealed class LatencyProbe(HttpClient sender, HttpClient reader, string hub)
{
    private const int MaxExtraEvents = 600;

    private static readonly (string Key, string Title)[] s_views =
    [
        ("filtered", "a subscriber of a filter"), ("one", "a subscriber of totals"), ("two", "a subscriber of the second level"),
        ("three", "a subscriber of the third level"),
    ];

    private static readonly (string Key, string Title)[] s_hooks =
        [("hook_one", "the webhook of an alert on totals"), ("hook_three", "the webhook of an alert on the third level")];

    private readonly List<long> _sent = [];
    private readonly Dictionary<string, List<long>> _seen = s_views.Concat(s_hooks).ToDictionary(one => one.Key, _ => new List<long>());

    /// <summary>
    /// The latencies of some events after a warm-up. The flow goes on until those have arrived, so its end does not hurry them.
    /// </summary>
    public async Task<List<Result>> MeasureAsync(int warmUp, int measured, CancellationToken ct)
    {
        var address = $"http://127.0.0.1:{Figures.Whole(FreePort())}/";
        using var webhooks = new HttpListener { Prefixes = { address } };
        webhooks.Start();
        await DefineAsync(address, ct);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var listening =
            Task.WhenAll(s_views.Select(view => SubscribeAsync(view.Key, stop.Token)).Append(ReceiveAsync(webhooks, stop.Token)));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (Arrived() < warmUp + measured && !listening.IsCompleted && await timer.WaitForNextTickAsync(ct))
        {
            if (_sent.Count > warmUp + measured + MaxExtraEvents) throw new BenchmarkException($"Only {Arrived()} events have arrived.");
            _sent.Add(Stopwatch.GetTimestamp());
            using var posted =
                await sender.PostAsJsonAsync($"api/hubs/{hub}/events?partitionKey=symbol", new { symbol = "A", n = _sent.Count - 1 }, ct);
            posted.EnsureSuccessStatusCode();
        }

        await stop.CancelAsync();
        await listening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. s_views.Concat(s_hooks).Select(one =>
        {
            var times = _sent.Zip(_seen[one.Key], Stopwatch.GetElapsedTime).Skip(warmUp).Take(measured).Order().ToList();
            return new Result(one.Key, one.Title, times[times.Count / 2].TotalMilliseconds,
                times[times.Count * 99 / 100].TotalMilliseconds);
        })];
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private int Arrived()
    {
        lock (_seen) return _seen.Values.Min(times => times.Count);
    }

    // Each view has the highest number so far, which stands for those before it.
    private void Saw(string key, int number)
    {
        lock (_seen) _seen[key].AddRange(Enumerable.Repeat(Stopwatch.GetTimestamp(), Math.Max(0, number + 1 - _seen[key].Count)));
    }

    private async Task DefineAsync(string webhooks, CancellationToken ct)
    {
        string Alert(string key) => $"with (alert.name = 'any', alert.when = 'n >= 0', alert.webhook = '{webhooks}{key}')";
        string[] statements =
        [
            $"create source ticks (symbol text, n bigint) with (hub = '{hub}')",
            "create materialized view filtered as select symbol, n from ticks where n >= 0",
            "create materialized view one as select symbol, max(n) as n from ticks group by symbol",
            "create materialized view two as select symbol, max(n) as n from one group by symbol",
            "create materialized view three as select symbol, max(n) as n from two group by symbol",
            $"create sink first from one {Alert("hook_one")}", $"create sink third from three {Alert("hook_three")}", "flush",
        ];
        foreach (var statement in statements)
        {
            using var content = new StringContent(statement);
            using var response = await sender.PostAsync("api/query", content, ct);
            var job = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(ct);
            while (!job.TryGetProperty("status", out var status) || status.GetString() is "Pending" or "Running")
                job = await sender.GetFromJsonAsync<JsonElement>($"api/jobs/{job.GetProperty("id")}?waitSeconds=10", ct);
            if (job.GetProperty("status").GetString() != "Completed") throw new BenchmarkException($"{statement}: {job}");
        }
    }

    private async Task SubscribeAsync(string view, CancellationToken ct)
    {
        for (var cursor = ""; ;)
        {
            var page = await reader.GetFromJsonAsync<JsonElement>($"api/datasets/{view}/changes?cursor={cursor}", ct);
            cursor = page.GetProperty("cursor").GetString();
            foreach (var row in page.GetProperty("inserted").EnumerateArray()) Saw(view, row[1].GetInt32());
        }
    }

    private async Task ReceiveAsync(HttpListener webhooks, CancellationToken ct)
    {
        while (true)
        {
            var call = await webhooks.GetContextAsync().WaitAsync(ct);
            var body = await JsonSerializer.DeserializeAsync<JsonElement>(call.Request.InputStream, cancellationToken: ct);
            foreach (var alert in body.GetProperty("alerts").EnumerateArray())
                Saw(call.Request.Url!.Segments[^1], alert.GetProperty("row").GetProperty("n").GetInt32());
            call.Response.StatusCode = (int)HttpStatusCode.NoContent;
            call.Response.Close();
        }
    }

    /// <summary>The median and the 99th percentile of one receiver, in milliseconds.</summary>
    public sealed record Result(string Key, string Title, double Median, double Tail);
}
