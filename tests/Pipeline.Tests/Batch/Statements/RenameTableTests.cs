using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>A renamed table has the versions that it had. The table <c>t</c> has three.</summary>
public sealed class RenameTableTests : IDisposable
{
    private const string Rename = "alter table t rename to u";

    private readonly GrowingDataset _t = new();

    private BatchBed Bed => _t.Bed;

    public void Dispose() => _t.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task EarlierVersions_CanBeReadAndRestored()
    {
        await CreateAsync(Bed);

        Assert.Equal("0,0,0,3", await Bed.SqlAsync(Rename));

        await AssertHistoryAsync(Bed);
        var restore = new TableRestore(_t.Store, Bed.Get<DatasetCatalog>(), Bed.Get<TableCommitter>());
        await restore.RestoreAsync(new DatasetVersion("u", 1), default);
        Assert.Equal("1 2", await Bed.SqlAsync("select id from u"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Files_OfALocalTable_AreLinked()
    {
        using var bed = new BatchBed();
        await CreateAsync(bed);
        var times = TimesOf("t");

        await bed.SqlAsync(Rename);

        await AssertHistoryAsync(bed);
        if (!OperatingSystem.IsWindows()) Assert.Equal(times, TimesOf("u"));

        List<DateTime> TimesOf(string table) =>
            [.. Directory.EnumerateFiles(bed.Folder["datasets", table], "*.parquet").Select(File.GetLastWriteTimeUtc).Order()];
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task NewName_HasAllRowsOrNone_WhileItIsWritten()
    {
        await CreateAsync(Bed);
        using var other = new DeltaLog(_t.Store.Inner, TimeProvider.System);
        var seen = new HashSet<long?>();
        _t.Store.After = async _ =>
        {
            var version = (await other.FindAsync("u", default))?.Version;
            lock (seen) seen.Add(version);
        };

        await Bed.SqlAsync(Rename);

        Assert.Equal([null, 3], seen.Order());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Rename_CrashedAtAnyWrite_EndsWithTheHistory()
    {
        for (var step = 4; step <= 11; step += TestTier.Count(2, 1))
        {
            using var t = new GrowingDataset();
            await CreateAsync(t.Bed);

            Assert.Equal("0,0,0,3", await t.Bed.EndDespiteCrashAsync(await t.Bed.BeginAsync(Rename), t.Store, step));

            await AssertHistoryAsync(t.Bed);
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Erasure_BeforeOrAfterARename_ReachesTheHistory()
    {
        await CreateAsync(Bed);
        await EraseAsync("t", "ida@example.org");
        await Bed.SqlAsync("insert into t values (3, 'eve@example.org')");
        await Bed.SqlAsync("delete from t where id = 3");

        await Bed.SqlAsync(Rename);

        Assert.Equal("2 3", await Bed.SqlAsync("select id from u at (version => 3)"));
        var erased = await Bed.RefusedAsync("from u", new { tables = new { u = new { dataset = "u", version = 1 } } });
        Assert.Contains("no longer retained", erased, StringComparison.Ordinal);
        await EraseAsync("u", "eve@example.org");
        Assert.Equal("2", await Bed.SqlAsync("select id from u"));

        async Task EraseAsync(string table, string email)
        {
            await Bed.Get<TableEraser>().EraseAsync(table, new DataSubject([new("email", email)]), default);
            Assert.Empty(StoreSearch.Find(Bed.Folder["datasets"], email));
        }
    }

    private static async Task CreateAsync(BatchBed bed)
    {
        await bed.SqlAsync("create table t as select 1 as id, 'ida@example.org' as email");
        await bed.SqlAsync("insert into t values (2, 'bob@example.org')");
        await bed.SqlAsync("delete from t where id = 1");
    }

    private static async Task AssertHistoryAsync(BatchBed bed)
    {
        foreach (var (version, ids) in new[] { "1", "1 2", "2", "2" }.Index())
            Assert.Equal(ids, await bed.SqlAsync($"select id from u at (version => {version})"));
        Assert.False(await bed.Get<DatasetCatalog>().ExistsAsync("t", default));
    }
}
