using System.Diagnostics;
using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>The real Spark writes into datasets' folders. <c>PIPELINE_TEST_SPARK</c> is a conda environment with it and Java.</summary>
[Trait("Tier", "Long")]
public sealed class SparkArrivalTests : IDisposable
{
    private readonly TemporaryFolder _work = new();
    private Process? _spark;

    public void Dispose()
    {
        _spark?.Kill(entireProcessTree: true);
        _spark?.WaitForExit();
        _spark?.Dispose();
        _work.Dispose();
    }

    [Fact]
    public async Task Table_HasTheRowsOfTheJobsThatSparkHasCommitted()
    {
        StartSpark();
        await using var app = await ArrivalApp.StartAsync();

        await DeliverAsync("t", "append", "select id, 1 as day from range(1, 3)", [1, 2]);
        await DeliverAsync("t", "append", "select id, 2 as day from range(3, 5, 1, 2)", [1, 2, 3, 4]);
        await FailAsync(committer: "1", leftovers: 0);
        await FailAsync(committer: "2", leftovers: 1);
        await DeliverAsync("t", "append", "select id, 3 as day from range(5, 7, 1, 2)", [1, 2, 3, 4, 5, 6]);
        Assert.Contains("failed attempt", Assert.Single(await app.UnloadedAsync("t")).Reason, StringComparison.Ordinal);

        await app.QueryAsync("optimize t");
        await DeliverAsync("t/day=2", "overwrite", "select 7L as id", [1, 2, 5, 6, 7]);
        await DeliverAsync("t", "dynamic", "select 8L as id, 3 as day", [1, 2, 7, 8]);
        await DeliverAsync("t", "overwrite", "select 9L as id, 1 as day", [9]);
        await DeliverAsync("t", "append", "select 10L as id, 1 as day", [9, 10]);
        Assert.Empty(await app.UnloadedAsync("t"));

        await DeliverAsync("s", "stream", "select 1L as id", [1]);
        await app.CopyAsync($"datasets/s/part-00000-{Guid.NewGuid()}-c000.snappy.parquet", app.Parquet("select 0::bigint as id"));
        await DeliverAsync("s", "stream", "select 2L as id", [1, 2]);
        await DeliverAsync("s", "stream", "select 3L as id", [1, 2, 3]);
        Assert.Contains("_spark_metadata", Assert.Single(await app.UnloadedAsync("s")).Reason, StringComparison.Ordinal);

        async Task DeliverAsync(string folder, string mode, string query, long[] expected)
        {
            Assert.Equal("written", await WriteAsync(app.FolderOf(folder), mode, query, committer: "1"));
            await app.SettleAsync();
            Assert.Equal(expected, await app.IdsAsync(folder.Split('/')[0]));
        }

        async Task FailAsync(string committer, int leftovers)
        {
            const string Failing = "select if(id = 6, raise_error('second task'), id) as id, 3 as day from range(5, 7, 1, 2)";
            Assert.Contains("second task", await WriteAsync(app.FolderOf("t"), "append", Failing, committer), StringComparison.Ordinal);
            await app.SettleAsync();
            Assert.Equal([1, 2, 3, 4], await app.IdsAsync("t"));
            Assert.Equal(leftovers, (await app.UnloadedAsync("t")).Count);
        }
    }

    private void StartSpark()
    {
        var home = Environment.GetEnvironmentVariable("PIPELINE_TEST_SPARK") ?? "";
        Requires.That(Directory.Exists(home), "This test needs a conda environment with pyspark and openjdk in PIPELINE_TEST_SPARK.");
        var python = Path.Combine(home, "bin", "python");
        var script = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Uploads", "Arrivals", "spark_writer.py");
        _spark = Process.Start(new ProcessStartInfo(python, [script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            WorkingDirectory = _work.Path,
            Environment =
            {
                ["JAVA_HOME"] = Path.Combine(home, "lib", "jvm"), ["PYSPARK_PYTHON"] = python, ["SPARK_LOCAL_IP"] = "127.0.0.1",
            },
        });
    }

    private async Task<string?> WriteAsync(string path, string mode, string query, string committer)
    {
        await _spark!.StandardInput.WriteLineAsync(JsonSerializer.Serialize(new { path, mode, query, committer, work = _work.Path }));
        await _spark.StandardInput.FlushAsync();
        return await _spark.StandardOutput.ReadLineAsync();
    }
}
