using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>delta-rs enforces NOT NULL and CHECK as Pipeline does, and does not write a table whose rules it cannot enforce.</summary>
public sealed class ConstraintInteropTests
{
    private const string Row = "select 1 as id, 'ab' as \"My s\", 1.50::decimal(8,2) as pay, date '2026-05-01' as day, true as ok";

    [Fact]
    public async Task DeltaRs_EnforcesTheRules_OrIsLockedOut()
    {
        using var engines = await DeltaEngines.StartAsync();
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        await using var app = await RunningApp.StartAsync();
        var table = Path.Combine(app.Root, "store", "datasets", "t");
        await RunAsync("""
            create table t (
              id int not null check (id not in (-1, 13) and abs(id) * 2 < 100), "My s" text check (length("My s") < 3 or "my s" like 'x%'),
              pay decimal(8,2) check (pay between 0 and 9.99), day date check (day >= '2026-01-01'), ok bool check (ok = true))
            """);

        Assert.Null(await AppendAsync("null::text as \"My s\", null::date as day"));
        Assert.Null(await AppendAsync("'xyz' as \"My s\", 9.99::decimal(8,2) as pay"));
        string[] bad =
            ["null::int as id", "13 as id", "-50 as id", "'abc' as \"My s\"", "-pay as pay", "date '2025-12-31' as day", "false as ok"];
        foreach (var value in bad) Assert.Contains("Invalid data", await AppendAsync(value), StringComparison.Ordinal);

        foreach (var rule in (string[])["unique (pay)", "check (id / 2 > 0)"])
        {
            await RunAsync($"alter table t add constraint own {rule}");
            // Afterwards only a checkpoint has the rules.
            var datasets = app.Services.GetRequiredService<DatasetListing>();
            await datasets.Upkeep.ForgetPastAsync((await datasets.Log.FindAsync("t", default))!, default);
            Assert.Contains("pipelineConstraints", await AppendAsync("2 as id"), StringComparison.Ordinal);
            foreach (var engine in DeltaEngines.Names) await engines.RunAsync($"{engine} read", table, folder["read.parquet"]);
            Assert.Equal(2L, duck.Value($"select count(*) from '{folder["read.parquet"]}'"));
            await RunAsync("alter table t drop constraint own");
        }

        Assert.Null(await AppendAsync("2 as id"));
        Assert.Contains("Invalid data", await AppendAsync("13 as id"), StringComparison.Ordinal);

        Task RunAsync(string query) => app.RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = "change", query }));

        async Task<string?> AppendAsync(string values)
        {
            duck.Write($"select * replace ({values}) from ({Row})", folder["row.parquet"]);
            return (await Record.ExceptionAsync(() => engines.RunAsync("delta-rs append", table, folder["row.parquet"])))?.Message;
        }
    }
}
