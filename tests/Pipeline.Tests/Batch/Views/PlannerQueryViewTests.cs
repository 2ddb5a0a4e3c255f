using System.Globalization;
using CsCheck;
using Pipeline.Sql;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Views;

/// <summary>The queries that test the planner, as materialized views over columns of every type.</summary>
[Trait("Tier", "Full")]
public sealed class PlannerQueryViewTests(ITestOutputHelper output)
{
    // Other aggregates, and floats, depend on the order in which rows are read.
    private static readonly string[] s_exact =
    [
        "count_star", "count", "count_if", "sum", "min", "max", "bool_and", "bool_or", "bit_and", "bit_or", "bit_xor", "quantile_disc",
        "count distinct", "sum distinct", "min distinct", "list ordered", "first ordered", "last ordered", "arg_min", "arg_max",
    ];

    private static readonly Gen<string> s_query = QueryGen.Query
        .Where(query => !query.Features.Intersect(QueryExpressions.AggregateNames).Except(s_exact).Any()
            && !SqlTokens.Mentions(query.Sql, "x"))
        .Select(query => query.Sql);

    // {0} is the table, and {1} its first part.
    private static readonly Gen<string> s_change = Gen.OneOf(
        "delete from {0} where n % 5 = 1",
        "delete from {0} where n < 3",
        "merge into {0} using (select range * 400 + 1 as n from range(2)) s using (n) "
            + "when matched then update set k = null, t = null when not matched then insert (n, k) values (s.n, 2)",
        "create or replace table {0} as {1}",
        "truncate {0}; insert into {0} by name {1}",
        "drop table {0}; create table {0} as {1}",
        "alter table {0} alter k type bigint",
        "update small set name = 'uno' where id = 1",
        "insert into small values (3, 'three')");

    private int _incremental;

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Refresh_AfterAnAppendAnUpdateAndARandomChange_EqualsTheQuery()
    {
        var parts = TableGen.Parts.Array[4].Select(all => all.SelectMany(some => some).Where(rows => rows.Length > 0).ToArray());
        await Gen.Select(parts.Where(all => all.Length >= 6), s_query.Array[10], Gen.Select(s_change, Gen.Bool, Gen.Int[1, 6]))
            .SampleAsync(3, output, c => CheckAsync(c.Item1[..6], c.Item2, c.Item3),
                missing: () => _incremental >= TestTier.Count(gate: 2, inLongRun: 6) ? [] : ["enough incremental refreshes"]);

        output.WriteLine($"{_incremental} refreshes were incremental");
    }

    private async Task CheckAsync(string[][] parts, string[] queries, (string Change, bool IsStacked, int CrashAt) history)
    {
        using var data = new GrowingDataset();
        var (bed, table) = (data.Bed, history.IsStacked ? "raw" : "big");
        var (n, columns) = (0, string.Join(", ", TableGen.Schemas[0].Columns.Select(column => column.Name)));
        var rows = parts.Select(part => $"from (values {string.Join(", ", part.Select(row => $"({n++}::bigint, {row})"))}) v({columns})")
            .ToList();
        await bed.SqlAsync("create table small as from (values (0, 'zero'), (1, 'one'), (2, 'two'), (2, 'zwei'), (7, null)) v(id, name)");
        foreach (var (index, part) in rows[..^1].Index())
            await ChangeAsync(index == 0 ? $"create table {table} as {part}" : $"insert into {table} {part}");
        if (history.IsStacked) await bed.SqlAsync("create materialized view big as from raw");
        var views = new Dictionary<string, string>();
        foreach (var (index, query) in queries.Index())
        {
            // Some overflow in DuckDB itself.
            var created = await bed.SqlAsync($"create materialized view v{index} as {query}");
            if (created.StartsWith("full,", StringComparison.Ordinal)) views[$"v{index}"] = query;
            else Assert.Contains("range", created + await bed.SqlAsync(query), StringComparison.OrdinalIgnoreCase);
        }

        string[] changes =
        [
            $"insert into {table} {rows[^1]}", $"update {table} set k = 3, s = 'b', b = not b where n = 0",
            string.Format(CultureInfo.InvariantCulture, history.Change, table, rows[0]),
        ];
        foreach (var change in changes)
        {
            foreach (var statement in change.Split("; ")) await ChangeAsync(statement);
            if (history.IsStacked)
            {
                await bed.RefreshAsync("big");
                Assert.Equal(await bed.SqlAsync("from raw"), await bed.SqlAsync("from big"));
            }

            foreach (var (view, query) in views)
            {
                var run = await bed.BeginRefreshAsync(view);
                var mode = (await bed.EndDespiteCrashAsync(run, data.Store, history.CrashAt)).Split(',')[0];
                output.WriteLine($"{mode}: {query}");
                _incremental += mode is "append" or "partial" ? 1 : 0;
                Assert.Equal(await bed.SqlAsync(query), await bed.SqlAsync($"from {view}"));
            }
        }

        async Task ChangeAsync(string sql) => Assert.Matches("^[0-9,]+-?$", await bed.SqlAsync(sql));
    }
}
