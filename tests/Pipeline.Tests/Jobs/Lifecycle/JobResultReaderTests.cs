using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

/// <summary>The first rows of a result, read from a store that counts what is read of it.</summary>
[Trait("Tier", "Full")]
public sealed class JobResultReaderTests : IDisposable
{
    private const int RowsAFile = 20_480;
    private const int RowsAGroup = 2_048;

    private readonly TemporaryFolder _folder = new();
    private readonly StorageClient _store;
    private readonly FooterReader _footers;
    private readonly JobResultReader _reader;

    public JobResultReaderTests()
    {
        _store = StorageClient.Remote(new DirectoryObjectStore(_folder["store"]));
        _footers = new FooterReader(_store);
        _reader = new JobResultReader(_store, _footers, new ParquetFetcher(_store, _footers));
    }

    public void Dispose()
    {
        _footers.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(RowsAGroup + 1)]
    [InlineData(RowsAFile + 1)]
    [InlineData(3 * RowsAFile)]
    public async Task Read_ManyFiles_GivesTheFirstRowsInOrder(int top)
    {
        var output = await OutputAsync(2 * RowsAFile, RowsAFile, RowsAFile);

        var result = await _reader.ReadAsync(output, top, CancellationToken.None);

        Assert.Equal(Enumerable.Range(0, Math.Min(top, 2 * RowsAFile)), result.Rows.Select(row => row[0].GetInt32()));
        Assert.Equal(2 * RowsAFile, result.RowCount);
    }

    [Fact]
    public async Task Read_PageByPage_GivesEveryRowOnce()
    {
        var output = await OutputAsync(2 * RowsAFile, RowsAFile, RowsAFile);
        var (numbers, token) = (new List<int>(), (string?)null);
        do
        {
            var page = await _reader.ReadAsync(output, 7_777, CancellationToken.None, token);
            numbers.AddRange(page.Rows.Select(row => row[0].GetInt32()));
            token = page.ContinuationToken;
        }
        while (token is not null);

        Assert.Equal(Enumerable.Range(0, 2 * RowsAFile), numbers);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("99999999")]
    public async Task Read_APageThatIsNone_SaysSo(string token)
    {
        var output = await OutputAsync(1, 1);
        await Assert.ThrowsAsync<SpecException>(() => _reader.ReadAsync(output, 1, CancellationToken.None, token));
    }

    [Fact]
    public async Task Export_FilesThatTheOutputDoesNotList_AreFoundByTheirNumbers()
    {
        var output = await OutputAsync(9, 3, 3, 3);
        await using var content = await _reader.ExportAsync(output with { Files = [.. output.Files.Take(1)] }, ResultFormat.Csv, forExcel: false, 8, CancellationToken.None);
        using var reader = new StreamReader(content);

        Assert.Equal(["n", "0", "1", "2", "3", "4", "5", "6", "7"], (await reader.ReadToEndAsync()).Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(',')[0]));
    }

    [Theory]
    [InlineData(ResultFormat.Csv, null)]
    [LongData(ResultFormat.Jsonl, 700_001)]
    [InlineData(ResultFormat.Parquet, null)]
    [LongData(ResultFormat.Arrow, 1_000_001)]
    [Trait("Tier", "Long")]
    public async Task Export_OfALargeResult_IsFetchedAsItIsReadAndIsOneFile(ResultFormat format, int? top)
    {
        const int Rows = 1_100_000;
        var output = await OutputAsync(Rows, 600_000, 0, 500_000);
        var file = _folder[$"all.{format}".ToLowerInvariant()];

        await using (var content = await _reader.ExportAsync(output, format, forExcel: true, top, CancellationToken.None))
        {
            Assert.InRange(_store.BytesRead, 1, output.Bytes / 2);
            await using var copy = File.Create(file);
            await content.CopyToAsync(copy);
        }

        using var work = TaskFolder.Create();
        if (format == ResultFormat.Arrow) (file, _) = await TableFile.ConvertAsync(file, "all.arrow", TextOptions.None, work, default);
        using var duckDb = new DuckDb();
        var source = format == ResultFormat.Csv ? $"read_csv('{file}', types = {{h: varchar}})" : $"'{file}'";
        var rows = $"(select *, row_number() over () - 1 as place from {source})";
        Assert.Equal($"{top ?? Rows} true", duckDb.Value(
            $"select count(*) || ' ' || bool_and(n = place and h::varchar = hash(place)::varchar) from {rows}"));
    }

    [Fact]
    public async Task Read_FewRowsOfMany_FetchesOneRowGroup()
    {
        var output = await OutputAsync(2 * RowsAFile, RowsAFile, RowsAFile);

        await _reader.ReadAsync(output, 5, CancellationToken.None);

        Assert.InRange(_store.BytesRead, 1, output.Bytes / 5);
    }

    [Fact]
    public async Task Read_NoRows_GivesNone() =>
        Assert.Empty((await _reader.ReadAsync(await OutputAsync(0, 0), 10, CancellationToken.None)).Rows);

    [Fact]
    public async Task Read_FileIsGone_NamesIt()
    {
        var output = await OutputAsync(1, 1);
        await _store.DeleteAsync(output.Container, output.Files[0], CancellationToken.None);

        Assert.Contains(output.Files[0], (await Assert.ThrowsAsync<StorageException>(() => _reader.ReadAsync(output, 1, CancellationToken.None))).Message, StringComparison.Ordinal);
    }

    // Numbers that do not compress, beside those that count the rows.
    private async Task<JobOutput> OutputAsync(int rows, params int[] rowsOfFiles)
    {
        using var duckDb = new DuckDb();
        var (files, first, bytes) = (new List<string>(), 0, 0L);
        foreach (var count in rowsOfFiles)
        {
            var local = _folder[$"part-{files.Count}.parquet"];
            duckDb.Write($"SELECT range::INTEGER + {first} AS n, hash(range + {first})::VARCHAR AS h FROM range({count})", local, $"row_group_size {RowsAGroup}");
            await using var content = File.OpenRead(local);
            var written = await _store.WriteAsync(JobFiles.Results, $"job/part-{files.Count:D5}.parquet", content, WriteCondition.None, CancellationToken.None);
            files.Add(written.Path);
            (first, bytes) = (first + count, bytes + written.Length);
        }
        return new JobOutput([new ResultColumn("n", "INTEGER"), new ResultColumn("h", "VARCHAR")], JobFiles.Results, files, files.Count, rows, bytes, new Dictionary<string, long>());
    }
}
