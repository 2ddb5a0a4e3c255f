using Pipeline.Client;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>A table that the real delta-rs writes to has the rows that its log says.</summary>
public sealed class OtherWriterInteropTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Table_AfterAFailedAndASuccessfulWriteOfDeltaRs_HasOnlyTheCommittedRows()
    {
        using var engines = await DeltaEngines.StartAsync();
        await using var app = await RunningApp.StartAsync();
        using var client = new PipelineClient(app.Http);
        var table = Path.Combine(app.Root, "store", "datasets", "t");
        await RunAsync("create table t as select range as id, 0::decimal(38,18) as d from range(10)");
        await RunAsync("delete from t where id >= 4");
        _duck.Write("select 7::bigint as id, 2.718281828459045235::decimal(38,18) as d", _folder["more.parquet"]);

        await engines.RunAsync("delta-rs conflict", table, "");
        await engines.RunAsync("delta-rs append", table, _folder["more.parquet"]);
        // Not even Spark's marker commits the file of the failed write.
        await File.WriteAllTextAsync(Path.Combine(table, "_SUCCESS"), "");
        var (completed, _) = await client.CompleteUploadAsync("t");

        Assert.Equal(5, completed!.Rows);
        Assert.Contains("'part-0", completed.LeftOut, StringComparison.Ordinal);
        Assert.Equal("[7]", Assert.Single((await RunAsync("select id from t where d = 2.718281828459045235")).Rows).GetRawText());

        Task<JobResult> RunAsync(string query) => app.RunAsync($$"""{ "kind": "batch", "name": "job", "query": "{{query}}" }""");
    }

    [Fact]
    public async Task Upload_OfAnotherTableUnderAnExistingName_AddsNoneOfItsFiles()
    {
        using var engines = await DeltaEngines.StartAsync();
        _duck.Write("select 1::bigint as id", _folder["ours.parquet"]);
        _duck.Write("select 2::bigint as id", _folder["theirs.parquet"]);
        await engines.RunAsync("delta-rs append", _folder["theirs"], _folder["theirs.parquet"]);
        (await PipelineCommand.RunAsync(_folder.Path, "upload", "ours.parquet", "t")).Expect(0);

        var rejected = await PipelineCommand.RunAsync(_folder.Path, "upload", "theirs", "t");

        Assert.Contains("different history", rejected.Error, StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(_folder[".pipeline", "store", "datasets", "t"], "*.parquet"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Upload_OfATableThatHasMovedOn_HasTheRowsOfItsLastVersion(bool isOurs)
    {
        using var engines = await DeltaEngines.StartAsync();
        await using var app = await RunningApp.StartAsync();
        var table = _folder["table"];
        for (var id = 1; id <= 3; id++) _duck.Write($"select {id}::bigint as id", _folder[$"{id}.parquet"]);
        if (isOurs)
        {
            await UploadAsync("1.parquet");
            CopyFolder(Path.Combine(app.Root, "store", "datasets", "t"), table);
        }
        else
        {
            await engines.RunAsync("delta-rs append", table, _folder["1.parquet"]);
        }

        await engines.RunAsync("delta-rs overwrite", table, _folder["2.parquet"]);
        await UploadAsync("table");
        await engines.RunAsync("delta-rs append", table, _folder["3.parquet"]);
        await UploadAsync("table");

        Assert.Equal("[2] [3]", await app.QueryAsync("from t order by id"));

        async Task UploadAsync(string source) => (await PipelineCommand.RunAsync(_folder.Path, "upload", source, "t", "--url",
            $"{app.Http.BaseAddress}", "--key", app.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single())).Expect(0);
    }

    private static void CopyFolder(string source, string target)
    {
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
