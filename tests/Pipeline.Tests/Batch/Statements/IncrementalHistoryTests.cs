using CsCheck;
using Pipeline.Storage;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>Whatever happens to its source and its output, an incremental job gives the rows of a model, or is rejected.</summary>
/// <remarks>Every uploaded row has an id of its own, and the day <c>id / 3</c>.</remarks>
public sealed class IncrementalHistoryTests(ITestOutputHelper output)
{
    private const string Merge = "merge into seen using fresh using (id) when not matched then insert *";

    private static readonly object s_tables = new { fresh = new { dataset = "t", incremental = true } };

    private static readonly Gen<Step> s_step = Gen.Frequency((5, Gen.Const(Step.Upload)), (6, Gen.Const(Step.Run)), (9, Gen.Enum<Step>()));

    private int _completed;
    private int _rejected;

    public enum Job
    {
        Append,
        Upsert,
        Mirror,
        DailyTotals,
    }

    private enum Step
    {
        Run,
        Upload,
        UploadAgain,
        ReplaceByUpload,
        RewriteSource,
        RecreateSource,
        RestoreSource,
        Compact,
        EmptyOutput,
        RewriteOutput,
        RefillOutput,
        RestoreOutput,
    }

    [Theory]
    [Trait("Tier", "Full")]
    [LongData(Job.Append, 16)]
    [LongData(Job.Upsert, 6)]
    [InlineData(Job.Mirror, 6)]
    [LongData(Job.DailyTotals, 8)]
    public async Task Run_InARandomHistory_EqualsTheModelOrIsRejected(Job job, int histories)
    {
        await s_step.Array[6, 10].SampleAsync(histories, output, async steps =>
        {
            output.WriteLine(string.Join(' ', steps));
            using var history = new History(job);
            await history.StartAsync();
            foreach (var step in (Step[])[Step.Upload, Step.Run, .. steps, Step.Run])
            {
                if (step != Step.Run) await history.ChangeAsync(step);
                else if (await history.RunAsync()) _completed++;
                else _rejected++;
            }
        }, missing: () => SawBoth() ? [] : [$"mostly completed runs beside rejected ones ({_completed} and {_rejected})"]);

        output.WriteLine($"{_completed} runs completed, {_rejected} were rejected");

        // To reject everything would pass, too. An upsert is hardly ever rejected, as it can read any row twice.
        bool SawBoth() => _completed > _rejected && (_rejected > 0 || job == Job.Upsert);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(Job.Mirror, "Upload Upload Compact RewriteSource", true)]
    [InlineData(Job.Append, "EmptyOutput RefillOutput", false)]
    public async Task Run_AfterRowsWereWrittenAgain_AddsNoneTwice(Job job, string steps, bool completes)
    {
        using var history = new History(job);
        await history.StartAsync();
        await history.ChangeAsync(Step.Upload);
        await history.RunAsync();

        foreach (var step in steps.Split(' ')) await history.ChangeAsync(Enum.Parse<Step>(step));

        Assert.Equal(completes, await history.RunAsync());
    }

    private sealed class History(Job job) : IDisposable
    {
        private readonly GrowingDataset _t = new();
        private int _ids;
        private int _rewrites;
        private bool _isOnlyAppended = true;

        private BatchBed Bed => _t.Bed;

        private string Partitions => job == Job.DailyTotals ? "partitioned by (day)" : "";

        public Task StartAsync() => Bed.SqlAsync($"create or replace table seen (id bigint, day bigint) {Partitions}");

        public async Task ChangeAsync(Step step)
        {
            _isOnlyAppended &= step is Step.Upload or Step.Compact or Step.EmptyOutput or Step.RewriteOutput or Step.RestoreOutput;
            switch (step)
            {
                case Step.Upload:
                    await UploadAsync($"{_ids}.csv", [_ids++, _ids++]);
                    break;
                case Step.UploadAgain:
                    // A name from before a rewrite would be rejected.
                    await UploadAsync($"again{_rewrites}.csv", [_ids++, _ids++]);
                    break;
                case Step.ReplaceByUpload:
                    await UploadAsync($"{_ids}.csv", [_ids++, _ids++], replace: true);
                    break;
                case Step.RewriteSource:
                    _rewrites++;
                    await Bed.SqlAsync("create or replace table t as from t");
                    break;
                case Step.RecreateSource:
                    var ids = await IdsAsync("t");
                    await Bed.Get<TableCommitter>().DeleteAsync("t", default);
                    await UploadAsync($"{_ids}.csv", [.. ids, _ids++]);
                    break;
                case Step.RestoreSource:
                    await RestoreAsync("t");
                    break;
                case Step.Compact:
                    await _t.CompactAsync();
                    break;
                case Step.EmptyOutput:
                    await StartAsync();
                    break;
                case Step.RewriteOutput:
                    await Bed.SqlAsync($"create or replace table seen {Partitions} as from seen");
                    break;
                case Step.RefillOutput:
                    await Bed.SqlAsync($"create or replace table seen {Partitions} as select id, day from t order by id limit 1");
                    break;
                case Step.RestoreOutput:
                    await RestoreAsync("seen");
                    break;
            }
        }

        /// <summary>Runs the job and checks its output. Returns false if it was rejected.</summary>
        public async Task<bool> RunAsync()
        {
            var before = await Bed.SqlAsync("select id, day from seen");
            var error = await TryRunAsync();
            if (error is not null)
            {
                Assert.True(!_isOnlyAppended || job is Job.Mirror or Job.DailyTotals, $"Rejected after appends alone: {error}");
                Assert.Contains("\"incremental\"", error, StringComparison.Ordinal);
                Assert.Equal(before, await Bed.SqlAsync("select id, day from seen"));
                return false;
            }

            var (source, seen) = (await IdsAsync("t"), await IdsAsync("seen"));
            switch (job)
            {
                case Job.Mirror:
                    Assert.Equal(source, seen);
                    break;
                case Job.DailyTotals:
                    // A day that the source has lost, wholly or in part, keeps its rows until the day gets new ones.
                    var totals = (await Bed.SqlAsync("select day, id from seen")).Split(' ').Select(row => row.Split(','))
                        .ToDictionary(row => int.Parse(row[0], provider: null), row => int.Parse(row[1], provider: null));
                    Assert.All(source.GroupBy(id => id / 3), day => Assert.Equal(Mask(day), totals[day.Key] & Mask(day)));
                    break;
                default:
                    Assert.Distinct(seen);
                    Assert.Empty(source.Except(seen));
                    break;
            }

            return true;
        }

        public void Dispose() => _t.Dispose();

        // A day's total is the sum of these bits, so it shows which rows it counts.
        private static int Mask(IEnumerable<int> ids) => ids.Sum(id => 1 << (id % 3));

        private async Task<string?> TryRunAsync()
        {
            (string Sql, object Fields) run = job switch
            {
                Job.Append => ("select id, day from fresh", new { tables = s_tables, output = new { dataset = "seen", mode = "append" } }),
                Job.Upsert => (Merge, new { tables = s_tables }),
                Job.Mirror => ($"{Merge} when not matched by source then delete", new { tables = s_tables }),
                _ => ("select sum(1 << (id % 3))::bigint as id, day from fresh group by day", new
                {
                    tables = s_tables,
                    output = new { dataset = "seen", mode = "replace-partitions", partitionBy = (string[])["day"] },
                }),
            };
            try
            {
                await Bed.CheckAsync(await StatementRuns.SpecAsync(run.Sql, run.Fields));
            }
            catch (SpecException e)
            {
                return e.Message;
            }

            var result = await Bed.SqlAsync(run.Sql, run.Fields);
            return result.Any(char.IsLetter) ? result : null;
        }

        private Task UploadAsync(string name, int[] ids, bool replace = false) =>
            _t.UploadAsync(name, $"id,day\n{string.Concat(ids.Select(id => $"{id},{id / 3}\n"))}", replace);

        private async Task<List<int>> IdsAsync(string table) =>
        [
            .. (await Bed.SqlAsync($"select id from {table}")).Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(id => int.Parse(id, provider: null)).Order(),
        ];

        private async Task RestoreAsync(string table)
        {
            var catalog = Bed.Get<DatasetCatalog>();
            var previous = Math.Max(0, (await catalog.FindAsync(table, default)).Version!.Value - 1);
            await new TableRestore(_t.Store, catalog, Bed.Get<TableCommitter>()).RestoreAsync(new(table, previous), default);
        }
    }
}
