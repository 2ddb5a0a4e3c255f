using System.Text;
using System.Text.Json;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Moq;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Infra;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads;

public sealed class BlobUploadsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly IObjectStore _store;
    private readonly Mock<DurableTaskClient> _client = new("test");
    private readonly BlobUploads _uploads;

    public BlobUploadsTests()
    {
        _store = new DirectoryObjectStore(_folder.Path);
        var receipts = new JobReceipts(_store, TimeProvider.System);
        var specs = new JobSpecs(_store, TimeProvider.System);
        var jobs = new JobService([], specs, _store, new NoDataPolicy(), TimeProvider.System);
        _uploads = new BlobUploads(
            new InboxFunctions(jobs, new ScheduleService(jobs, specs, new ScheduleStore(_store), TimeProvider.System, NullLogger<ScheduleService>.Instance), receipts, _store, NullLogger<InboxFunctions>.Instance),
            new UploadWatch(null!, new ImportReceipts(_store), null!, new UploadManifests(_store, null!), NullLogger<UploadWatch>.Instance),
            new Subscriptions(jobs, receipts, _store, NullLogger<Subscriptions>.Instance), _store, NullLogger<BlobUploads>.Instance);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Read_EventGridsArray_NamesContainerAndPath() => Assert.Equal(
        [("datasets", "sales/day=1/part 0.parquet"), ("jobs", "inbox/a.json")],
        _uploads.Read($"[{Created("datasets", "sales/day=1/part 0.parquet")},{Created("jobs", "inbox/a.json")}]"));

    [Fact]
    public void Read_CloudEvent_IsUnderstoodToo() => Assert.Equal(
        [("datasets", "x/y")],
        _uploads.Read("""{"specversion":"1.0","type":"Microsoft.Storage.BlobCreated","subject":"/blobServices/default/containers/datasets/blobs/x/y"}"""));

    [Theory]
    [InlineData("not json")]
    [InlineData("[1, null, \"text\", {}]")]
    [InlineData("""{"eventType":"Microsoft.Storage.BlobDeleted","subject":"/blobServices/default/containers/datasets/blobs/x"}""")]
    [InlineData("""{"eventType":"Microsoft.Storage.BlobCreated","subject":"/queueServices/default/x"}""")]
    [InlineData("""{"eventType":"Microsoft.Storage.BlobCreated","subject":"/blobServices/default/containers//blobs/x"}""")]
    [InlineData("""{"eventType":"Microsoft.Storage.BlobCreated","subject":7}""")]
    public void Read_WhatIsNoUpload_IsLeftOut(string body) => Assert.Empty(_uploads.Read(body));

    [Fact]
    public async Task Run_UploadToADataset_TellsItsWatch()
    {
        await RunAsync(Created("datasets", "sales/part-0.parquet"));

        _client.Verify(c => c.RaiseEventAsync("upload-sales", "Uploaded", false, It.IsAny<CancellationToken>()));
    }

    [Fact]
    public async Task Run_SpecInTheInbox_IsTakenAsByTheTrigger()
    {
        await WriteAsync("jobs", "inbox/bad.json", "{}");

        await RunAsync(Created("jobs", "inbox/bad.json"));

        Assert.Contains(await ListAsync("jobs"), path => path.StartsWith("receipts/inbox/bad", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Run_RestoredBlobs_StartOnlyWhatWasPendingAtTheBackup()
    {
        var manifest = JsonSerializer.Serialize(new UploadManifest("sales", "f", 1, 1), StoredJson.Options);
        // In the order in which they were written. The specs are not valid, so each start leaves a receipt.
        string[] paths =
        [
            "jobs/subscriptions/due.json", "jobs/subscriptions/done.json", "jobs/inbox/done.json", "jobs/receipts/inbox/done.json",
            "jobs/inbox/due.json", "datasets/sales/a.parquet", "jobs/uploads/sales/f.json", "datasets/new/a.parquet",
            $"jobs/receipts/subscriptions/done/{Fingerprint.Of("subscriptions/done.json", "old", "f")}.json",
            "jobs/subscriptions/later.json",
        ];
        var blobs = paths.Select((path, i) =>
        {
            var file = new FileInfo(_folder[path]);
            file.Directory!.Create();
            File.WriteAllText(file.FullName, path switch
            {
                "jobs/uploads/sales/f.json" => manifest,
                "jobs/receipts/inbox/done.json" => """{ "sourceVersion": "old" }""",
                _ => "{}",
            });
            file.LastWriteTimeUtc = DateTime.UnixEpoch.AddDays(i);
            return new ObjectInfo(path.Split('/')[0], path.Split('/', 2)[1], file.Length, "old", file.LastWriteTimeUtc);
        }).ToList();
        Directory.CreateDirectory(_folder[".store"]);
        RestoredFiles.Write(_folder[RestoredFiles.Path], blobs);

        await RunAsync([.. blobs.Select(blob => Created(blob.Container, blob.Path))]);

        Assert.Equal(
            ["receipts/inbox/due.json", $"receipts/subscriptions/due/{Fingerprint.Of("subscriptions/due.json", "old", "f")}.json"],
            await _store.ListAsync("jobs", "", default).Where(file => !file.IsRestored).Select(file => file.Path).ToListAsync());
        _client.Verify(c => c.RaiseEventAsync("upload-new", "Uploaded", false, It.IsAny<CancellationToken>()));
        _client.Verify(c => c.RaiseEventAsync("upload-sales", "Uploaded", false, It.IsAny<CancellationToken>()), Times.Never);
    }

    [Fact]
    public async Task Run_BlobThatIsGone_IsNoFault() => await RunAsync(Created("jobs", "inbox/gone.json"), Created("jobs", "uploads/gone.json"), Created("results", "x"));

    [Fact]
    public async Task Run_OneThatFails_HoldsBackNoOtherAndComesAgain()
    {
        _client.Setup(c => c.RaiseEventAsync("upload-bad", It.IsAny<string>(), It.IsAny<object>(), It.IsAny<CancellationToken>())).ThrowsAsync(new InvalidOperationException("the hub is away"));

        var error = await Assert.ThrowsAsync<AggregateException>(() => RunAsync(Created("datasets", "bad/x.parquet"), Created("datasets", "good/x.parquet")));

        Assert.Contains("the hub is away", Assert.Single(error.InnerExceptions).Message, StringComparison.Ordinal);
        _client.Verify(c => c.RaiseEventAsync("upload-good", "Uploaded", false, It.IsAny<CancellationToken>()));
    }

    [Fact]
    public async Task Run_EveryBlobTrigger_HasItsPlace()
    {
        // A trigger that is added must be added here too: in a private network nothing else tells of its uploads.
        var paths = AppFunction.All.Select(function => function.Trigger).OfType<Microsoft.Azure.Functions.Worker.BlobTriggerAttribute>().Select(trigger => trigger.BlobPath);
        Assert.Equal(["datasets/{path}", "jobs/inbox/{name}", "jobs/uploads/{name}"], paths.Order(StringComparer.Ordinal));
        await WriteAsync("jobs", "uploads/empty.json", "null");

        var error = await Assert.ThrowsAsync<AggregateException>(() => RunAsync(Created("jobs", "uploads/empty.json")));

        Assert.Contains("jobs/uploads/empty.json is empty", Assert.Single(error.InnerExceptions).Message, StringComparison.Ordinal);
    }

    private Task RunAsync(params string[] events) => _uploads.RunAsync([.. events.Select(e => $"[{e}]")], _client.Object, CancellationToken.None);


    private static string Created(string container, string path) =>
        $$"""{"eventType":"Microsoft.Storage.BlobCreated","subject":"/blobServices/default/containers/{{container}}/blobs/{{path}}"}""";

    private Task WriteAsync(string container, string path, string text) =>
        _store.WriteAsync(container, path, new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, CancellationToken.None);

    private async Task<List<string>> ListAsync(string container)
    {
        var paths = new List<string>();
        await foreach (var blob in _store.ListAsync(container, "", CancellationToken.None))
        {
            paths.Add(blob.Path);
        }

        return paths;
    }
}
