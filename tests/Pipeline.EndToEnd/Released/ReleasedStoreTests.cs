using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Released;

/// <summary>
/// A folder that version 1.0.0 has filled: what is in it opens whole, and goes on. The digests are those of the results that 1.0.0 gave.
/// </summary>
public sealed class ReleasedStoreTests : IAsyncLifetime
{
    private const string Windows = "select count(*) as n, count(distinct (symbol, window_start)) as windows, sum(volume) as volume, sum(trades) as trades from t";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-released-");
    private ServedApp _app = null!;

    public async ValueTask InitializeAsync()
    {
        // Not .NET's own reader: the store compares times of files to a fraction of a second.
        using var unpack = Process.Start("tar", ["-xzf", Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Released", "store-1.0.0.tar.gz"), "-C", _folder.FullName]);
        await unpack.WaitForExitAsync();
        Assert.Equal(0, unpack.ExitCode);
        _app = await ServedApp.StartAsync(_folder.FullName);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Open_AStoreOfVersionOne_HasAllOfItAndGoesOn()
    {
        Assert.Equal("dc888fb103c24b70", await DigestAsync("batch-1"));
        Assert.Equal("d451ed583f5a5a8a", await DigestAsync("training-1"));
        // The same rows: 1.0.0 wrote the pictures in DuckDB's spelling of bytes, and not in base64.
        Assert.Equal("de163d6ad502f553", await DigestAsync("scoring-1"));
        Assert.Equal("4b568ae270c30995", await DigestAsync("simulation-1"));
        Assert.Equal("43e72c4961f965a7", await DigestAsync("grid-1"));
        Assert.Contains("Could not convert string 'Thigpen' to INT32", (await RunAsync("job", "batch-failed")).Out, StringComparison.Ordinal);

        Assert.Equal("3376", await CountAsync("airports"));
        Assert.Equal("997", await CountAsync("digits-test"));
        Assert.Equal("997", await CountAsync("digits-scored"));
        Assert.Contains("datasets/by-state may be processed only in local, westeurope", (await AskAsync("by-state", "select 1 from t")).Expect(6).Error, StringComparison.Ordinal);

        // Its files are from before datasets had logs, compacted ones among them. A replay makes a table of them, and changes no row.
        var before = await QueryAsync("vwap", Windows);
        Assert.StartsWith("1683,1683,", before, StringComparison.Ordinal);
        (await RunAsync("stream", "rewind", "vwap", "--to", "earliest")).Expect(0);
        for (var i = 0; i < 30 && !(await RunAsync("datasets", "history", "vwap", "--top", "1", "-o", "csv")).Out.Contains("REPLAY", StringComparison.Ordinal); i++) await Task.Delay(1_000);
        Assert.Equal(before, await QueryAsync("vwap", Windows));
    }

    private async Task<string> DigestAsync(string job) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes((await RunAsync("result", job, "-o", "csv", "-q")).Expect(0).Out.ReplaceLineEndings("\r\n"))))[..16];

    private Task<string> CountAsync(string dataset) => QueryAsync(dataset, "select count(*) as n from t");

    private async Task<string> QueryAsync(string dataset, string sql) => (await AskAsync(dataset, sql)).Expect(0).Out.Split('\n')[1];

    private async Task<PipelineCommand.Outcome> AskAsync(string dataset, string sql)
    {
        var spec = Path.Combine(_folder.FullName, "query.json");
        await File.WriteAllTextAsync(spec, $$"""{ "kind": "batch", "name": "query", "tables": { "t": "{{dataset}}" }, "query": "{{sql}}" }""");
        return await RunAsync("run", spec, "-o", "csv", "-q");
    }

    private Task<PipelineCommand.Outcome> RunAsync(params string[] args) => PipelineCommand.RunAsync(_folder.FullName, args);
}
