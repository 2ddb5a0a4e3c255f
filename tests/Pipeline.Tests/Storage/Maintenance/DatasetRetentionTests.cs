using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Rows leave a dataset when their time is over.</summary>
public sealed class DatasetRetentionTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 6, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly DatasetBed _bed;
    private readonly DatasetRetention _retention;

    public DatasetRetentionTests()
    {
        _bed = new DatasetBed(_time);
        _retention = new DatasetRetention(_bed.Store, _bed.Tables, _bed.Listing, _bed.Catalog, _time);
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("TIMESTAMP")]
    [InlineData("TIMESTAMPTZ")]
    [InlineData("DATE")]
    public async Task Sweep_RemovesEveryExpiredRow_AlsoBesideRecentOnes(string type)
    {
        await AddAsync("a", $"select 1 as id, '2026-01-01'::{type} as day union all select 2, '2026-03-01'::{type}");
        await AddAsync("b", $"select 3 as id, '2026-01-01'::{type} as day union all select 4, '2026-05-30'::{type}");
        await AddAsync("c", $"select 5 as id, NULL::{type} as day union all select 6, '2015-01-01'::{type}");
        await AddAsync("e", $"select 7 as id, '2026-05-02'::{type} as day");
        await _retention.SetAsync("d", new RowRetention("Day", TimeSpan.FromDays(30)), default);

        Assert.Equal(3, await _retention.SweepAsync("d", default));

        Assert.Equal(["4", "5", "7"], (await _bed.RowsAsync("d", "id")).Order());
        Assert.Equal(0, await _retention.SweepAsync("d", default));
        _time.Advance(TimeSpan.FromDays(60));
        Assert.Equal(2, await _retention.SweepAsync("d", default));
        Assert.Equal(["5"], await _bed.RowsAsync("d", "id"));
        await _retention.SetAsync("d", null, default);
        Assert.Null(await _retention.FindAsync("d", default));
    }

    [Fact]
    public async Task Sweep_OfAPartitionedTable_LeavesEachRecentRowInItsPartition()
    {
        foreach (var shop in (int[])[1, 2])
        {
            Directory.CreateDirectory(Path.Combine(_bed.Folder.Path, $"shop={shop}"));
            await AddAsync($"shop={shop}/a", $"select 0 as id, DATE '2015-01-01' as day union all select {shop}0, DATE '2026-05-30'");
        }

        await _retention.SetAsync("d", new RowRetention("day", TimeSpan.FromDays(30)), default);

        Assert.Equal(2, await _retention.SweepAsync("d", default));
        Assert.Equal(["11", "22"], (await _bed.RowsAsync("d", "id + shop")).Order());
    }

    [Fact]
    public async Task Set_ColumnWithoutTimes_IsRefusedAndSaysWhatToName()
    {
        await AddAsync("a", "select 1 as id, DATE '2026-01-01' as day");

        Assert.Contains("Specify a DATE or TIMESTAMP column", (await Assert.ThrowsAsync<SchemaMismatchException>(() => SetAsync("id"))).Message, StringComparison.Ordinal);
        Assert.Contains("Did you mean 'day'?", (await Assert.ThrowsAsync<SchemaMismatchException>(() => SetAsync("dya"))).Message, StringComparison.Ordinal);

        Task SetAsync(string column) => _retention.SetAsync("d", new RowRetention(column, TimeSpan.FromDays(30)), default);
    }

    private async Task AddAsync(string name, string sql)
    {
        var local = Path.Combine(_bed.Folder.Path, $"{name}.tmp");
        using (var duck = new DuckDb())
            duck.Write(sql, local);
        await using (var file = File.OpenRead(local))
            await _bed.Store.WriteAsync("datasets", $"d/{name}.parquet", file, WriteCondition.None, default);
        File.Delete(local);
    }
}
