using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>
/// A copied blob becomes rows or a job exactly once, or is listed, although notifications are lost, repeated and reordered, tasks die
/// between two writes, and the app restarts.
/// </summary>
public sealed class ArrivalPropertyTests
{
    private const string Subscribed =
        """{ "kind": "batch", "name": "ids", "tables": { "t": "t" }, "query": "select id from t order by id" }""";
    private const string Once = """{ "kind": "batch", "name": "once", "query": "select 1" }""";

    private readonly ConcurrentQueue<string> _written = new();
    private readonly List<string> _notifications = [];
    private int _writesUntilCrash;

    public static TheoryData<int> Seeds => TestTier.Seeds(12, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Deliveries_WithUnreliableNotificationsAndRestarts_AreLoadedOnceOrListed(int number)
    {
        var seed = TestTier.Seed(0) + number;
        var random = new Random(seed);
        var faults = new Random(~seed);
        await using var app = await ArrivalApp.StartAsync();
        app.Store.After = AfterWrite;
        var writers = new RandomWriters(app, random, () => DisturbAsync(app, faults), _written.Enqueue);
        await app.CopyAsync("jobs/subscriptions/ids.json", Subscribed);

        foreach (var (round, deliveries) in new[] { writers.First, writers.All, writers.All }.Index())
        {
            await app.CopyAsync($"jobs/inbox/{round}.json", Once);
            _written.Enqueue($"jobs/inbox/{round}.json");
            random.Shuffle(deliveries);
            foreach (var deliver in deliveries)
            {
                await deliver();
                await DisturbAsync(app, faults);
            }

            Volatile.Write(ref _writesUntilCrash, 0);
            await app.SettleAsync();
            var unloaded = await app.UnloadedAsync("t");
            Assert.Empty(unloaded.ExceptBy(writers.Listed, file => file.Path).Select(file => new InvalidDataException($"{file}")));
            Assert.Equal(writers.Listed, unloaded.Select(file => file.Path).Order(StringComparer.Ordinal));
            Assert.Equal(writers.Ids, await app.IdsAsync("t"));
            Assert.Equal(round + 1, (await app.JobsAsync("once")).Count);
            var last = (await app.JobsAsync("ids"))[0];
            Assert.True(last.Status == JobStatus.Completed, last.Error?.Message);
            var seen = await app.GetAsync<JobResult>($"api/jobs/{last.Id}/result?top=1000");
            Assert.Equal(writers.Ids, seen.Rows.Select(row => row[0].GetInt64()));
        }
    }

    // The app's own blobs have notifications too.
    private Task AfterWrite(StorageRequest call)
    {
        var isOfArrival = call.Container == "datasets" || call.Path.Split('/')[0] is "inbox" or "uploads" or "receipts";
        if (!isOfArrival) return Task.CompletedTask;
        if (call is { Method: "PUT", Container: "jobs" }) _written.Enqueue($"jobs/{call.Path}");
        return Interlocked.Decrement(ref _writesUntilCrash) == 0 ? throw new StorageClient.KilledException() : Task.CompletedTask;
    }

    private async Task DisturbAsync(ArrivalApp app, Random random)
    {
        while (_written.TryDequeue(out var blob)) _notifications.AddRange(Enumerable.Repeat(blob, random.Next(3)));
        for (var count = random.Next(_notifications.Count + 1); count > 0; count--)
        {
            var next = random.Next(_notifications.Count);
            await app.NotifyAsync(_notifications[next]);
            _notifications.RemoveAt(next);
        }

        if (random.Next(8) == 0) Volatile.Write(ref _writesUntilCrash, random.Next(1, 6));
        if (random.Next(5) == 0) await app.SweepAsync();
        if (random.Next(15) == 0) await app.RestartAsync();
    }
}
