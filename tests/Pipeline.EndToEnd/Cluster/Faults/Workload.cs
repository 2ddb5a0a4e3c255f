using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Pipeline.EndToEnd.Streams;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>
/// Clients that write while faults happen, and remember what was acknowledged. Each repeats a request that was not answered, at any member
/// that a load balancer would offer.
/// </summary>
internal sealed class Workload(EqualMembers cluster) : IDisposable
{
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(45);
    private static readonly string[] s_sleep = ["sh", "-c", "sleep 3"];

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, JobView> _jobs = new();
    private readonly ConcurrentQueue<int> _events = new();
    private readonly ConcurrentQueue<int> _uploads = new();
    private readonly int[] _inFlight = new int[3];
    private Task _running = Task.CompletedTask;
    private volatile int _withdrawn = -1;
    private int _turn;

    /// <summary>The HTTP requests that failed, oldest first.</summary>
    public ConcurrentQueue<string> FailedRequests { get; } = new();

    /// <summary>How many events, uploads and jobs have ended.</summary>
    public (int Events, int Uploads, int Jobs) Progress => _running.IsFaulted
        ? throw _running.Exception : (_events.Count, _uploads.Count, _jobs.Count);

    public async Task StartAsync()
    {
        var http = cluster.Members[0].Http;
        await TradeStream.PutAsync(http, "ids", """
            { "hub": "events", "columns": { "id": "BIGINT" }, "from": "earliest",
              "query": "select id from events", "sinks": [{ "dataset": "ids" }] }
            """);
        await TradeStream.PutAsync(http, "totals", """
            { "hub": "events", "columns": { "id": "BIGINT" }, "from": "earliest", "query": "select count(*) as n from events" }
            """);
        await Task.WhenAll(
            UploadAsync(0), QueryAsync("ledger", "create table ledger as select range as k, '' as jobs from range(2)"),
            QueryAsync("ticks", "create table ticks as select 0 as n"));
        await QueryAsync("view", "create materialized view doubled as select 2 * id as id from uploads");
        await RequestAsync(HttpMethod.Post, "api/jobs", """
            { "kind": "batch", "name": "tick", "schedule": "* * * * *", "query": "insert into ticks select 1" }
            """);
        _running = Task.WhenAll(
            RepeatAsync(1, SendAsync), RepeatAsync(3, UploadAsync), RepeatAsync(3, n => MergeAsync($"merge-a{n}", n)),
            RepeatAsync(3, n => MergeAsync($"merge-b{n}", n)),
            RepeatAsync(10, n => QueryAsync($"refresh{n}", "refresh materialized view doubled")),
            RepeatAsync(5, n => RunAsync($"command{n}", new { kind = "command", name = "sleep", command = s_sleep })));
    }

    /// <summary>Sends no more requests to a member, once those in flight have ended; -1 for none.</summary>
    public Task WithdrawAsync(int member)
    {
        _withdrawn = member;
        return member < 0
            ? Task.CompletedTask
            : cluster.UntilAsync(() => Task.FromResult(Volatile.Read(ref _inFlight[member])), count => count == 0);
    }

    /// <summary>Waits until no request is in flight that began before.</summary>
    public async Task SettleAsync()
    {
        for (var member = 0; member < _inFlight.Length; member++)
            await WithdrawAsync(member);
        await WithdrawAsync(-1);
    }

    /// <summary>Waits until every job has ended, and asserts that each acknowledged write is there once.</summary>
    public async Task<IReadOnlyCollection<JobView>> StopAndCheckAsync()
    {
        await _stop.CancelAsync();
        await cluster.UntilAsync(() => Task.FromResult(_running.IsCompleted), hasEnded => hasEnded);
        await _running;
        await RequestAsync(HttpMethod.Post, "api/schedules/tick/pause");
        await QueryAsync("refresh-last", "refresh materialized view doubled");
        var all = await cluster.UntilAsync(
            () => cluster.GetAsync<JobPage>(0, "api/jobs?top=1000"),
            page => page.Jobs.All(job => job.Status is JobStatus.Completed or JobStatus.Failed));

        Assert.Equal(
            Completed("merge-"),
            await cluster.ValuesAsync(0, "select * from (select unnest(split(jobs, ' ')) j from ledger) where j <> ''"));
        Assert.Equal([$"{Completed("tick-").Count}"], await cluster.ValuesAsync(1, "select count(*) - 1 from ticks"));
        Assert.NotEmpty(Completed("tick-"));
        Assert.Equal(Sorted(_uploads), await cluster.ValuesAsync(2, "from uploads"));
        Assert.Equal(Sorted(_uploads.Select(id => 2 * id)), await cluster.ValuesAsync(0, "from doubled"));

        // A send that was not acknowledged may be in the hub, so the hub's length is the measure.
        var state = await cluster.UntilAsync(
            () => TradeStream.StateAsync(cluster.Members[0].Http, "ids"), state => state is { Lag: 0, Alarms: [] });
        var logged = state.Partitions.Sum(partition => partition.SequenceNumber + 1);
        var rows = await cluster.UntilAsync(() => cluster.ValuesAsync(1, "from ids"), rows => rows.Count >= logged);
        Assert.Equal(logged, rows.Count);
        Assert.Empty(Sorted(_events).Except(rows));
        await cluster.UntilAsync(
            () => TradeStream.RowsAsync(cluster.Members[2].Http, "totals"), rows => rows.SequenceEqual([$"[{logged}]"]));
        return all.Jobs;

        List<string> Completed(string prefix) => [.. all.Jobs.Where(job => job.Status == JobStatus.Completed)
            .Select(job => job.Id).Where(id => id.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

        static List<string> Sorted(IEnumerable<int> ids) => [.. ids.Select(id => $"{id}").Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private async Task RepeatAsync(int pauseSeconds, Func<int, Task> write)
    {
        var stop = _stop.Token;
        for (var n = 1; !stop.IsCancellationRequested; n++)
        {
            await write(n);
            await Task.Delay(TimeSpan.FromSeconds(pauseSeconds), stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Senders get errors while the member with the hubs restarts.
    private async Task SendAsync(int n)
    {
        using var timeout = new CancellationTokenSource(s_requestTimeout);
        var ids = Enumerable.Range(n * 5, 5).ToList();
        if (await Record.ExceptionAsync(() => cluster.SendAsync(0, ids, timeout.Token)) is null)
            ids.ForEach(_events.Enqueue);
    }

    private async Task UploadAsync(int n)
    {
        await RequestAsync(HttpMethod.Put, $"api/datasets/uploads/files/{n}.csv", $"id\n{n}\n");
        await RequestAsync(HttpMethod.Post, "api/datasets/uploads/complete");
        _uploads.Enqueue(n);
    }

    private Task MergeAsync(string id, int n) => QueryAsync(
        id, $"merge into ledger l using (select {n % 2} as k) s on l.k = s.k when matched then update set jobs = jobs || ' {id}'");

    private Task QueryAsync(string id, string query) => RunAsync(id, new { kind = "batch", name = "write", query });

    private async Task RunAsync(string id, object spec)
    {
        await RequestAsync(HttpMethod.Post, $"api/jobs?id={id}", JsonSerializer.Serialize(spec), alsoFine: HttpStatusCode.Conflict);
        while (!_jobs.ContainsKey(id))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cluster.Token);
            var job = JsonSerializer.Deserialize<JobView>(await RequestAsync(HttpMethod.Get, $"api/jobs/{id}"), Responses.Json)!;
            if (job.Status is JobStatus.Completed or JobStatus.Failed)
                _jobs[id] = job;
        }
    }

    private async Task<string> RequestAsync(HttpMethod method, string path, string? body = null, HttpStatusCode? alsoFine = null)
    {
        while (true)
        {
            var member = Interlocked.Increment(ref _turn) % _inFlight.Length;
            Interlocked.Increment(ref _inFlight[member]);
            try
            {
                if (member == _withdrawn)
                    continue;
                using var timeout = new CancellationTokenSource(s_requestTimeout);
                using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
                using var response = await cluster.Members[member].Http.SendAsync(request, timeout.Token);
                var answer = await response.Content.ReadAsStringAsync(timeout.Token);
                if (response.IsSuccessStatusCode || response.StatusCode == alsoFine)
                    return answer;
                FailedRequests.Enqueue($"m{member} {method} {path}: {(int)response.StatusCode} {answer}");
            }
            catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
            {
                FailedRequests.Enqueue($"m{member} {method} {path}: {e.Message}");
            }
            finally
            {
                Interlocked.Decrement(ref _inFlight[member]);
            }

            await Task.Delay(TimeSpan.FromSeconds(1), cluster.Token);
        }
    }
}
