using System.Globalization;
using Pipeline.Storage;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Storage.Pseudonyms;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Nothing that a stream with pseudonyms keeps has a real value.</summary>
public sealed class StreamPseudonymTests : IDisposable
{
    private const string Columns = """ "hub": "trades", "columns": { "id": "BIGINT", "email": "VARCHAR", "time": "TIMESTAMP" }, "eventTime": "time", "from": "earliest" """;

    private readonly StreamBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("select id, email from trades", "")]
    [InlineData("select id, email from trades", """, "deduplicate": { "by": ["email", "id"] } """)]
    [InlineData("select count(*) as id, email from trades group by email, tumble(time, interval '1 minute')", "")]
    [InlineData("select 1 / (id - 1) as id, email from trades", "")]
    public async Task Stream_WithPseudonyms_KeepsNoRealValue(string query, string more)
    {
        await using var host = _bed.Host();
        await host.PutAsync("people", $$"""{ {{Columns}}, "pseudonyms": ["email"], "query": "{{query}}", "sinks": [ { "dataset": "people" } ] {{more}} }""");
        for (var i = 0; i < 5; i++) Send(string.Create(CultureInfo.InvariantCulture, $$"""{"id":{{i}},"email":"anna.canary@example.org","time":"2026-01-31T12:00:0{{i}}Z"}"""));
        Send("""{"id":"x","email":"anna.canary@example.org"}""");
        Send("""anna.canary@example.org""");
        Send("""{"id":9,"email":"anna.canary@example.org","time":"2026-01-31T12:09:00Z"}""");

        await host.DeliverAsync(0, 0, 8);
        await host.TickAsync();
        await host.ShuffleAsync(0, 0);
        await host.TickAsync();

        Assert.Equal(2, (await host.Quarantine.LatestAsync("people", 10, default)).Events.Count(e => !e.Reason.Contains("query failed", StringComparison.Ordinal)));
        using var keys = new PseudonymKeys(_bed.Store, new Microsoft.Extensions.Configuration.ConfigurationBuilder().Build(), _bed.Time);
        Assert.Equal([(await keys.GetAsync(default)).Of("anna.canary@example.org")], (await DatasetFetcher.ReadAsync(_bed.Store.Inner, "people", "email")).Distinct());
        Assert.Empty(Canary.FilesWith(_bed.Folder, "canary"));
    }

    [Fact]
    public async Task DatasetOfASink_ThatIsPseudonymised_HasPseudonymsThoughTheStreamHasNone()
    {
        var setting = """{"Columns":["email"]}"""u8.ToArray();
        await _bed.Store.WriteAsync("datasets", "people/_pseudonyms.json", new MemoryStream(setting), WriteCondition.None, default);
        await using var host = _bed.Host();
        await host.PutAsync("people", $$"""{ {{Columns}}, "query": "select id, email from trades", "sinks": [ { "dataset": "people" } ] }""");
        Send("""{"id":1,"email":"anna.canary@example.org","time":"2026-01-31T12:00:00Z"}""");

        await host.DeliverAsync(0, 0, 1);
        await host.TickAsync();

        Assert.StartsWith("psn1-", Assert.Single(await DatasetFetcher.ReadAsync(_bed.Store.Inner, "people", "email")), StringComparison.Ordinal);
    }

    private void Send(string body) => _bed.Hubs.Append("trades", 0, body);
}
