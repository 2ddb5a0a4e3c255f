using CsCheck;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Views;

/// <summary>After a refresh, a view equals its query over the versions that it records, whatever has happened to its sources.</summary>
public sealed class ViewHistoryTests(ITestOutputHelper output)
{
    private static readonly Gen<Step> s_step =
        from change in Gen.Frequency((3, Gen.Const(Change.Insert)), (2, Gen.Const(Change.Merge)), (9, Gen.Enum<Change>()))
        from table in Gen.OneOf("t", "t", "u")
        from number in Gen.Int[0, 47]
        from refresh in Gen.Frequency((4, Gen.Const(Refresh.Plain)), (4, Gen.Enum<Refresh>()))
        select new Step(change, table, number, refresh);

    private readonly Dictionary<string, int> _modes = new() { ["none"] = 0, ["append"] = 0, ["partial"] = 0, ["full"] = 0 };

    private enum Change
    {
        Insert,
        InsertNulls,
        Merge,
        Update,
        MoveKey,
        Delete,
        UploadAgain,
        Compact,
        Restore,
        Erase,
        AddColumn,
        SwapColumns,
        ReplacePartition,
        Truncate,
        Recreate,
    }

    private enum Refresh
    {
        Plain,
        Skipped,
        BeforeTheChange,
        Crashing,
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Refresh_InARandomHistory_EqualsTheQuery()
    {
        var histories = Gen.Select(ViewGen.Over("t"), ViewGen.Over("t"), ViewGen.Over("a"), s_step.Array[5], Gen.Bool);
        // To recompute everything would pass, too.
        var enough = TestTier.Count(gate: 1, inLongRun: 10);
        await histories.SampleAsync(14, output, async history =>
        {
            var (a, b, stacked, steps, isPartitioned) = history;
            output.WriteLine($"a: {a}\nb: {b}\nc: {stacked}\npartitioned: {isPartitioned}");
            using var data = new GrowingDataset();
            var run = new History(data, new() { ["a"] = a, ["b"] = b, ["c"] = stacked }, isPartitioned);
            await run.StartAsync();
            foreach (var step in steps)
            {
                var results = await run.RunAsync(step);
                output.WriteLine($"{step}: {string.Join("; ", results)}");
                foreach (var result in results) _modes[result.Split(',')[0]]++;
            }
        }, missing: () => _modes.Where(mode => mode.Value < enough).Select(mode => $"{enough} times {mode.Key}"));

        output.WriteLine(string.Join(", ", _modes.Select(mode => $"{mode.Value} {mode.Key}")));
    }

    private sealed record Step(Change Change, string Table, int Number, Refresh Refresh);

    private sealed class History(GrowingDataset data, Dictionary<string, string> views, bool isPartitioned)
    {
        private const int RowsPerFile = 8;

        private int _next = 6 * RowsPerFile;

        private BatchBed Bed => data.Bed;

        public async Task StartAsync()
        {
            await CreateAsync("t");
            await CreateAsync("u");
            foreach (var (name, query) in views)
            {
                var partitions = isPartitioned && name != "b" ? "partitioned by (k)" : "";
                Assert.StartsWith(
                    "full,", await Bed.SqlAsync($"create materialized view {name} {partitions} as {query}"), StringComparison.Ordinal);
            }
        }

        /// <summary>Changes a table and refreshes the views. Returns what each refresh reported.</summary>
        public async Task<List<string>> RunAsync(Step step)
        {
            var results = new List<string>();
            if (step.Refresh == Refresh.BeforeTheChange && step.Change is not (Change.Erase or Change.Recreate))
            {
                // The change commits between the refresh's plan and its commit.
                await ChangeAsync(step with { Change = Change.Insert });
                var run = await Bed.BeginRefreshAsync("a");
                await ChangeAsync(step);
                results.Add(await CheckAsync("a", await Bed.EndAsync(run)));
                return results;
            }

            await ChangeAsync(step);
            foreach (var view in views.Keys.Where(_ => step.Refresh != Refresh.Skipped))
            {
                var run = await Bed.BeginRefreshAsync(view);
                var crashAt = step.Refresh == Refresh.Crashing ? 1 + (step.Number % 6) : 0;
                results.Add(await CheckAsync(view, await Bed.EndDespiteCrashAsync(run, data.Store, crashAt)));
                Assert.Equal(await Bed.SqlAsync(views[view]), await Bed.SqlAsync($"from {view}"));
            }

            return results;
        }

        private static string Rows(int from, int count) => $"""
            select range // 2 * 2 as id, 'k' || (range // {RowsPerFile} + 10) as k,
                timestamp '2026-03-01' + to_hours(range * 5) as ts, range * 7 % 11 as v from range({from}, {from + count})
            """;

        private async Task<string> CheckAsync(string view, string result)
        {
            Assert.Matches("^(none|append|partial|full),", result);
            // A refresh that finds nothing new leaves the versions of the one before.
            if (result.StartsWith("none", StringComparison.Ordinal)) return result;
            var tables = (await Bed.StateAsync(view)).Sources.ToDictionary(
                s => s.Table, s => new { dataset = s.Dataset, version = s.Version });
            Assert.Equal(await Bed.SqlAsync(views[view], new { tables }), await Bed.SqlAsync($"from {view}"));
            return result;
        }

        private async Task CreateAsync(string table)
        {
            await SqlAsync($"create table {table} {(isPartitioned && table == "u" ? "partitioned by (k)" : "")} as {Rows(0, RowsPerFile)}");
            for (var from = RowsPerFile; from < 6 * RowsPerFile; from += RowsPerFile)
                await SqlAsync($"insert into {table} by name {Rows(from, RowsPerFile)}");
        }

        private async Task ChangeAsync(Step step)
        {
            var (change, table, n, _) = step;
            switch (change)
            {
                case Change.Insert:
                    await SqlAsync($"insert into {table} by name {Rows(n % 3 == 0 ? n : _next += 3, 3)}");
                    break;
                case Change.InsertNulls:
                    await SqlAsync($"insert into {table} (id, k, v) values (null, null, 4), ({(n % 2 == 0 ? "null" : n)}, null, null)");
                    break;
                case Change.Merge:
                    await SqlAsync($"merge into {table} using (select distinct on (id) * from ({Rows(n, 4)})) s using (id) "
                        + $"when matched and s.id % 4 = 0 then delete when matched then update set v = {n % 11} "
                        + "when not matched then insert (id, k, ts, v) values (s.id, s.k, s.ts, s.v)");
                    break;
                case Change.Update:
                    await SqlAsync($"update {table} set v = v + 1 where id = {n / 2 * 2}");
                    break;
                case Change.MoveKey:
                    await SqlAsync($"update {table} set id = id + 6, k = 'k12', ts = ts + interval 1 day where id = {n / 2 * 2}");
                    break;
                case Change.Delete:
                    await SqlAsync($"delete from {table} where id between {n} and {n + 9}");
                    break;
                case Change.UploadAgain:
                    await data.UploadAsync("again.parquet", Rows(n, 2));
                    break;
                case Change.Compact:
                    await data.CompactAsync();
                    break;
                case Change.Restore:
                    await RestoreAsync(table);
                    break;
                case Change.Erase:
                    await Bed.Get<TableEraser>()
                        .EraseAsync(n % 3 == 0 ? "a" : table, new DataSubject([new("id", $"{n / 2 * 2}")]), default);
                    break;
                case Change.AddColumn:
                    var append = new { output = new { dataset = table, mode = "append" } };
                    await Bed.SqlAsync($"select *, 1 as extra from ({Rows(n, 1)})", append);
                    break;
                case Change.SwapColumns:
                    foreach (var rename in (string[])["v to w", "id to v", "w to id"])
                        await SqlAsync($"alter table {table} rename {rename}");
                    break;
                case Change.ReplacePartition when isPartitioned:
                    var replace = new { output = new { dataset = "u", mode = "replace-partitions", partitionBy = (string[])["k"] } };
                    await Bed.SqlAsync(Rows(n, 2), replace);
                    break;
                case Change.Truncate:
                    await SqlAsync($"truncate {table}");
                    await SqlAsync($"insert into {table} by name {Rows(n, 20)}");
                    break;
                case Change.Recreate:
                    await Bed.Get<TableCommitter>().DeleteAsync(table, default);
                    await CreateAsync(table);
                    await SqlAsync($"update {table} set v = {n} where id < 4");
                    break;
            }
        }

        private async Task RestoreAsync(string table)
        {
            var catalog = Bed.Get<DatasetCatalog>();
            var previous = new DatasetVersion(table, (await catalog.FindAsync(table, default)).Version - 1);
            try
            {
                await new TableRestore(data.Store, catalog, Bed.Get<TableCommitter>()).RestoreAsync(previous, default);
            }
            catch (DeltaException e)
            {
                Assert.Contains("no longer retained", e.Message, StringComparison.Ordinal); // After an erasure.
            }
        }

        private async Task SqlAsync(string statement) => Assert.Matches("^[0-9,]+$", await Bed.SqlAsync(statement));
    }
}
