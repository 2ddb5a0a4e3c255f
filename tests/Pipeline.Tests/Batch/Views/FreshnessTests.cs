using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch.Views;

/// <summary>A table is stale since its last rows, and a view since the oldest change that it lacks.</summary>
public sealed class FreshnessTests : IDisposable
{
    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Table_IsFreshenedOnlyByRows()
    {
        await RunAsync("create table t (n int, freshness int) freshness '2 hours'", "insert into t values (1, 1), (2, 2)");
        var written = await WriteAsync("insert into t values (3, 3)");

        await RunAsync("delete from t where n = 1", "optimize t", "alter table t drop freshness", "insert into t from t where false");

        Assert.Equal(new FreshnessView("2h", written), (await ReadAsync(written.AddHours(2)))["t"]);
        Assert.Contains("had no new rows", (await ReadAsync(written.AddHours(2).AddSeconds(1)))["t"].Alarm, StringComparison.Ordinal);
        await RunAsync("alter table t unset freshness");
        Assert.Empty(await ReadAsync(written));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task View_IsStaleSinceTheOldestChangeThatItLacks()
    {
        var later = DateTimeOffset.UtcNow.AddDays(9);
        await RunAsync(
            "create table t as select 1 as n", "create materialized view silver as from t",
            "create materialized view gold freshness '1d' as from silver");
        Assert.Equal(new FreshnessView("1d"), (await ReadAsync(later))["gold"]);

        var first = await WriteAsync("insert into t values (2)");
        foreach (var sql in (string[])["insert into t values (3)", "refresh materialized view gold", "refresh materialized view silver"])
        {
            await RunAsync(sql);
            Assert.True((await ReadAsync(later))["gold"] is { Alarm: not null } gold && gold.Since == first, sql);
        }

        await RunAsync("refresh materialized view gold", "optimize t");
        Assert.Equal(new FreshnessView("1d"), (await ReadAsync(later))["gold"]);
        await RunAsync("create or replace materialized view gold as select random() as n");
        Assert.NotNull((await ReadAsync(later))["gold"].Alarm);
    }

    [Fact]
    public async Task Clauses_ThatCannotWork_AreRejected()
    {
        await RunAsync("create table t (n int)", "create view plain as from t");
        var rejections = new Dictionary<string, string>
        {
            ["create materialized view v schedule 'daily' as from t"] = "'daily' is not a cron expression",
            ["create materialized view v schedule '0 6 30 2 *' as from t"] = "never fires",
            ["create materialized view v schedule '' as from t"] = "1 to 100 characters",
            ["create materialized view v schedule every 7 hours as from t"] = "HOURS that divide a day",
            ["create materialized view v schedule every day at time zone 'Berlin' as from t"] = "no time zone",
            ["alter table t set schedule every 1 hour"] = "no query to run",
            ["alter table t set freshness '1 month'"] = "such as '2 hours'",
            ["alter table t set freshness '1h', unset freshness"] = "given twice",
            ["alter view plain set freshness '1h'"] = "Only a permanent table",
        };

        foreach (var (sql, reason) in rejections) Assert.Contains(reason, await _bed.RefusedAsync(sql), StringComparison.Ordinal);
    }

    private async Task RunAsync(params string[] statements)
    {
        foreach (var sql in statements) Assert.Matches(@",[\d-]+$", await _bed.SqlAsync(sql));
    }

    private async Task<DateTimeOffset> WriteAsync(string sql)
    {
        await RunAsync(sql);
        return (await _bed.Get<DatasetCatalog>().HistoryAsync("t", 1, default))[0].At;
    }

    private Task<IReadOnlyDictionary<string, FreshnessView>> ReadAsync(DateTimeOffset now) =>
        new FreshnessMonitor(_bed.Get<DatasetCatalog>(), new FakeTimeProvider(now)).ReadAsync(default);
}
