using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>The checksum files and compacted logs of other engines go with the commits whose content they repeat.</summary>
public sealed class LogSummaryTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly DatasetBed _bed;

    public LogSummaryTests() => _bed = new DatasetBed(_time);

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("history")]
    [InlineData("repeated erasure")]
    [InlineData("table")]
    public async Task Removal_OfEarlierVersions_DeletesAllSummaries(string removal)
    {
        var table = await CommitAsync(2);
        await AddAsync(Checksum(0), Checksum(1), Compacted(0, 1));
        var eraser = new TableEraser(
            _bed.Store, _bed.Tables, _bed.Listing, _bed.Catalog, _bed.Footers, new ParquetFetcher(_bed.Store, _bed.Footers), _time);

        await (removal switch
        {
            "history" => _bed.Listing.Upkeep.ForgetPastAsync(table, default),
            "repeated erasure" => eraser.EraseAsync("d", new DataSubject([new SubjectKey("id", "7")]), default),
            _ => _bed.Tables.DeleteAsync("d", default),
        });

        Assert.Empty(await SummariesAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Cleanup_DeletesOnlyTheSummariesOfExpiredVersions()
    {
        await CommitAsync(101);
        await AddAsync(Checksum(99), Compacted(0, 9), Compacted(95, 104), Compacted(101, 104), Checksum(104));
        _time.Advance(TimeSpan.FromDays(40));

        await CommitAsync(100);

        Assert.Equal([Compacted(101, 104), Checksum(104)], await SummariesAsync());
    }

    private static string Checksum(int version) => $"d/_delta_log/{version:D20}.crc";

    private static string Compacted(int first, int last) => $"d/_delta_log/{first:D20}.{last:D20}.compacted.json";

    private Task AddAsync(params string[] paths) => Task.WhenAll(paths.Select(path =>
        _bed.Store.WriteAsync(DatasetFolders.Container, path, new MemoryStream("{}"u8.ToArray()), WriteCondition.None, default)));

    private async Task<IEnumerable<string>> SummariesAsync() => (await DeltaLogListing.AllAsync(_bed.Store, "d", default)).Objects
        .Select(file => file.Path).Where(path => Path.GetExtension(path) == ".crc" || path.Contains("compacted", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal);

    private async Task<DeltaSnapshot> CommitAsync(int times)
    {
        DeltaSnapshot? table = null;
        for (var i = 0; i < times; i++)
            table = await _bed.Tables.CommitAsync("d", _ => new("WRITE") { Columns = [new("id", "BIGINT")], IsWhole = true }, default);
        return table!;
    }
}
