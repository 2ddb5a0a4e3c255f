using System.Diagnostics;
using System.Net;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>
/// Under a seeded schedule of faults, every acknowledged write is there once, every job ends, a rolling restart fails no request, and each
/// fault that lasts raises its alarm. <c>PIPELINE_KILLS=all</c> runs each fault four times.
/// </summary>
public sealed class FaultScheduleTests(ITestOutputHelper output)
{
    private const string MemberUp = "pipeline_cluster_member_up";

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Cluster_UnderFaults_KeepsEveryAcknowledgedWriteOnce()
    {
        Requires.That(OperatingSystem.IsLinux(), "Signals and command jobs need Linux.");
        var (random, clock) = (new Random(Seeds.Next(output)), Stopwatch.StartNew());
        await using var cluster = await EqualMembers.StartAsync();
        using var workload = new Workload(cluster);
        await workload.StartAsync();
        Func<Task>[] faults = [FreezeAsync, CutOffAsync, LoseRepliesAsync, StopStorageAsync, RestartAsync];

        for (var round = 0; round < (Kills.All ? 4 : 1); round++)
        {
            random.Shuffle(faults);
            foreach (var fault in faults)
            {
                await ProgressAsync();
                output.WriteLine(
                    $"{clock.Elapsed:mm\\:ss} {fault.Method.Name}: {workload.Progress}, {workload.FailedRequests.Count} failed");
                await fault();
                for (var member = 0; member < cluster.Members.Count; member++)
                    await cluster.MetricAsync(member, "pipeline_up", "", 1);
            }
        }

        output.WriteLine($"{clock.Elapsed:mm\\:ss} checking: {workload.Progress}, {workload.FailedRequests.Count} failed");
        var jobs = await workload.StopAndCheckAsync();
        foreach (var job in jobs.Where(job => job.Status == JobStatus.Failed))
            output.WriteLine($"{job.Id}: {job.Error}");
        Assert.Contains(jobs, job => job is { Kind: "command", Status: JobStatus.Completed });
        var rejected = workload.FailedRequests.Where(failure => failure.Split(": ")[1].StartsWith('4')).ToList();
        Assert.True(rejected.Count == 0, $"Valid requests were rejected:\n{string.Join('\n', rejected)}");

        async Task ProgressAsync()
        {
            var before = workload.Progress;
            await cluster.UntilAsync(
                () => Task.FromResult(workload.Progress),
                now => now.Events > before.Events && now.Uploads > before.Uploads && now.Jobs > before.Jobs);
        }

        // Its leases and messages go to the others before it comes back.
        async Task FreezeAsync()
        {
            var victim = random.Next(1, 3);
            await workload.WithdrawAsync(victim);
            await cluster.Members[victim].Process.SignalAsync("STOP");
            await cluster.MetricAsync(0, MemberUp, $"m{victim}", 0);
            await Task.Delay(TimeSpan.FromSeconds(10), cluster.Token);
            await cluster.Members[victim].Process.SignalAsync("CONT");
            await workload.WithdrawAsync(-1);
            await cluster.MetricAsync(0, MemberUp, $"m{victim}", 1);
        }

        async Task CutOffAsync()
        {
            var victim = random.Next(3);
            cluster.Proxies[victim].IsDown = true;
            await ReportsOutageAsync(victim);
            await workload.WithdrawAsync(victim);
            await cluster.MetricAsync((victim + 1) % 3, MemberUp, $"m{victim}", 0);
            cluster.Proxies[victim].IsDown = false;
            await workload.WithdrawAsync(-1);
        }

        async Task LoseRepliesAsync()
        {
            foreach (var proxy in cluster.Proxies)
            {
                var own = new Random(random.Next());
                proxy.LosesReply = line =>
                {
                    lock (own) return line[0] is 'P' or 'D' && own.Next(8) == 0;
                };
            }

            await Task.Delay(TimeSpan.FromSeconds(15), cluster.Token);
            await ProgressAsync();
            foreach (var proxy in cluster.Proxies)
                proxy.LosesReply = null;
        }

        async Task StopStorageAsync()
        {
            foreach (var proxy in cluster.Proxies)
                proxy.IsDown = true;
            await Task.WhenAll([Task.Delay(TimeSpan.FromSeconds(20), cluster.Token), .. Enumerable.Range(0, 3).Select(ReportsOutageAsync)]);
            foreach (var proxy in cluster.Proxies)
                proxy.IsDown = false;
        }

        async Task RestartAsync()
        {
            await workload.SettleAsync();
            var failed = workload.FailedRequests.Count;
            foreach (var (index, member) in cluster.Members.Index())
            {
                await workload.WithdrawAsync(index);
                await member.Process.SignalAsync("TERM");
                await member.Process.Ended.WaitAsync(cluster.Token);
                await member.StartAsync(cluster.Token);
            }

            await workload.WithdrawAsync(-1);
            Assert.Empty(workload.FailedRequests.Skip(failed));
        }

        async Task ReportsOutageAsync(int member)
        {
            await cluster.MetricAsync(member, "pipeline_up", "", 0);
            var (http, began) = (cluster.Members[member].Http, clock.Elapsed);
            Assert.Contains("dotnet_process_memory", await http.GetStringAsync("api/metrics", cluster.Token), StringComparison.Ordinal);
            output.WriteLine($"m{member} was scraped in {(clock.Elapsed - began).TotalSeconds:F2} s");
            await cluster.UntilAsync(
                async () => (await http.GetAsync("api/health", cluster.Token)).StatusCode,
                status => status == HttpStatusCode.ServiceUnavailable);
        }
    }
}
