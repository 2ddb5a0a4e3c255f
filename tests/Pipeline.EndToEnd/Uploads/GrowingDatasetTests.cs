using System.Net;
using System.Text;
using Pipeline.Client;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Uploads;

/// <summary>Uploads and compactions over HTTP.</summary>
public sealed class GrowingDatasetTests(OneApp one) : IClassFixture<OneApp>
{
    private readonly RunningApp _app = one.App;

    [Theory]
    [InlineData("slash1", "city=N%252FA/a.csv")]
    [InlineData("slash2", "city=N%2FA/a.csv")]
    [InlineData("slash3", "city%3DN%252FA%2Fa.csv")]
    public async Task Upload_PartitionValueWithASlash_KeepsIt(string dataset, string path)
    {
        await _app.UploadAsync(dataset, path, "id\n1\n"u8.ToArray());
        await SendAsync(HttpMethod.Post, $"{dataset}/complete");

        var rows = await _app.RunAsync(
            $$"""{ "kind": "batch", "name": "read", "tables": { "t": "{{dataset}}" }, "query": "select city from t" }""");

        Assert.Equal("N/A", rows.Rows[0][0].GetString());
    }

    [Fact]
    public async Task Upload_IdenticalLargeFilesAtOnce_StoresEach()
    {
        using var folder = TaskFolder.Create();
        using (var large = File.Create(folder.File("large"))) large.SetLength(PipelineClient.MaxFileBytes + 1);
        var client = new PipelineClient(_app.Http);
        var upload = new DatasetUpload("twins", TextOptions.None);
        var hasPart = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sent = 0L;
        var first = client.SendFileAsync(upload, "a.dat", folder.File("large"), bytes =>
        {
            if ((sent += bytes) > PipelineClient.MaxFileBytes / 4) hasPart.TrySetResult();
        }, default);
        await Task.WhenAny(first, hasPart.Task);

        // The second file is held once it has counted the parts that are there, until the first one has removed them.
        var second = await client.SendFileAsync(upload, "b.dat", folder.File("large"), _ => first.Wait(), default);

        Assert.All([await first, second], file => Assert.Equal(PipelineClient.MaxFileBytes + 1, file.Length));
    }

    [Fact]
    public async Task Abort_DeletesTheFilesOfThatUploadOnly()
    {
        await _app.UploadAsync("aborted", "a.csv?upload=00000000000a", "id\n1\n"u8.ToArray());
        await _app.UploadAsync("aborted", "b.csv?upload=00000000000b", "id\n2\n"u8.ToArray());

        await SendAsync(HttpMethod.Delete, "aborted/uploads/00000000000a");

        Assert.StartsWith("b.csv", Path.GetFileName(
            Assert.Single(Directory.GetFiles(Path.Combine(_app.Root, "store", "datasets", "aborted")))), StringComparison.Ordinal);
        using var invalid = await _app.Http.DeleteAsync("api/datasets/aborted/uploads/a");
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
    }

    [Fact]
    public async Task Compact_DuringTheGracePeriodOfAnother_RunsAtOnce()
    {
        var client = new PipelineClient(_app.Http);
        for (var round = 0; round < 2; round++)
        {
            for (var i = 0; i < 16; i++)
                await _app.UploadAsync("small", $"{round}-{i}.csv", Encoding.UTF8.GetBytes($"id\n{(16 * round) + i}\n"));

            await SendAsync(HttpMethod.Post, "small/compact");

            var compacted = await Poll.UntilAsync(() => client.GetDatasetAsync("small"), dataset => dataset.Files == 1);
            Assert.Equal(16 * (round + 1), compacted.Rows);
        }

        Assert.Equal(32, Assert.Single(await client.GetDatasetFilesAsync("small")).Sources!.Count);
    }

    [Fact]
    public async Task Compact_AClusteredTable_SortsIt()
    {
        var client = new PipelineClient(_app.Http);
        await QueryAsync("create table sorted cluster by (id) as from (values (3), (1)) v(id)");
        await QueryAsync("insert into sorted values (2)");

        await SendAsync(HttpMethod.Post, "sorted/compact");

        Assert.Equal(["id"], (await Poll.UntilAsync(() => client.GetDatasetAsync("sorted"), dataset => dataset.Files == 1)).ClusterColumns);
        Assert.Equal([1, 2, 3], (await QueryAsync("from sorted")).Rows.Select(row => row[0].GetInt32()));

        Task<JobResult> QueryAsync(string sql) => _app.RunAsync($$"""{ "kind": "batch", "name": "sorted", "query": "{{sql}}" }""");
    }

    [Fact]
    public async Task Import_OfACopiedFileWithTwoDigitYears_CountsItsHint()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_app.Root, "store", "datasets", "years")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "a.csv"), "id,built\n1,17.06.47\n");

        using var response = await _app.Http.PostAsync("api/datasets/years/complete", null);

        var client = new PipelineClient(_app.Http);
        var id = (await response.Content.ReadFromJsonAsync<JobAccepted>())!.Id;
        var job = await Poll.UntilAsync(() => client.GetJobAsync(id), seen => seen.Output is not null);
        Assert.Equal(1, job.Output!.Statistics["filesWithHints"]);
    }

    private async Task SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"api/datasets/{path}");
        using var response = await _app.Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
