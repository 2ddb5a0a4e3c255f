using CsCheck;
using Pipeline.Storage;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>
/// Sorting changes no row, and no row's origin: in a random history, a clustered table and a view of it equal a model in DuckDB.
/// </summary>
[Trait("Tier", "Full")]
public sealed class ClusteringHistoryTests(ITestOutputHelper output)
{
    private const string Totals = "select id % 5 as g, count(*) as n, max(id) as top from t group by 1";

    private static readonly string[] s_keys = ["(id)", "(name, id)", "(x)", "(\"at\", name)", "(flag)", "(long)", "none"];

    private enum Step
    {
        Upload,
        UploadAgain,
        DeleteFile,
        Insert,
        Update,
        Delete,
        Erase,
        ClusterBy,
        Optimize,
        OptimizeFull,
        Compact,
    }

    [Fact]
    public async Task Table_InARandomHistory_EqualsTheModel()
    {
        var steps = Gen.Select(Gen.Frequency((1, Gen.Const(Step.Optimize)), (3, Gen.Enum<Step>())), Gen.Int[0, 999]).Array[7];
        await Gen.Select(Gen.Bool, Gen.Bool, Gen.Int[0, s_keys.Length - 2], steps).SampleAsync(8, output, async history =>
        {
            var (isRemote, isPartitioned, key, rest) = history;
            using var run = new History(isRemote, isPartitioned);
            (Step, int)[] first = [(Step.Upload, 1), (Step.Upload, 2), (Step.ClusterBy, key), (Step.Optimize, 0)];
            foreach (var (index, (step, draw)) in first.Concat(rest).Index())
            {
                output.WriteLine($"{index}: {step} {draw}, remote {isRemote}, partitioned {isPartitioned}");
                await run.ChangeAsync(step, draw);
                if (index == 0) await run.Bed.SqlAsync($"create materialized view totals as {Totals}");
                await run.CheckAsync();
            }

            await run.Bed.SqlAsync("refresh materialized view totals");
            Assert.Equal(run.Expected(Totals), await run.Bed.SqlAsync("from totals"));
        });
    }

    private sealed class History(bool isRemote, bool isPartitioned) : IDisposable
    {
        private readonly GrowingDataset _t = new(isRemote) { TargetBytes = 128 << 10 };
        private readonly List<string> _names = [];
        private int _batches;

        public BatchBed Bed => _t.Bed;

        public async Task ChangeAsync(Step step, int draw)
        {
            var name = _names.Count == 0 ? "" : _names[draw % _names.Count];
            switch (step)
            {
                case Step.Upload:
                    _names.Add($"{(isPartitioned ? $"p={draw % 2}/" : "")}{_batches}.parquet");
                    await UploadAsync(_names[^1], draw);
                    break;
                case Step.UploadAgain:
                    await UploadAsync(name, draw);
                    break;
                case Step.DeleteFile when Expected($"select count(*) > 0 from t where file = '{name}'") == "true":
                    await _t.DeleteFileAsync(name);
                    Bed.Duck.Run($"delete from t where file = '{name}'");
                    break;
                case Step.Insert:
                    await BothAsync($"insert into t by name select *{(isPartitioned ? ", '1' as p" : "")} from ({Batch("job", draw)})",
                        model: $"insert into t {Batch("job", draw)}");
                    _batches++;
                    break;
                case Step.Update:
                    await BothAsync($"update t set x = -x, name = name || '!' where id % 97 = {draw % 97}");
                    break;
                case Step.Delete:
                    await BothAsync($"delete from t where id % 7 = {draw % 7} and id < {draw * 200}");
                    break;
                case Step.Erase:
                    await Bed.Get<TableEraser>().EraseAsync("t", new DataSubject([new SubjectKey("name", $"n{draw % 50}")]), default);
                    Bed.Duck.Run($"delete from t where name = 'n{draw % 50}'");
                    break;
                case Step.ClusterBy:
                    await SucceedsAsync($"alter table t cluster by {s_keys[draw % s_keys.Length]}");
                    break;
                case Step.Optimize or Step.OptimizeFull:
                    await SucceedsAsync(step == Step.Optimize ? "optimize t" : "optimize t full");
                    break;
                case Step.Compact:
                    await _t.CompactAsync();
                    break;
            }
        }

        // The column 'file' says where a row was uploaded.
        public async Task CheckAsync()
        {
            const string Sums = "count(*), sum(hash(id, name, x, \"at\", flag, long) % 1000003)::bigint";
            Assert.Equal(
                Expected($"select file, file, {Sums} from t group by all"),
                await Bed.SqlAsync($"select file, if(file = 'job', file, input_file_name()), {Sums} from t group by all"));
            Assert.Empty(await _t.LeftoversAsync());
            await _t.AssertConformsAsync();
        }

        public string Expected(string sql) => string.Join(' ', Bed.Duck.Rows($"select columns(*)::varchar from ({sql})")
            .Select(row => string.Join(',', row)).Order(StringComparer.Ordinal));

        public void Dispose() => _t.Dispose();

        // Keys with nulls, duplicates, NaN, and a common prefix that is longer than statistics are.
        private string Batch(string file, int draw) => $"""
            select i * 20 + {_batches} as id, nullif('n' || hash(i, {draw}) % 50, 'n7') as name,
              if(i % 11 = 0, 'nan'::double, (hash(i + {draw}) % 2001)::double / 8 - 125) as x,
              timestamp '2026-01-01' + to_seconds((hash(i) % 100000)::bigint) as "at", i % 9 = 0 as flag,
              repeat('k', 120) || i % 3 as long, '{file}' as file
            from range({(draw % 3 == 0 ? 5 : 9_000)}) r(i) order by hash(i)
            """;

        private async Task UploadAsync(string name, int draw)
        {
            var rows = Batch(name, draw);
            Bed.Duck.Run($"create table if not exists t as from ({rows}) limit 0");
            Bed.Duck.Run($"delete from t where file = '{name}'; insert into t {rows}");
            await _t.UploadAsync(name, rows);
            _batches++;
        }

        private Task BothAsync(string sql, string? model = null)
        {
            Bed.Duck.Run(model ?? sql);
            return SucceedsAsync(sql);
        }

        private async Task SucceedsAsync(string sql) => Assert.Matches(@"^[\d,]+$", await Bed.SqlAsync(sql));
    }
}
