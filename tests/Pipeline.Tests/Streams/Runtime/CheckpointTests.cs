using System.Security.Cryptography;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>Checkpoints of a large state write what has changed, and are compacted while the partition continues.</summary>
[Trait("Tier", "Full")]
public abstract class CheckpointTests(bool hasLeases) : IDisposable
{
    private const string Counts = "select symbol, count(*) as n from trades group by symbol, tumble(time, '1 day')";
    private const int Keys = 40_000;

    private static readonly StreamPlace s_place = new("counts", 1, StreamStage.Input, 0);

    private readonly StreamBed _bed = new(1, hasLeases);
    private readonly List<string> _symbols = [];

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("")]
    [InlineData(""", "deduplicate": { "by": ["id"], "within": "1h" } """)]
    public async Task Commits_ForOneKeyOfMany_WriteNoSecondSnapshot(string more)
    {
        var snapshots = 0;
        _bed.Store.Before = call =>
        {
            if (call.Method == "PUT" && call.Path.Contains("snapshot", StringComparison.Ordinal))
                Interlocked.Increment(ref snapshots);
            return Task.CompletedTask;
        };
        await using (var host = await StartAsync(more))
        {
            for (var commit = 0; commit < 80; commit++)
                await CommitAsync(host, "hot");
            await UntilAsync(host, state => state.Snapshot is not null && state.Deltas.Count < 32);
        }

        Assert.Equal(1, snapshots);
        await AssertCountsAsync();
    }

    [Fact]
    public async Task Commits_WhileASnapshotIsWritten_DoNotWaitForIt()
    {
        var (writing, release) = HoldSnapshot();
        await using (var host = await StartAsync())
        {
            await CommitAsync(host, "hot");
            await writing.WaitAsync(TimeSpan.FromMinutes(2));
            for (var commit = 0; commit < 5; commit++)
                await CommitAsync(host, _symbols[commit]);
            Assert.Equal((null, _symbols.Count - 1), ((await StateAsync()).Snapshot, (await StateAsync()).LastSequence));

            release.SetResult();
            await UntilAsync(host, state => state.Snapshot is not null);
            Assert.Equal(5, (await StateAsync()).Deltas.Count);
        }

        await AssertCountsAsync();
    }

    [Fact]
    public async Task Erase_WhileASnapshotIsWritten_DiscardsThatSnapshot()
    {
        var (writing, release) = HoldSnapshot();
        await using (var host = await StartAsync())
        {
            await CommitAsync(host, "hot");
            var path = await writing.WaitAsync(TimeSpan.FromMinutes(2));
            Assert.Empty(await host.Subjects.EraseAsync("counts", new([new SubjectKey("symbol", _symbols[0])]), default));
            _symbols.RemoveAt(0);
            var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _bed.Store.After = call => Task.FromResult(call.Path == path && written.TrySetResult());

            release.SetResult();
            await written.Task.WaitAsync(TimeSpan.FromMinutes(2));

            await UntilAsync(host, _ => !File.Exists(Path.Combine(_bed.Folder, StateStore.Container, path)));
        }

        await AssertCountsAsync();
    }

    [Fact]
    public async Task Snapshot_OlderThanOneThatACommitWroteMeanwhile_IsDiscarded()
    {
        var (writing, release) = HoldSnapshot();
        await using (var host = await StartAsync())
        {
            await CommitAsync(host, "hot");
            var path = await writing.WaitAsync(TimeSpan.FromMinutes(2));
            // A commit writes its own snapshot if a quarter of the state is new.
            var first = _symbols.Count;
            for (var i = 0; i < Keys / 2; i++) Trade($"new{i}");
            _bed.Time.Advance(TimeSpan.FromMilliseconds(250));
            await host.DeliverAsync(0, first, Keys / 2);
            await UntilAsync(host, state => state.Snapshot is not null);
            var written = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _bed.Store.After = call => Task.FromResult(call.Path == path && written.TrySetResult());

            release.SetResult();
            await written.Task.WaitAsync(TimeSpan.FromMinutes(2));

            var file = Path.Combine(_bed.Folder, StateStore.Container, path);
            await UntilAsync(host, state => state.Snapshot?.Path == path || !File.Exists(file));
        }

        await AssertCountsAsync();
    }

    [Fact]
    public async Task Snapshot_FailingInTheBackground_IsWrittenByACommit()
    {
        _bed.Store.Before = call =>
            call.Method == "PUT" && call.Path.Contains(StateStore.Compacted, StringComparison.Ordinal)
            ? throw new IOException("The compaction fails by order of the test.")
            : Task.CompletedTask;
        await using (var host = await StartAsync())
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            while ((await StateAsync()).Snapshot is null && !timeout.IsCancellationRequested)
                await CommitAsync(host, "hot");
            Assert.NotNull((await StateAsync()).Snapshot);
        }

        await AssertCountsAsync();
    }

    private (Task<string> Writing, TaskCompletionSource Release) HoldSnapshot()
    {
        var writing = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _bed.Store.Before = call => call.Method == "PUT" && call.Path.Contains("snapshot", StringComparison.Ordinal)
            && writing.TrySetResult(call.Path)
            ? release.Task
            : Task.CompletedTask;
        return (writing.Task, release);
    }

    // One commit with a delta of more than a megabyte.
    private async Task<StreamHost> StartAsync(string more = "")
    {
        for (var i = 0; i < Keys; i++)
            Trade(Convert.ToHexString(SHA256.HashData(BitConverter.GetBytes(i)), 0, 20));
        var host = _bed.Host();
        await host.PutAsync("counts", StreamBed.Spec(Counts, StreamBed.Local + more));
        await host.DeliverAsync(0, 0, Keys);
        return host;
    }

    private void Trade(string symbol)
    {
        _bed.Trade(0, _symbols.Count, symbol, 1, 0);
        _symbols.Add(symbol);
    }

    private async Task CommitAsync(StreamHost host, string symbol)
    {
        Trade(symbol);
        _bed.Time.Advance(TimeSpan.FromMilliseconds(250));
        await host.DeliverAsync(0, _symbols.Count - 1, 1);
    }

    private async Task<PartitionState> StateAsync() => (await new StateStore(_bed.Store, _bed.Time).LoadAsync(s_place, default)).State;

    private Task UntilAsync(StreamHost host, Func<PartitionState, bool> holds) =>
        Poll.UntilAsync(StateAsync, holds, PollOptions.Every(10, () => host.TickAsync()));

    // From the files alone.
    private async Task AssertCountsAsync()
    {
        await using var host = _bed.Host();
        var reads = _bed.Hubs.Reads;
        await host.Runtime.FlushAsync("counts", default);
        Assert.Equal(reads, _bed.Hubs.Reads);
        Assert.Equal(_symbols.CountBy(s => s).Select(c => $"[\"{c.Key}\",{c.Value}]").Order(StringComparer.Ordinal), _bed.Sink.Rows());
    }

    [Trait("Tier", "Long")]
    public sealed class InOneProcess() : CheckpointTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : CheckpointTests(hasLeases: true);
}
