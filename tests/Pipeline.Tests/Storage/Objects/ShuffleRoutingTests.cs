using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class ShuffleRoutingTests
{
    [Fact]
    public async Task ShuffleFiles_AreInTheHostsAccount_ButAreListedReadAndDeletedWithTheirJob()
    {
        var (data, host) = (new MemoryStore(), new MemoryStore());
        var store = new TwoAccountObjectStore(data, host);
        var run = new JobRun("job", JobOrchestration.RunOf("seed", "job"));
        var (plan, earlier, routed) = ($"{run.Folder}plan.json", $"{BatchFiles.Shuffles(run)}0-0", $"{BatchFiles.Shuffles(run)}0-1");
        string[] all = [plan, earlier, routed];
        foreach (var path in all)
        {
            IObjectStore writer = path == earlier ? data : store;
            await writer.WriteAsync(JobFiles.Container, path, new MemoryStream([7]), WriteCondition.IfAbsent, default);
        }

        Assert.Equal([plan, earlier], await ListAsync(data, JobFiles.Container, ""));
        Assert.Equal([routed], await ListAsync(host, ShuffleRouting.Container, ""));
        foreach (var prefix in Enumerable.Range(0, routed.Length + 1).Select(length => routed[..length]))
            Assert.Equal(all.Where(path => path.StartsWith(prefix, StringComparison.Ordinal)), await ListAsync(store, "jobs", prefix));
        foreach (var file in await store.ListAsync(JobFiles.Container, "", default).ToListAsync())
        {
            Assert.Equal(file, await store.FindAsync(JobFiles.Container, file.Path, default));
            Assert.Equal(1, await store.ReadRangeAsync(JobFiles.Container, file.Path, 0, new byte[2], file.ETag, default));
            Assert.True(await store.DeleteAsync(JobFiles.Container, file.Path, default));
        }

        Assert.Empty(await ListAsync(store, JobFiles.Container, ""));
    }

    private static ValueTask<List<string>> ListAsync(IObjectStore store, string container, string prefix) =>
        store.ListSortedAsync(container, prefix, default).Select(file => file.Path).ToListAsync();
}
