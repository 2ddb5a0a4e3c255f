namespace Pipeline.Tests.Cli;

/// <summary>What commands do to the app's data when files lie near their spec.</summary>
public sealed class NearbyDataTests : IDisposable
{
    private const string Sample = "data/stock/stock.csv";
    private const string Total = "select sum(n) from stock";

    private readonly AppFolder _app = new();

    public NearbyDataTests() => _app.Write("total.sql", Total);

    public void Dispose() => _app.DisposeAsync().AsTask().GetAwaiter().GetResult();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("plan", "total.sql")]
    [InlineData("query", Total)]
    [InlineData("query", Total, "--separator", ",")]
    [InlineData("run", "total.sql")]
    public async Task Command_BesideASampleOfAnUploadedDataset_LeavesTheDatasetAndSaysSo(params string[] command)
    {
        await _app.RunAsync("upload", _app.Write("stock.csv", "n\n700\n77\n"), "stock");
        Write(Sample, "n\n1\n", year: 2100);
        Write("data/stock/more.csv", "n\n2\n");

        var run = await _app.TryAsync(command);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("--replace-data", run.Error, StringComparison.Ordinal);
        Assert.Equal("777", await _app.QueryAsync(Total));
        Assert.Equal("3", await RunAsync("--replace-data"));
    }

    [Fact]
    public async Task Plan_BesideASampleOfAnEmptyDataset_AddsNoRows()
    {
        await _app.RunAsync("upload", _app.Write("old.csv", "n\n5\n"), "stock");
        await _app.RunAsync("datasets", "delete", "stock", "--file", "old.csv");
        Write(Sample, "n\n1\n");

        await _app.RunAsync("plan", "total.sql");

        Assert.Equal("0", await _app.QueryAsync("select count(*) from stock"));
    }

    [Fact]
    public async Task Run_AfterItsOwnFolderChanged_FollowsItWhileAQueryDoesNot()
    {
        Write(Sample, "n\n1\n");
        Assert.Equal("1", await RunAsync());

        Write(Sample, "n\n2\n");
        Assert.Equal("1", await _app.QueryAsync(Total));
        Assert.Equal("2", await RunAsync());

        File.Move(_app[Sample], _app["data/stock/renamed.csv"]);
        Assert.Equal("2", await RunAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_WithANewFile_KeepsTheRowsOfAnothersFileWithItsNameInAFolder()
    {
        Write(Sample, "n\n1\n");
        await RunAsync();
        Write("elsewhere/north/s.csv", "n\n50\n");
        await _app.RunAsync("upload", _app["elsewhere"], "stock");

        Write("data/stock/s.csv", "n\n300\n");

        Assert.Equal("351", await RunAsync());
    }

    [Fact]
    public async Task Run_AfterOthersWroteToItsDataset_ReplacesOnlyItsOwnFiles()
    {
        Write(Sample, "n\n1\n");
        await RunAsync();
        await _app.RunAsync("upload", _app.Write("extra.csv", "n\n50\n"), "stock");

        Write(Sample, "n\n2\n");
        Assert.Equal("52", await RunAsync());
        Write("data/stock/extra.csv", "n\n3\n");
        Assert.Equal("52", await RunAsync());
        File.Move(_app["data/stock/extra.csv"], _app["data/stock/other.csv"]);
        File.Delete(_app[Sample]);
        Assert.Equal("52", await RunAsync());

        await _app.RunAsync("upload", _app.Write("stock.csv", "n\n900\n"), "stock", "--overwrite");
        Write(Sample, "n\n4\n");
        Assert.Equal("950", await RunAsync());
    }

    [Fact]
    public async Task Run_FromAnotherFolderWithTheSameFileNames_LeavesTheDataset()
    {
        Write(Sample, "n\n1\n");
        await RunAsync();
        Write($"other/{Sample}", "n\n8\n", year: 2100);
        Write("other/total.sql", Total);

        await _app.RunAsync("run", "other/total.sql");

        Assert.Equal("1", await _app.QueryAsync(Total));
    }

    [Fact]
    public async Task Query_OfAFileWithNewContentButTheSameSizeAndTime_ReadsItAgain()
    {
        Write("a.csv", "n\nxy\n");
        Assert.Equal("xy", await _app.QueryAsync("from 'a.csv'"));
        Assert.Equal("", (await _app.TryAsync("query", "from 'a.csv'")).Error);

        Write("a.csv", "n\n41\n");

        Assert.Equal("42", await _app.QueryAsync("select n + 1 from 'a.csv'"));
    }

    [Fact]
    public async Task Query_OfAFolderThatLostAFileOrWithOtherOptions_ReadsItAgain()
    {
        const string Count = "select count(*) from './days'";
        Write("days/a.csv", "n\n1\n");
        Write("days/b.csv", "n\n2\n");
        Assert.Equal("2", await _app.QueryAsync(Count));

        File.Delete(_app["days/b.csv"]);
        Assert.Equal("1", await _app.QueryAsync(Count));
        await _app.RunAsync("query", Count, "--header", "0");
        Assert.Equal("1", await _app.QueryAsync(Count));
    }

    [Fact]
    public async Task RawFile_ThatDiffersFromTheApps_IsReplacedOnlyByItsOwnerOrOnRequest()
    {
        var spec = _app.Write("solve.json", """
            { "kind": "simulation", "name": "solve", "program": "conjugate-gradient", "parameters": { "matrix": "matrices/m.mtx" } }
            """);
        await _app.ServeAsync();
        await _app.RunAsync("upload", _app.Write("m.mtx", Matrix(7)), "matrices");
        Write("data/matrices/m.mtx", Matrix(1));

        Assert.Contains("The app's file is used", (await _app.TryAsync("plan", spec)).Error, StringComparison.Ordinal);
        Assert.Contains("--replace-data", (await _app.TryAsync("submit", spec)).Error, StringComparison.Ordinal);
        Assert.Equal(Matrix(7), await StoredAsync());

        await _app.TryAsync("submit", spec, "--replace-data");
        Write("data/matrices/m.mtx", Matrix(2));
        await _app.TryAsync("plan", spec);
        Assert.Equal(Matrix(1), await StoredAsync());
        await _app.TryAsync("submit", spec);
        Assert.Equal(Matrix(2), await StoredAsync());

        static string Matrix(int value) => $"%%MatrixMarket matrix coordinate real symmetric\n1 1 1\n1 1 {value}\n";

        Task<string> StoredAsync() => File.ReadAllTextAsync(Path.Combine(_app.Root, "store", "datasets", "matrices", "m.mtx"));
    }

    private async Task<string> RunAsync(params string[] options) =>
        (await _app.RunAsync(["run", "total.sql", "-o", "csv", .. options])).TrimEnd().Split('\n')[^1];

    // By default older than any upload, as a file is after 'mv' or 'cp -p'.
    private void Write(string path, string text, int year = 2020)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_app[path])!);
        File.SetLastWriteTimeUtc(_app[_app.Write(path, text)], new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc));
    }
}
