using Pipeline.Tests.Batch;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Storage;

/// <summary>A folder behind a connection is read whole, or rejected.</summary>
public sealed class ConnectedFolderTests : IDisposable
{
    private readonly TemporaryFolder _lake = new();
    private readonly BatchBed _app;

    public ConnectedFolderTests() => _app = new BatchBed(settings: new()
    {
        ["PipelineConnections:lake:directory"] = _lake.Path,
        ["PipelineConnections:lake:writable"] = "true",
    });

    public void Dispose()
    {
        _app.Dispose();
        _lake.Dispose();
    }

    [Fact]
    public async Task Folder_WithParquetFilesWithoutAnExtension_HasAllRows()
    {
        WriteParquet("t/p=1/a.parquet", "t/p=1/000000_0", "t/p=2/b.parq");
        WriteText("t/_SUCCESS", "t/.a.crc", "t/metadata/_notes");
        File.WriteAllText(_lake["t", "p=1_$folder$"], "");

        Assert.Equal("1,1 2,1 3,2", await _app.SqlAsync("from 'lake:t'"));
        Assert.Equal("2", await _app.SqlAsync("from 'lake:t/p=1/000000_0'"));
    }

    [Theory]
    [InlineData("a.parquet", "more.csv", "lake:t/**/*.parquet")]
    [InlineData("a.parquet", "old/rows.orc", "lake:t/**/*.parquet")]
    [InlineData("000000_0", "README", "lake:t/**/[0]*")]
    public async Task Folder_WithFilesThatWouldBeLeftOut_IsRejectedWithTheGlobThatReadsIt(string parquet, string other, string glob)
    {
        WriteParquet($"t/{parquet}");
        WriteText($"t/{other}");

        var error = await _app.RejectionAsync("from 'lake:t'");

        Assert.Contains($"'{other}'", error, StringComparison.Ordinal);
        Assert.Contains($"'{glob}'", error, StringComparison.Ordinal);
        Assert.Equal("1", await _app.SqlAsync($"from '{glob}'"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("t/*.parquet", "1 2")]
    [InlineData("t/**/a?.parquet", "1 3")]
    [InlineData("t/[!a]*.parquet", "2")]
    [InlineData("*/sub", "3")]
    [InlineData("t/s*/**", "3")]
    [InlineData("u/[ab]", "4")]
    [InlineData("t/*.csv?types=n=VARCHAR", "007")]
    public async Task Glob_ReadsTheFilesThatItMatches(string glob, string expected)
    {
        WriteParquet("t/a1.parquet", "t/b1.parquet", "t/sub/a2.parquet", "u/[ab]/c.parquet", "u/a/d.parquet");
        WriteText("t/e.csv", "delta/_delta_log/0.json");

        Assert.Equal(expected, await _app.SqlAsync($"from 'lake:{glob}'"));
    }

    [Theory]
    [InlineData("metadata/v3.metadata.json", "is an Iceberg table")]
    [InlineData(".hoodie/hoodie.properties", "is a Hudi table")]
    public async Task Table_OfAnotherFormat_IsRejectedByEveryPathIntoIt(string marker, string expected)
    {
        WriteParquet("db/t/data/a.parquet");
        WriteText($"db/t/{marker}");

        foreach (var path in (string[])["db/t", "db/t/data", "db/t/data/a.parquet", "db", "db/t/*/*.parquet", "*/t/data/*.parquet"])
            Assert.Contains($"'lake:db/t' {expected}", await _app.RejectionAsync($"from 'lake:{path}'"), StringComparison.Ordinal);
        Assert.Contains(
            expected, await _app.RejectionAsync("copy (select 1) to 'lake:db/t/data/b.parquet'"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("_delta_log/00000000000000000000.json", "db/t/*.parquet")]
    [InlineData("_delta_log/00000000000000000000.json", "db/*/*.parquet")]
    [InlineData("_policy.json", "db/t/*.parquet")]
    [InlineData("_policy.json", "**/a.parquet")]
    public async Task Glob_ThatWouldBypassALogOrAPolicy_IsRejected(string marker, string glob)
    {
        WriteParquet("db/t/a.parquet");
        WriteText($"db/t/{marker}");

        Assert.Contains("'lake:db/t'", await _app.RejectionAsync($"from 'lake:{glob}'"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_WithColons_AreRead()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no such names.");
        WriteParquet("t/at=08:00/a:1.parquet", "t/at=09%3A00/b.parquet", "t/at=08/00/c.parquet");

        Assert.Equal("1,08:00 2,09:00 3,08", await _app.SqlAsync("from 'lake:t'"));
        Assert.Equal("1", await _app.SqlAsync("from 'lake:t/at=08:00'"));
        Assert.Equal("1", await _app.SqlAsync("from 'lake:t/at=08:00/a:1.parquet'"));
    }

    // The files have the numbers from 1 on.
    private void WriteParquet(params string[] paths)
    {
        foreach (var (index, path) in paths.Index()) _app.Duck.Write($"select {index + 1} as n", Place(path));
    }

    private void WriteText(params string[] paths)
    {
        foreach (var path in paths) File.WriteAllText(Place(path), "n\n007\n");
    }

    private string Place(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_lake[path])!);
        return _lake[path];
    }
}
