using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Compaction against readers that open the dataset at every step, and against a host that dies at every step.</summary>
public sealed class DatasetCompactorTests : IDisposable
{
    private const string Id = "0123456789ab";
    private const string Dataset = "bars";

    private static readonly CancellationToken s_ct = CancellationToken.None;
    private static readonly CompactionOptions s_options = new() { MinFiles = 2 };

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly DatasetBed _bed;
    private readonly DuckDb _duck = new();

    public DatasetCompactorTests() => _bed = new DatasetBed(_time);

    public void Dispose()
    {
        _duck.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Compact_SmallFilesOfTwoFolders_BecomesOneInEach()
    {
        var rows = await AddAsync(folders: 2, files: 5);

        await CompactAsync();

        Assert.Equal(["bars/day=0/compacted~0123456789ab-0.parquet", "bars/day=1/compacted~0123456789ab-1.parquet"], await PathsAsync());
        Assert.Equal(rows, await RowsAsync());
    }

    [Fact]
    public async Task Compact_NoSuchDataset_WritesNothing()
    {
        _bed.Store.After = change => throw new InvalidOperationException($"Something was written: {change}.");

        Assert.Equal(0, await _bed.Compactor.PlanAsync(Dataset, Id, s_options, s_ct));
    }

    [Fact]
    public async Task Compact_ReadAtEveryChangeOfTheStore_HasEveryRowOnce()
    {
        var rows = await AddAsync(folders: 2, files: 4);
        var seen = 0;
        _bed.Store.After = async _ =>
        {
            seen++;
            Assert.Equal(rows, await RowsAsync());
        };

        await CompactAsync();

        Assert.True(seen >= 6, $"Only {seen} changes were seen.");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Compact_KilledAtEveryStep_TheNextOneEnds()
    {
        for (var step = 1; ; step++)
        {
            var rows = await AddAsync(folders: 2, files: 3);
            _bed.Store.KillAt(step);
            var killed = await KilledAsync(CompactAsync);
            Assert.Equal(rows, await RowsAsync());
            _bed.Store.KillAt(0);

            await CompactAsync("aaaaaaaaaaaa");

            Assert.Equal(rows, await RowsAsync());
            Assert.Equal(2, (await PathsAsync()).Count);
            await ClearAsync();
            if (!killed)
            {
                Assert.True(step > 6, $"There were only {step} steps.");
                return;
            }
        }
    }

    [Fact]
    public async Task Compact_FilesOfEarlierTypes_HaveTheTypesOfTheTable()
    {
        await AddFileAsync(0, 1, "SELECT 1::INTEGER AS k, 'a' AS name");
        await AddFileAsync(0, 2, "SELECT 5000000000 AS k, 'b' AS name, 1.5 AS price");

        await CompactAsync();

        Assert.Equal(["k BIGINT", "name VARCHAR", "price DECIMAL(2,1)"], _duck.Rows($"SELECT column_name || ' ' || column_type FROM (DESCRIBE FROM read_parquet('{_bed.Folder["datasets", (await PathsAsync()).Single()]}', hive_partitioning = false))").Select(r => (string)r[0]!));
        Assert.Equal(["1|a", "5000000000|b"], await RowsAsync());
    }

    [Fact]
    public async Task Switch_AFileThatHasLeftTheDataset_GivesUp()
    {
        await AddAsync(folders: 1, files: 3);
        await _bed.Compactor.PlanAsync(Dataset, Id, s_options, s_ct);
        await _bed.Compactor.WriteAsync(Dataset, Id, 0, s_ct);
        await _bed.Tables.CommitAsync(Dataset, table => new TableChange("DELETE") { Removed = [table!.Files.Values.First()] }, s_ct);
        var rows = await RowsAsync();

        Assert.False(await _bed.Compactor.SwitchAsync(Dataset, Id, s_ct));
        await _bed.Compactor.AbandonAsync(Dataset, Id, s_ct);

        Assert.Equal(rows, await RowsAsync());
        Assert.Equal(3, Directory.GetFiles(_bed.Folder["datasets", Dataset], "*.parquet", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task Plan_LargeFiles_StayAsTheyAre()
    {
        await AddAsync(folders: 1, files: 3);

        Assert.Equal(0, await _bed.Compactor.PlanAsync(Dataset, Id, s_options with { TargetBytes = 100 }, s_ct));
    }

    [Fact]
    public async Task Finish_AfterTheRetention_RemovesWhatWasReplaced()
    {
        var rows = await AddAsync(folders: 1, files: 3);
        await CompactAsync();
        Assert.Equal(4, Directory.GetFiles(_bed.Folder["datasets", Dataset], "*.parquet", SearchOption.AllDirectories).Length);

        _time.Advance(TableRetention.Usual.Time + TimeSpan.FromMinutes(1));
        await CompactAsync("bbbbbbbbbbbb");

        Assert.Single(Directory.GetFiles(_bed.Folder["datasets", Dataset, "day=0"], "*.parquet"));
        Assert.Equal(rows, await RowsAsync());
    }

    private Task CompactAsync() => CompactAsync(Id);

    // What the orchestration does.
    private async Task CompactAsync(string id)
    {
        var files = await _bed.Compactor.PlanAsync(Dataset, id, s_options, s_ct);
        for (var i = files - 1; i >= 0; i--) Assert.True(await _bed.Compactor.WriteAsync(Dataset, id, i, s_ct));
        if (files > 0) Assert.True(await _bed.Compactor.SwitchAsync(Dataset, id, s_ct));
        await _bed.Compactor.FinishAsync(Dataset, id, s_ct);
    }

    private static async Task<bool> KilledAsync(Func<Task> work)
    {
        try
        {
            await work();
            return false;
        }
        catch (StorageClient.KilledException)
        {
            return true;
        }
    }

    private async Task<List<string>> AddAsync(int folders, int files)
    {
        for (var folder = 0; folder < folders; folder++)
        {
            for (var i = 0; i < files; i++)
                await AddFileAsync(folder, i, $"SELECT ({folder * 100 + i} * 10 + j)::BIGINT AS k, 'file {i}' AS name FROM range({i % 4}) r(j)");
        }

        return await RowsAsync();
    }

    private async Task AddFileAsync(int folder, int index, string sql)
    {
        var local = _bed.Folder[$"{Guid.NewGuid():n}.parquet"];
        _duck.Write(sql, local);
        await using var content = File.OpenRead(local);
        await _bed.Store.Inner.WriteAsync("datasets", $"{Dataset}/day={folder}/{index}.parquet", content, WriteCondition.None, s_ct);
    }

    private async Task<List<string>> PathsAsync() => [.. (await new DatasetListing(_bed.Store).ReadAsync(Dataset, null, s_ct)).Select(f => f.Path)];

    private async Task<List<string>> RowsAsync() => [.. (await _bed.RowsAsync(Dataset, "k || '|' || name")).Order(StringComparer.Ordinal)];

    private async Task ClearAsync()
    {
        await foreach (var file in _bed.Store.Inner.ListAsync("datasets", "", s_ct))
            await _bed.Store.Inner.DeleteAsync("datasets", file.Path, s_ct);
    }
}
