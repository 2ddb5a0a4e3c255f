using System.Security.Cryptography;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Grid;
using Pipeline.Grid.Splitting;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.EndToEnd.Storage;

/// <summary>Two writers of a blob that is named by its content. The second finishes after the first has staged its blocks.</summary>
public sealed class IdenticalWriteTests(AzuriteFixture fixture) : IClassFixture<AzuriteFixture>
{
    private readonly byte[] _content = RandomNumberGenerator.GetBytes(1_000);

    private string Sha256 => Convert.ToHexStringLower(SHA256.HashData(_content));

    [Fact]
    public async Task SharedFile_OfTwoGridJobs_IsPublishedByBoth()
    {
        var store = await ConnectAsync();
        await store.WriteAsync(DatasetFolders.Container, "shared/m.wasm", new MemoryStream(_content), WriteCondition.None, default);

        await RaceAsync(async writer =>
        {
            var files = new SharedFiles(writer);
            await files.PlaceOfAsync("shared/m.wasm", default);
            Assert.Equal((Sha256, _content.Length), (files.All[0].Sha256, files.All[0].Length));
        });

        Assert.Equal(_content, await store.ReadAllAsync(GridFiles.Container, GridFiles.Shared(Sha256), default));
    }

    [Fact]
    public async Task Part_OfTwoUploads_IsAcceptedFromBoth()
    {
        await RaceAsync(writer =>
            new FileParts(writer).WriteAsync("parts", Sha256, 0, new CountingStream(new MemoryStream(_content)), default));

        Assert.Equal(_content.Length, await new FileParts(await ConnectAsync()).LengthAsync("parts", Sha256, default));
    }

    private async Task RaceAsync(Func<IObjectStore, Task> write)
    {
        var overtaking = new BeforeBlockList(async () => await write(await ConnectAsync()));
        await write(await ConnectAsync(overtaking));
        Assert.True(overtaking.HasRun);
    }

    private async Task<IObjectStore> ConnectAsync(HttpPipelinePolicy? policy = null)
    {
        var options = BlobObjectStore.ClientOptions();
        if (policy is not null) options.AddPolicy(policy, HttpPipelinePosition.PerCall);
        return new BlobObjectStore(new BlobServiceClient((await fixture.GetAsync()).ConnectionString, options));
    }

    private sealed class BeforeBlockList(Func<Task> action) : HttpPipelinePolicy
    {
        public bool HasRun { get; private set; }

        public override async ValueTask ProcessAsync(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline)
        {
            if (!HasRun && message.Request.Uri.Query.Contains("comp=blocklist", StringComparison.Ordinal))
            {
                HasRun = true;
                await action();
            }

            await ProcessNextAsync(message, pipeline);
        }

        public override void Process(HttpMessage message, ReadOnlyMemory<HttpPipelinePolicy> pipeline) => throw new NotSupportedException();
    }
}
