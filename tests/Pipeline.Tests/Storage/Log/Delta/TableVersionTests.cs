using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Versions of a dataset: which there are, what they hold, and how long.</summary>
public sealed class TableVersionTests : IDisposable
{
    private static readonly DateTimeOffset s_start = new(2026, 12, 1, 8, 0, 0, TimeSpan.Zero);

    private readonly FakeTimeProvider _time = new(s_start);
    private readonly DatasetBed _bed;
    private readonly DuckDb _duck = new();

    public TableVersionTests() => _bed = new DatasetBed(_time);

    public void Dispose()
    {
        _duck.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Find_AVersionOrATime_IsTheDatasetAsItWas()
    {
        for (var i = 0; i < 5; i++)
        {
            await ReplaceAsync(i);
            _time.Advance(TimeSpan.FromHours(1));
        }

        Assert.Equal("4", await ValueAsync(new DatasetVersion("d")));
        Assert.Equal("1", await ValueAsync(new DatasetVersion("d", Number: 1)));
        Assert.Equal("2", await ValueAsync(new DatasetVersion("d", AsOf: s_start.AddHours(2.5))));
        Assert.Equal("4", await ValueAsync(new DatasetVersion("d", AsOf: s_start.AddDays(2))));
        Assert.Contains("version 9 does not exist yet. Available versions are 0 to 4",
            (await FaultAsync(new DatasetVersion("d", Number: 9))).Message, StringComparison.Ordinal);
        Assert.Contains("no version as of 2026-11-30",
            (await FaultAsync(new DatasetVersion("d", AsOf: s_start.AddDays(-1)))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_OfChanges_IsNewestFirst()
    {
        for (var i = 0; i < 3; i++) await ReplaceAsync(i);

        Assert.Equal([(2, 1, 1, 1), (1, 1, 1, 1)], (await _bed.Catalog.HistoryAsync("d", 2, default)).Select(v => (v.Version, v.FilesAdded, v.FilesRemoved, v.RowsAdded)));
    }

    // Whatever the log is cut to, a reader who comes later sees the same rows and the same versions within the retention.
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Commit_ManyTimes_KeepsTheLogShortAndItsVersionsWhole()
    {
        for (var i = 0; i < 450; i++)
        {
            await ReplaceAsync(i);
            _time.Advance(TimeSpan.FromHours(1));
        }

        var log = Directory.GetFiles(_bed.Folder["datasets", "d", "_delta_log"]).Select(f => Path.GetFileName(f)!).Order(StringComparer.Ordinal).ToList();
        Assert.InRange(log.Count(f => f.EndsWith(".json", StringComparison.Ordinal)), 7 * 24, 350);
        Assert.InRange(log.Count(f => f.EndsWith(".parquet", StringComparison.Ordinal)), 1, 3);
        Assert.Equal("449", await ValueAsync(new DatasetVersion("d")));
        Assert.Equal("300", await ValueAsync(new DatasetVersion("d", Number: 300)));
        Assert.Equal("420", await ValueAsync(new DatasetVersion("d", AsOf: s_start.AddHours(420.5))));
        Assert.Contains("version 3 is no longer retained",
            (await FaultAsync(new DatasetVersion("d", Number: 3))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Find_ACheckpointGoesAsItIsRead_TakesWhatIsLeft()
    {
        for (var i = 0; i < 101; i++) await ReplaceAsync(i);
        var gone = new List<string>();
        _bed.Store.Before = async call =>
        {
            if (call is not { Method: "GET" } || !call.Path.EndsWith(".checkpoint.parquet", StringComparison.Ordinal)) return;
            gone.Add(call.Path);
            await _bed.Store.Inner.DeleteAsync(call.Container, call.Path, default);
        };

        Assert.Equal("100", await ValueAsync(new DatasetVersion("d")));
        Assert.Single(gone);
    }

    // What Pipeline writes is read by DuckDB alone as it reads any Parquet, and by the plain rules of the protocol.
    [Fact]
    public async Task Checkpoint_OfATable_HasOneRowAnAction()
    {
        for (var i = 0; i < 101; i++) await ReplaceAsync(i);

        var checkpoint = Directory.GetFiles(_bed.Folder["datasets", "d", "_delta_log"], "*.checkpoint.parquet").Single();

        Assert.Equal([[1L, 1L, 1L, 100L]], _duck.Rows($"SELECT count(protocol), count(metaData), count(add), count(remove) FROM '{checkpoint}'"));
        Assert.Equal([["d/100~0123456789ab.parquet"]], _duck.Rows($"SELECT 'd/' || add.path FROM '{checkpoint}' WHERE add IS NOT NULL"));
        Assert.Equal("""{"version":100,"size":103}""", await File.ReadAllTextAsync(_bed.Folder["datasets", "d", "_delta_log", "_last_checkpoint"]));
    }

    private async Task ReplaceAsync(int value)
    {
        var local = _bed.Folder[$"{value}.parquet"];
        _duck.Write($"SELECT {value} AS x", local);
        await using var content = File.OpenRead(local);
        var file = await _bed.Store.WriteAsync("datasets", $"d/{value}~0123456789ab.parquet", content, WriteCondition.None, default);
        var add = DeltaFiles.Describe("d", file, await _bed.Footers.ReadAsync(file, default), []);
        await _bed.Tables.CommitAsync("d", table => new TableChange("WRITE") { Added = [add], Removed = [.. table?.Files.Values ?? []], Columns = [new("x", "INTEGER")], IsWhole = true }, default, replacesAll: true);
    }

    private async Task<string> ValueAsync(DatasetVersion version)
    {
        // As somebody who has nothing in memory.
        using var footers = new FooterReader(_bed.Store);
        var catalog = new DatasetCatalog(_bed.Store, new DatasetListing(_bed.Store), footers);
        var found = await catalog.FindAsync(version, default);
        using var fetcher = new DatasetFetcher(_bed.Store, footers);
        var opened = new Dataset("d", found.Columns, found.PartitionColumns, await catalog.LoadAsync(found.Files, default));
        return string.Join(',', (await fetcher.RowsAsync(opened, "CAST(x AS VARCHAR)")).Select(r => r[0]));
    }

    private Task<StorageException> FaultAsync(DatasetVersion version) => Assert.ThrowsAnyAsync<StorageException>(() => _bed.Catalog.FindAsync(version, default));
}
