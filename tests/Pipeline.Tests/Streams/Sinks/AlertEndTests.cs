using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Sinks;

/// <summary>A key that has fired is resolved, whatever becomes of its alert and its stream.</summary>
[Trait("Tier", "Full")]
public sealed class AlertEndTests : IAsyncLifetime
{
    private const string Totals = "select symbol, sum(id) as size from trades group by symbol";

    private readonly StreamBed _bed = new(partitions: 2);
    private Receiver _receiver = null!;
    private StreamHost _host = null!;
    private int _seen;

    public async ValueTask InitializeAsync()
    {
        _receiver = await Receiver.StartAsync();
        _host = NewHost();
        await PutAsync(Totals, Alert("size > 100"));
        Trade("A", 150);
        Trade("B", 250);
        Trade("C", 50);
        Assert.Equal("firing A, firing B", await NewsAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _receiver.DisposeAsync();
        _bed.Dispose();
    }

    [Theory]
    [InlineData(Totals, "size > 200", "resolved A, firing B")]
    [InlineData(Totals, "size < 100", "resolved A, resolved B, firing C")]
    [InlineData("select symbol, sum(id) as size, count(*) as n from trades group by symbol", "size > 200", "resolved A, firing B")]
    [InlineData("select symbol, sum(id) as size from trades where symbol <> 'A' group by symbol", "size > 100", "resolved A, firing B")]
    [InlineData("select symbol, sum(id - 100) as size from trades group by symbol", "size > 100", "resolved A, firing B")]
    [InlineData("select symbol, sum(id) as held from trades group by symbol", "held > 200", "resolved A, resolved B, firing B")]
    [InlineData("select symbol, sum(id) as size, price from trades group by symbol, price", "size > 200",
        "resolved A, resolved B, firing B")]
    public async Task Update_ResolvesTheKeysThatNoLongerFire(string query, string condition, string news)
    {
        await PutAsync(query, Alert(condition));
        await _host.DisposeAsync();
        _host = NewHost();

        Assert.Equal(news, await NewsAsync());
        var stored = await _host.Get<AlertStore>().LatestAsync("s", 100, default);
        Assert.Equal("resolved", stored.First(alert => alert.Row.GetProperty("symbol").GetString() == "A").Status);
    }

    [Fact]
    public async Task Limits_ThatAreRaisedBeforeAnyOutput_ResolveEachKeyOnce()
    {
        await _host.Streams.SetStatusAsync("s", StreamStatus.Paused, default);
        await PutAsync(Totals, Alert("size > 200"));
        await PutAsync("select symbol, sum(id + 1) as size from trades group by symbol", Alert("size > 220"));
        await PutAsync(Totals, Alert("size > 240"));
        Trade("A", -150);
        await _host.Streams.SetStatusAsync("s", StreamStatus.Running, default);
        Assert.Equal("resolved A, firing B", await NewsAsync());

        await _host.RewindAsync("s", "\"earliest\"");
        Assert.Equal("firing B", await NewsAsync());
        await PutAsync(Totals, Alert("size > 300"));
        Assert.Equal("resolved B", await NewsAsync());
    }

    [Fact]
    public async Task Rewind_ThatDropsEvents_ResolvesTheirKeys()
    {
        _bed.Time.Advance(TimeSpan.FromMinutes(1));
        await PutAsync(Totals, Alert("size > 100"), from: "now");
        Trade("B", 101);

        Assert.Equal("resolved A, firing B", await NewsAsync());
    }

    [Fact]
    public async Task Alert_ThatIsRenamedRemovedOrDeleted_ResolvesAllItsKeys()
    {
        await PutAsync(Totals, $"{Alert("size > 100", "other")}, {Alert("size > 200", "other")}");
        Assert.Equal("resolved A, resolved B, firing A, firing B, firing B", await NewsAsync());

        await PutAsync(Totals, """{ "record": "all" }""");
        Assert.Equal("resolved A, resolved B, resolved B", await NewsAsync());

        await PutAsync(Totals, Alert("size > 200"));
        Assert.Equal("firing B", await NewsAsync());

        await _host.Streams.DeleteAsync("s", default);
        Assert.Equal("resolved B", News());
        Assert.Equal(_receiver.Calls.Count, _receiver.Calls.DistinctBy(call => call.Key).Count());
    }

    private StreamHost NewHost() => _bed.Host(configure: services => services.AddSingleton(new WebhookAddresses("127.0.0.1")));

    private string Alert(string condition, string name = "limit") =>
        $$"""{ "alert": { "name": "{{name}}", "when": "{{condition}}", "once": true, "webhook": "{{_receiver.Url}}" } }""";

    private Task<string?> PutAsync(string query, string sinks, string from = "earliest") => _host.PutAsync(
        "s", $$"""{ "hub": "trades", {{StreamBed.Columns}}, "from": "{{from}}", "query": "{{query}}", "sinks": [{{sinks}}] }""");

    private void Trade(string symbol, int size) => _bed.Trade(symbol[0] % 2, size, symbol, 1, 0);

    private async Task<string> NewsAsync()
    {
        await _host.Runtime.FlushAsync("s", default);
        return News();
    }

    // The partitions call in any order.
    private string News()
    {
        var alerts = _receiver.Taken.Skip(_seen).SelectMany(call => JsonElement.Parse(call.Body).GetProperty("alerts").EnumerateArray())
            .Select(alert => (Status: $"{alert.GetProperty("status")}", Key: $"{alert.GetProperty("row").GetProperty("symbol")}"))
            .ToList();
        _seen = _receiver.Taken.Count;
        Assert.All(alerts.GroupBy(alert => alert.Key), ofKey => Assert.DoesNotContain(
            "resolved", ofKey.Select(alert => alert.Status).SkipWhile(status => status == "resolved")));
        return string.Join(", ", alerts.OrderBy(one => (one.Status == "firing", one.Key)).Select(one => $"{one.Status} {one.Key}"));
    }
}
