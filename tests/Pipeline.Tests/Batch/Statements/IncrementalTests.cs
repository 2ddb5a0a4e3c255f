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
    public async Task Run_AfterFilesWereReplacedOrRowsDeleted_ReadsOnlyWhatIsNew()
    {
        await UploadAsync("a", 1);
        await UploadAsync("b", 2, 3);
        await RunAsync();
        await UploadAsync("c", 99);
        await _t.CompactAsync();
        await UploadAsync("a", 4);
        await UploadAsync("c", 5, 6);
        await Bed.SqlAsync("delete from t where id in (2, 5)");

        Assert.Equal("4,a.csv 6,c.csv", await RunAsync());
        await Bed.Get<TableEraser>().EraseAsync("t", new DataSubject([new("id", "3")]), default);
        await UploadAsync("d", 7);
        Assert.Equal("7,d.csv", await RunAsync());
    }

    [Theory]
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

    private Task UploadAsync(string name, params int[] ids) => _t.UploadAsync($"{name}.csv", $"id\n{string.Join('\n', ids)}\n");

    private Task<string> RunAsync() => Bed.SqlAsync("select id, input_file_name() as file from fresh", s_append);

    private Task<string> SeenAsync() => Bed.SqlAsync("select id from seen");

    private async Task<long?> VersionAsync() => (await Bed.Get<DatasetCatalog>().FindAsync("seen", default)).Version;
}
