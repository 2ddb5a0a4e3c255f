using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>delta-rs and Polars read tables whose schema statements have changed, and materialized views.</summary>
public sealed class SchemaChangeInteropTests
{
    [Fact]
    public async Task Engines_AfterEveryKindOfChange_ReadTheSameRows()
    {
        using var engines = await DeltaEngines.StartAsync();
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        await using var app = await RunningApp.StartAsync();
        await RunAsync(
            "create table t partitioned by (p) as select range::int as id, 'x' || range as note, 5 as old, range % 2 as p from range(3)");
        await RunAsync("alter table t drop column old");
        await RunAsync("alter table t add column old text");
        await RunAsync("alter table t rename column note to \"my note\"");
        await RunAsync("alter table t alter column id type bigint");
        await RunAsync("alter table t rename to u");
        await RunAsync("create materialized view m as select id, \"my note\" from u");
        await RunAsync(
            "merge with schema evolution into u using (select 2 as id, 1.5 as price) s using (id) when matched then update set *");
        await RunAsync("insert into u (id, p) values (7, 0)");
        await RunAsync("alter table u cluster by (\"my note\", id)");
        await RunAsync("optimize u");
        await RunAsync("refresh materialized view m");

        await AssertAsync("u", "id, \"my note\", old, price, p", "0|x0|||0 1|x1|||1 2|x2||1.5|0 7||||0");
        await AssertAsync("m", "*", "0|x0 1|x1 2|x2 7|");
        await RunAsync("truncate u");
        await AssertAsync("u", "count(id)", "0");

        // These continue the log of an earlier table, or of a reservation.
        await RunAsync("create table t as select 8 as n");
        await AssertAsync("t", "*", "8");
        await RunAsync("drop table t");
        await RunAsync("undrop table t");
        await RunAsync("begin; create table w as from t; commit");
        foreach (var table in (string[])["t", "w"])
        {
            await engines.RunAsync("delta-rs append", Path.Combine(app.Root, "store", "datasets", table), folder["read.parquet"]);
        }

        await RunAsync("insert into t select n + 1 from w");
        await AssertAsync("t", "*", "8 8 9 9");

        Task RunAsync(string query) => app.RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = "change", query }));

        async Task AssertAsync(string table, string columns, string expected)
        {
            foreach (var engine in DeltaEngines.Names)
            {
                await engines.RunAsync($"{engine} read", Path.Combine(app.Root, "store", "datasets", table), folder["read.parquet"]);
                var rows = duck.Rows($"select columns(*)::text from (select {columns} from '{folder["read.parquet"]}') order by all");
                Assert.Equal(expected, string.Join(' ', rows.Select(row => string.Join('|', row))));
            }
        }
    }
}
