using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Statements;

public sealed class IncrementalTests : IDisposable
{
    private static readonly object s_tables = new { fresh = new { dataset = "t", incremental = true } };
    private static readonly object s_append = new { tables = s_tables, output = new { dataset = "seen", mode = "append" } };

    private readonly GrowingDataset _t = new();

    private BatchBed Bed => _t.Bed;

    public void Dispose() => _t.Dispose();

    [Fact]
    public async Task Run_AfterUploadsAndCompactions_ReadsEachRowOnce()
    {
        await UploadAsync("a", 1, 2);
        Assert.Equal("1,a.csv 2,a.csv", await RunAsync());
        Assert.Equal("", await RunAsync());
        Assert.Equal(0, await VersionAsync());

        await UploadAsync("b", 3);
        await _t.CompactAsync();
        await UploadAsync("c", 4);
        Assert.Equal("3,b.csv 4,c.csv", await RunAsync());
        await _t.CompactAsync();
        Assert.Equal("", await RunAsync());
        Assert.Equal("1 2 3 4", await SeenAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_AfterFilesWereReplacedOrRowsDeleted_ReadsOnlyWhatIsNew()
    {
        await UploadAsync("a", 1);
        await UploadAsync("b", 2, 3);
        await RunAsync();
        await UploadAsync("c", 99);
        await _t.CompactAsync();
        await UploadAsync("a", 1);
        await UploadAsync("c", 5, 6);
        await Bed.SqlAsync("delete from t where id in (2, 5)");

        Assert.Equal("6,c.csv", await RunAsync());
        await Bed.Get<TableEraser>().EraseAsync("t", new DataSubject([new("id", "3")]), default);
        await UploadAsync("d", 7);
        Assert.Equal("7,d.csv", await RunAsync());
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select id from fresh")]
    [InlineData("merge into seen using fresh on false when not matched then insert *")]
    public async Task Run_ThatCrashesAtAnyWrite_NeitherRepeatsNorSkipsRows(string sql)
    {
        await Bed.SqlAsync("create table seen (id bigint)");
        for (var step = 1; step <= 8; step++)
        {
            await UploadAsync($"day{step}", step);
            await Bed.EndDespiteCrashAsync(await Bed.BeginAsync(sql, sql[0] == 's' ? s_append : new { tables = s_tables }), _t.Store, step);
        }

        Assert.Equal("1 2 3 4 5 6 7 8", await SeenAsync());
    }

    [Fact]
    public async Task Run_CancelledAfterItsCommit_KeepsItsRows()
    {
        await UploadAsync("a", 1);
        var run = await Bed.BeginAsync("from fresh", s_append);
        await Bed.EndAsync(run);

        await Bed.CleanUpAsync(run.JobId);

        Assert.Equal("1", await SeenAsync());
    }

    [Fact]
    public async Task Runs_AtTheSameTime_CommitOnce()
    {
        await UploadAsync("a", 1);
        var (first, second) = (await Bed.BeginAsync("from fresh", s_append), await Bed.BeginAsync("from fresh", s_append));

        await Bed.EndAsync(second);

        Assert.StartsWith("Write conflict", await Bed.EndAsync(first), StringComparison.Ordinal);
        Assert.Equal("1", await SeenAsync());
    }

    [Fact]
    public async Task Run_AfterItsOutputWasRestored_ReadsThoseRowsAgain()
    {
        await UploadAsync("a", 1);
        await RunAsync();
        await UploadAsync("b", 2);
        await RunAsync();

        await new TableRestore(_t.Store, Bed.Get<DatasetCatalog>(), Bed.Get<TableCommitter>()).RestoreAsync(new("seen", 0), default);

        Assert.Equal("2,b.csv", await RunAsync());
        Assert.Equal("1 2", await SeenAsync());
    }

    [Fact]
    public async Task Run_ThatCouldGiveWrongRows_IsRefused()
    {
        await UploadAsync("a", 1);
        await RunAsync();
        var output = new { dataset = "seen", mode = "append" };

        Assert.Contains("set \"incremental\": \"job\"",
            await Bed.RefusedAsync("from fresh", new { name = "renamed", tables = s_tables, output }));
        Assert.Contains("/tables/fresh: An incremental table stores", await Bed.RefusedAsync("from fresh", new { tables = s_tables }));
        await Bed.SqlAsync("update t set id = 2");
        Assert.Contains("version 1 (UPDATE) changed existing rows", await Bed.RefusedAsync("from fresh", s_append));
        Assert.Equal("2",
            await Bed.SqlAsync("from fresh", new { tables = new { fresh = new { dataset = "t", incremental = "again" } }, output }));
    }

    [Fact]
    public async Task Run_OfAnotherWorkflowWithTheSameStepName_IsRefused_AndAPositionWithoutClaimsGoesOn()
    {
        await UploadAsync("a", 1);
        await Bed.SqlAsync("create table seen as select 1::bigint as id");
        var stored = new DeltaTransaction { AppId = $"{ReadPosition.PrefixOf(await _t.TableAsync())}job", Version = 0 };
        await Bed.Get<TableCommitter>().CommitAsync("seen", _ => new TableChange("WRITE") { Transactions = [stored] }, default);
        await UploadAsync("b", 2);

        Assert.Equal("2", await Bed.SqlAsync("from fresh", In("north")));

        Assert.Contains("outside this workflow", await Bed.RefusedAsync("from fresh", In("south")));
        Assert.Contains("outside this job", await Bed.RefusedAsync("from fresh", s_append));

        static object In(string workflow) => new
        {
            tables = new { fresh = new { dataset = "t", incremental = true, workflow } },
            output = new { dataset = "seen", mode = "append" },
        };
    }

    [Fact]
    public async Task Run_WithNothingNew_LeavesAReplacedOutput()
    {
        var replace = new { tables = s_tables, output = new { dataset = "seen", mode = "replace" } };
        await UploadAsync("a", 1);
        await UploadAsync("b", 2);
        await Bed.SqlAsync("select sum(id)::bigint as id from fresh", replace);

        await Bed.SqlAsync("select sum(id)::bigint as id from fresh", replace);
        await _t.CompactAsync();
        await Bed.SqlAsync("select sum(id)::bigint as id from fresh", replace);

        Assert.Equal("3", await SeenAsync());
    }

    [Fact]
    public async Task ReplacePartitions_OfASourceWithThosePartitions_ReplacesOnlyWholeOnes()
    {
        await LoadAsync("(1, 10), (2, 20)", "append");
        await TotalAsync();
        await LoadAsync("(1, 11), (1, 12)", "replace-partitions");
        await TotalAsync();
        await LoadAsync("(2, 5)", "append");

        Assert.Contains("has rows of earlier runs", await TotalAsync());
        Assert.Equal("1,23 2,20", await Bed.SqlAsync("select day, total from seen"));

        Task LoadAsync(string rows, string mode) => Bed.SqlAsync($"from (values {rows}) v(day, n)", new { output = Output("t", mode) });

        Task<string> TotalAsync() => Bed.SqlAsync(
            "select day, sum(n)::int as total from fresh group by day",
            new { tables = s_tables, output = Output("seen", "replace-partitions") });

        static object Output(string dataset, string mode) => new { dataset, mode, partitionBy = (string[])["day"] };
    }

    [Fact]
    public async Task ReplacePartitions_Planned_WarnsOfLateRows()
    {
        await UploadAsync("a", 1);
        var spec = JobSpec.Parse("""
            { "kind": "batch", "name": "n", "tables": { "fresh": { "dataset": "t", "incremental": true } },
              "query": "select id, 1 as n from fresh",
              "output": { "dataset": "seen", "mode": "replace-partitions", "partitionBy": ["id"] } }
            """u8.ToArray(), null);

        var plan = await Bed.Get<BatchPlanner>().PlanAsync(BatchSpec.Read(spec), "job", default);

        Assert.Contains(plan.Notes, note => note.StartsWith("Warning: a run is rejected", StringComparison.Ordinal));
    }

    private Task UploadAsync(string name, params int[] ids) => _t.UploadAsync($"{name}.csv", $"id\n{string.Join('\n', ids)}\n");

    private Task<string> RunAsync() => Bed.SqlAsync("select id, input_file_name() as file from fresh", s_append);

    private Task<string> SeenAsync() => Bed.SqlAsync("select id from seen");

    private async Task<long?> VersionAsync() => (await Bed.Get<DatasetCatalog>().FindAsync("seen", default)).Version;
}
