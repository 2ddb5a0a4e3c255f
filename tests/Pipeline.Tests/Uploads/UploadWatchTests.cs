using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Moq;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads;

/// <summary>When an upload counts as over, against a mocked context in which events come, or nothing does.</summary>
public class UploadWatchTests
{
    private const string Dataset = "sales";

    private readonly Mock<TaskOrchestrationContext> _context = new();
    private readonly List<string> _log = [];

    public UploadWatchTests()
    {
        _context.Setup(c => c.ContinueAsNew(Dataset, true)).Callback(() => _log.Add("again"));
        _context.Setup(c => c.CallActivityAsync(
            It.Is<TaskName>(n => n.Name == nameof(UploadWatch.CloseUpload)), It.IsAny<object>(), It.IsAny<TaskOptions>()))
            .Callback((TaskName _, object input, TaskOptions _) => _log.Add(Dataset.Equals(input) ? "close" : $"close {input}"))
                .Returns(Task.CompletedTask);
    }

    [Fact]
    public async Task Run_MarkerComes_ClosesAtOnce()
    {
        Comes(false, false, true);

        await UploadWatch.RunAsync(_context.Object, Dataset);

        Assert.Equal(["file", "file", "marker", "close"], _log);
    }

    [Fact]
    public async Task Run_NothingComesForTheQuietPeriod_ClosesWithoutAMarker()
    {
        Comes(false, null);

        await UploadWatch.RunAsync(_context.Object, Dataset);

        Assert.Equal(["file", "quiet", "close sales/pause"], _log);
    }

    [Fact]
    public async Task Run_AFileIsNotedDuringTheClosing_WaitsForTheEndOnceMore()
    {
        Comes(true, false);

        await UploadWatch.RunAsync(_context.Object, Dataset);

        Assert.Equal(["marker", "close", "file", "again"], _log);
    }

    [Fact]
    public async Task Run_ManyFiles_GoesOnWithANewHistoryAndClosesNothing()
    {
        Comes([.. Enumerable.Repeat<bool?>(false, 1000)]);

        await UploadWatch.RunAsync(_context.Object, Dataset);

        Assert.Equal("again", _log[^1]);
        Assert.InRange(_log.Count, 100, 500);
        Assert.DoesNotContain("close", _log);
    }

    [Theory]
    [InlineData("sales")]
    [InlineData("sales#eu")]
    [InlineData("Umsätze")]
    [InlineData("a-name-of-one-hundred-and-twenty-letters-a-name-of-one-hundred-and-twenty-letters-a-name-of-one-hundred-and-twenty-lette")]
    public async Task Notice_AnyDataset_ReachesItsWatchOnATaskHubThatLosesWhatComesBeforeTheStart(string dataset)
    {
        var client = new Mock<DurableTaskClient>("test");
        OrchestrationMetadata? watch = null;
        var heard = new List<bool>();
        client.Setup(c => c.GetInstanceAsync(It.IsAny<string>(), It.IsAny<CancellationToken>())).ReturnsAsync((string id, CancellationToken _) => watch?.InstanceId == id ? watch : null);
        client.Setup(c => c.ScheduleNewOrchestrationInstanceAsync(It.IsAny<TaskName>(), It.IsAny<object>(), It.IsAny<StartOrchestrationOptions>(), It.IsAny<CancellationToken>()))
            .ReturnsAsync((TaskName name, object input, StartOrchestrationOptions options, CancellationToken _) =>
            {
                Assert.Equal((nameof(UploadWatch), dataset), (name.Name, input));
                // As strict as the Durable Task Scheduler.
                Assert.Matches(@"^[ -~-[/\\#?]]{1,100}$", options.InstanceId);
                watch = new OrchestrationMetadata(name.Name, options.InstanceId!) { RuntimeStatus = OrchestrationRuntimeStatus.Pending };
                return options.InstanceId!;
            });
        client.Setup(c => c.WaitForInstanceStartAsync(It.IsAny<string>(), It.IsAny<CancellationToken>()))
            .ReturnsAsync((string id, CancellationToken _) => watch = new OrchestrationMetadata(nameof(UploadWatch), id) { RuntimeStatus = OrchestrationRuntimeStatus.Running });
        client.Setup(c => c.RaiseEventAsync(It.IsAny<string>(), "Uploaded", It.IsAny<object>(), It.IsAny<CancellationToken>())).Returns((string id, string _, object marker, CancellationToken _) =>
        {
            if (watch is { IsRunning: true } && watch.InstanceId == id)
                heard.Add((bool)marker);
            return Task.CompletedTask;
        });

        var uploads = new UploadWatch(null!, null!, null!, new UploadManifests(Mock.Of<IObjectStore>(), null!), null!);
        await uploads.NoticeAsync(Stream.Null, $"{dataset}/part-0.parquet", client.Object, default);
        await uploads.NoticeAsync(Stream.Null, $"{dataset}/_SUCCESS", client.Object, default);

        Assert.Equal([false, true], heard);
    }

    [Theory]
    [InlineData("sales/2026/a.parquet", true)]
    [InlineData("sales/_SUCCESS", true)]
    [InlineData("sales/bars.input-0.20260131T120000Z-20260131T120100Z.parquet", false)]
    [InlineData("sales/date=2026-01-31/bars.shuffle-12.20260131T120000000001Z-20260131T120100Z.3-000000000017.parquet", false)]
    [InlineData("sales/bars.compacted-0123456789ab-0001.parquet", false)]
    [InlineData("sales/_compaction.json", false)]
    [InlineData("sales/_windows/a.parquet.json", false)]
    public void Upload_IsDataThatSomebodyBrings_NotWhatStreamsAndCompactionWrite(string path, bool expected) =>
        Assert.Equal(expected, DatasetFolders.IsUploaded(path));

    // Each a file, or the marker (true), or 30 seconds of nothing (null).
    private void Comes(params bool?[] events)
    {
        var next = 0;
        _context.Setup(c => c.CreateTimer(UploadWatch.QuietPeriod, It.IsAny<CancellationToken>()))
            .Returns(() => events[next] is null ? Task.CompletedTask : new TaskCompletionSource().Task);
        _context.Setup(c => c.WaitForExternalEvent<bool>("Uploaded", It.IsAny<CancellationToken>())).Returns((string _, CancellationToken stopped) =>
        {
            if (next == events.Length) return new TaskCompletionSource<bool>().Task;
            var what = events[next++];
            _log.Add(what switch { true => "marker", false => "file", null => "quiet" });
            return what is { } marker ? Task.FromResult(marker) : Task.Delay(Timeout.Infinite, stopped).ContinueWith(
                _ => true, stopped, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        });
    }
}
