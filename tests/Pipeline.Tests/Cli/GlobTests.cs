using System.Text.RegularExpressions;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

public sealed class GlobTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("days/*.csv", "a.csv b.csv")]
    [InlineData("days/**/*.csv", "a.csv b.csv m=1/a.csv m=1/x/c.csv")]
    [InlineData("days/m=*", "m=1/a.csv m=1/x/c.csv")]
    [InlineData("d?ys/[!a].csv", "days/b.csv")]
    [InlineData("**/[a-b].csv", "days/a.csv days/b.csv days/m=1/a.csv")]
    [InlineData("other/[1].csv", "[1].csv")]
    [InlineData("days/*.log*", "app.log.1.lines app.log.lines")]
    public void Read_AGlob_HasEachMatchByItsOwnPath(string glob, string expected)
    {
        string[] days = ["a.csv", "b.csv", "_c.csv", ".d.csv", "_tmp/a.csv", "m=1/a.csv", "m=1/x/c.csv", "app.log", "app.log.1"];
        foreach (var file in days.Select(name => $"days/{name}").Append("other/[1].csv").Append("other/1.csv")) Write(file, "n\n1\n");

        Assert.Equal(
            expected.Split(' '), LocalDataset.ReadTable(glob, _folder.Path).Files.Select(file => file.Path).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("books/*.xlsx")]
    [InlineData("books")]
    public void Read_WhileAWorkbookIsOpenInExcel_LeavesOutItsLockFile(string path)
    {
        Write("books/sales.xlsx", "");
        Write("books/~$sales.xlsx", "");

        Assert.Equal(["sales.xlsx"], LocalDataset.ReadTable(path, _folder.Path).Files.Select(file => file.Path));
    }

    [Theory]
    [InlineData("days/*.tsv", "No file matches days/*.tsv.")]
    [InlineData("day/*.csv", "there is no folder day/")]
    [InlineData("days/[z-a].csv", "is not a valid glob")]
    [InlineData("table/*.parquet", "matches files of the Delta table")]
    public void Read_AGlobWithoutUsableMatches_SaysWhy(string glob, string expected)
    {
        foreach (var file in new[] { "days/a.csv", "table/a.parquet", "table/_delta_log/0.json" }) Write(file, "");

        Assert.Contains(
            expected, Assert.Throws<CliException>(() => LocalDataset.Read(glob, _folder.Path)).Fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Query_AsFilesComeAndGo_SeesThoseThatMatchNow()
    {
        const string Sum = "select sum(n) as n from 'days/*.csv'";
        Write("days/a.csv", "id,n\n1,1\n");
        Write("days/b.csv", "id,n\n2,10\n");
        Assert.Equal("n\n11\n", (await QueryAsync(Sum)).Out);
        Assert.Equal("", (await QueryAsync(Sum)).Error);

        Write("days/c.csv", "id,n,added\n3,100,x\n");
        var added = await QueryAsync(Sum);
        Assert.Equal("n\n111\n", added.Out);
        Assert.Contains("1 file,", added.Error, StringComparison.Ordinal);

        File.Delete(_folder["days", "a.csv"]);
        Assert.Equal("n\n110\n", (await QueryAsync(Sum)).Out);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("id,count\n2,1\n", "'n' in a.csv, but 'count' in b.csv")]
    [InlineData("id,n\n2,2026-12-01\n", "column 'n' is")]
    public async Task Query_OfFilesThatDisagree_NamesThemAndWorksOnceTheyAreFixed(string second, string expected)
    {
        Write("a.csv", "id,n\n1,1\n");
        Write("b.csv", second);
        var run = await QueryAsync("select n from '*.csv'");
        Write("b.csv", "id,n\n2,1\n");

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.Contains("b.csv", run.Error, StringComparison.Ordinal);
        Assert.Equal("n\n1\n1\n", (await QueryAsync("select n from '*.csv'")).Out);
    }

    [Fact]
    public async Task Query_WithLines_ReadsTheSameFileAsText()
    {
        Write("a.csv", "id,n\n\n1,1\n");

        Assert.Equal("n\n1\n", (await QueryAsync("select count(*) as n from 'a.csv'")).Out);
        Assert.Equal("n\n4\n0\n3\n", (await QueryAsync("select length(line) as n from 'a.csv'", "--lines")).Out);
    }

    [Fact]
    public async Task Query_OfLogs_TellsEachLinesFile()
    {
        Write("logs/a.log", "x\n");
        Write("logs/old/a.log.1", "y\n");

        var run = await QueryAsync("select input_file_name() as file, line from 'logs/**/*.log*' order by line");

        Assert.Equal("file,line\na.log,x\nold/a.log.1,y\n", run.Out);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task WordCount_TheSample_CountsAsARegexDoes()
    {
        var words = Regex.Matches(Repository.Read("samples/data/gettysburg/address.txt").ToLowerInvariant(), "[a-z]+");
        var top = words.CountBy(word => word.Value).OrderByDescending(word => word.Value).ThenBy(
            word => word.Key, StringComparer.Ordinal).Take(10);

        var run = await RunAsync("run", Path.Combine(Repository.Root, "samples", "batch", "word-count.json"));

        Assert.Equal($"word,occurrences\n{string.Concat(top.Select(word => $"{word.Key},{word.Value}\n"))}", run.Out);
        Assert.Contains("that,13", run.Out, StringComparison.Ordinal);
    }

    private Task<CliRun> QueryAsync(params string[] args) => RunAsync(["query", .. args]);

    private async Task<CliRun> RunAsync(params string[] args)
    {
        var run = await CliRun.OfAsync(
            e => e with { WorkingFolder = _folder.Path }, [.. args, "--root", _folder[".pipeline"], "-o", "csv"]);
        return run with { Out = run.Out.ReplaceLineEndings("\n") };
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder[path])!);
        File.WriteAllText(_folder[path], text);
        File.SetLastWriteTimeUtc(_folder[path], new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc));
    }
}
