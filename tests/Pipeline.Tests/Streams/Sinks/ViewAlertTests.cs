using Microsoft.Extensions.DependencyInjection;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Sinks;

/// <summary>The alerts of sinks that SQL has defined end when their limits or views change.</summary>
[Trait("Tier", "Full")]
public sealed class ViewAlertTests : StreamingApp
{
    [Fact]
    public async Task Alerts_OnAViewAndOverIt_End_WhenTheLimitIsRaisedOrTheViewIsReplaced()
    {
        await SqlAsync("create source fills (symbol text, size int) with (hub = 'events')");
        await DefineViewAsync("size");
        await DefineAlertsAsync(100);
        await SendAsync("""{"symbol": "A", "size": 150}""", """{"symbol": "B", "size": 250}""");
        await ExpectStatusAsync("A firing, B firing");

        await DefineAlertsAsync(200);
        await ExpectStatusAsync("A resolved, B firing");

        await App.RunAsync("stream", "rewind", "positions", "--to", "earliest");
        await ExpectStatusAsync("A resolved, B firing");

        await DefineViewAsync("400 - size");
        await ExpectStatusAsync("A firing, B resolved");
    }

    private Task DefineViewAsync(string size) =>
        SqlAsync($"create or replace materialized view positions as select symbol, sum({size}) as size from fills group by symbol");

    private Task DefineAlertsAsync(int limit)
    {
        var options = $"with (alert.name = 'limit', alert.when = 'size > {limit}', alert.once = true, alert.key = ('symbol'))";
        return SqlAsync(
            $"create or replace sink own from positions {options}", $"create or replace sink above {options} as from positions");
    }

    private async Task ExpectStatusAsync(string expected)
    {
        await SqlAsync("flush");
        foreach (var stream in (string[])["positions", "above"])
        {
            var alerts = await App.Host.Services.GetRequiredService<AlertStore>().LatestAsync(stream, 100, default);
            var latest = alerts.DistinctBy(alert => alert.Row.GetProperty("symbol").GetString())
                .Select(alert => $"{alert.Row.GetProperty("symbol")} {alert.Status}").Order(StringComparer.Ordinal);
            Assert.Equal((stream, expected), (stream, string.Join(", ", latest)));
        }
    }
}
