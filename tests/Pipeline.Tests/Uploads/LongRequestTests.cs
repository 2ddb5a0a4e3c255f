using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Client;
using Pipeline.Storage;
using Pipeline.Tests.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Uploads;

/// <summary>Requests that continue in the background, and the limit on concurrent uploads, over the real host.</summary>
[Trait("Tier", "Full")]
public sealed class LongRequestTests(WholeApp app) : IClassFixture<WholeApp>
{
    [Fact]
    public async Task PartsAndDeletion_InTheBackground_GiveTheResponsesOfTheRequests()
    {
        using var handler = new Background();
        using var client = new PipelineClient(PipelineClient.CreateHttp(app.Host.BaseAddress, app.Host.FunctionKey, handler));
        var upload = new DatasetUpload("numbers", TextOptions.None);
        var sha256 = await SendPartsAsync(client, "numbers", Parquet());

        var file = await client.UploadFileAsync(upload, "a b.parquet", null, sha256);
        await client.CompleteUploadAsync(upload, default);

        Assert.Equal("numbers/a b.parquet", file.Path);
        Assert.Equal(["n"], file.Columns!);
        Assert.Equal(0, await client.GetPartsAsync("numbers", sha256));
        Assert.Equal(1_000, (await client.GetDatasetFilesAsync("numbers")).Sum(one => one.Rows));

        await client.DeleteDatasetAsync("numbers");

        Assert.Empty(await app.Host.Services.GetRequiredService<IObjectStore>().ListAsync("datasets", "numbers/", default)
            .Where(one => one.Path.EndsWith(".parquet", StringComparison.Ordinal) && one.Path != DeltaPath.Checkpoint("numbers", 2))
            .ToListAsync());
        Assert.Equal(2, handler.Started);
        await Assert.ThrowsAsync<PipelineException>(() => client.DeleteDatasetAsync("never-there"));
    }

    [Fact]
    public async Task Parts_WithAnotherChecksum_AreRejectedThroughTheOperation()
    {
        using var handler = new Background();
        using var client = new PipelineClient(PipelineClient.CreateHttp(app.Host.BaseAddress, app.Host.SubmitterKey, handler));
        var sha256 = await SendPartsAsync(client, "wrong", Parquet(), new string('0', 64));

        var error = await Assert.ThrowsAsync<PipelineException>(
            () => client.UploadFileAsync(new DatasetUpload("wrong", TextOptions.None), "a.parquet", null, sha256));

        Assert.Contains("could not be assembled", error.Message, StringComparison.Ordinal);
        Assert.Equal((1, 0), (handler.Started, await client.GetPartsAsync("wrong", sha256)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("respond-async")]
    public async Task Parts_OfAClientThatWaitsOrOfASmallFile_AreAssembledInTheRequest(string? preference)
    {
        var dataset = $"inline{preference}";
        using var client = new PipelineClient(app.Host.BaseAddress, app.Host.SubmitterKey);
        var content = Parquet();
        var sha256 = await SendPartsAsync(client, dataset, content);
        // A part of a client with another part size.
        await client.UploadPartAsync(dataset, sha256, 10, new ReadOnlyMemoryContent(content.AsMemory(10, 10)));
        using var http = app.Client(app.Host.SubmitterKey);
        if (preference is not null) http.DefaultRequestHeaders.Add("Prefer", preference);

        using var response = await http.PutAsync(new Uri($"api/datasets/{dataset}/files/a.parquet?sha256={sha256}", UriKind.Relative),
            null);

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
    }

    [Fact]
    public async Task Operation_OfARequestWithAKeyInItsUrl_DoesNotStoreTheKey()
    {
        using var client = new PipelineClient(app.Host.BaseAddress, app.Host.SubmitterKey);
        var sha256 = await SendPartsAsync(client, "keyed", Parquet());
        using var http = app.Client();
        http.DefaultRequestHeaders.Add("Prefer", "respond-async, wait=0");

        using var response = await http.PutAsync(
            new Uri($"api/datasets/keyed/files/a.parquet?sha256={sha256}&code={app.Host.SubmitterKey}", UriKind.Relative), null);

        var id = response.Headers.Location!.OriginalString.Split('/')[^1];
        var instance = await http.GetStringAsync(
            new Uri($"runtime/webhooks/durabletask/instances/operation-{id}?code={app.Host.MasterKey}", UriKind.Relative));
        Assert.Contains(sha256, instance, StringComparison.Ordinal);
        Assert.DoesNotContain(app.Host.SubmitterKey, instance, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upload_BeyondTheLimit_WaitsUnreadWhileOtherRequestsAreServed()
    {
        await using var limited = new WholeApp { Settings = new Dictionary<string, string?> { [UploadGate.Setting] = "1" } };
        await limited.InitializeAsync();
        // A client that expects 100 Continue sends its body when the app begins to read it.
        using var http = new HttpClient(new SocketsHttpHandler { Expect100ContinueTimeout = TimeSpan.FromMinutes(5) })
        {
            BaseAddress = limited.Host.BaseAddress,
            Timeout = TimeSpan.FromMinutes(5),
            DefaultRequestHeaders = { { "x-functions-key", limited.Host.FunctionKey }, { "Expect", "100-continue" } },
        };
        using HeldContent first = new(), second = new();
        var firstResponse = http.PutAsync(new Uri("api/datasets/one/files/a.csv", UriKind.Relative), first);
        await first.Started.Task.WaitAsync(TimeSpan.FromMinutes(2));
        var secondResponse = http.PutAsync(new Uri("api/datasets/two/files/a.csv", UriKind.Relative), second);
        second.Released.SetResult();
        for (var i = 0; i < 10; i++)
            await http.GetStringAsync(new Uri("api/datasets", UriKind.Relative));

        Assert.False(second.Started.Task.IsCompleted);
        first.Released.SetResult();
        Assert.All(await Task.WhenAll(firstResponse, secondResponse), one => Assert.Equal(HttpStatusCode.Created, one.StatusCode));
    }

    private static byte[] Parquet()
    {
        using var folder = new TemporaryFolder();
        using (var duck = new DuckDb())
            duck.Write("select range as n from range(1000)", folder["a.parquet"]);
        return File.ReadAllBytes(folder["a.parquet"]);
    }

    private static async Task<string> SendPartsAsync(PipelineClient client, string dataset, byte[] content, string? sha256 = null)
    {
        sha256 ??= Convert.ToHexStringLower(SHA256.HashData(content));
        await client.UploadPartAsync(dataset, sha256, 0, new ReadOnlyMemoryContent(content.AsMemory(0, 100)));
        await client.UploadPartAsync(dataset, sha256, 100, new ReadOnlyMemoryContent(content.AsMemory(100)));
        return sha256;
    }

    /// <summary>Has even small requests run in the background.</summary>
    private sealed class Background : DelegatingHandler
    {
        public int Started { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.Add("Prefer", "wait=0");
            var response = await base.SendAsync(request, cancellationToken);
            if (response.StatusCode == HttpStatusCode.Accepted && request.Method != HttpMethod.Get) Started++;
            return response;
        }
    }

    private sealed class HeldContent : HttpContent
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            // Enough that the server's minimum data rate allows a long wait for the rest.
            await stream.WriteAsync(System.Text.Encoding.UTF8.GetBytes($"n\n{string.Concat(Enumerable.Repeat("1\n", 50_000))}"));
            await stream.FlushAsync();
            Started.SetResult();
            await Released.Task;
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
