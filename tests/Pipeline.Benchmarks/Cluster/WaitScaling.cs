using System.Diagnostics;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Benchmarks.Cluster;

/// <summary>
/// How the task hub scales, apart from the processor: up to 16 members in this process, with one slot each, run tasks that wait for a
/// second, on storage that answers after 10 ms.
/// </summary>
internal static class WaitScaling
{
    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(10);

    public static async Task RunAsync(Run run, Figures figures, CancellationToken cancellationToken)
    {
        await using var cluster = await LocalCluster.StartAsync(cancellationToken);
        using var folder = new TemporaryFolder();
        var counter = new RequestCounter();
        var storage = cluster.Through(counter, s_latency);
        var table = new MarkdownTable("workers, tasks that wait 1 s", "tasks/s", "efficiency", "task hub requests per task");
        var hosts = new List<EmbeddedHost>();
        try
        {
            foreach (var workers in (int[])[1, 2, 4, 8, 16])
            {
                while (hosts.Count < workers)
                    hosts.Add(
                        await EmbeddedHost.StartAsync(Member(Path.Combine(folder.Path, $"{hosts.Count}"), storage), cancellationToken));
                await FanOutAsync(hosts[0], workers, 0, cancellationToken);
                var (tasks, before) = (workers * (run.Quick ? 4 : 20), counter.Total);
                var perSecond = tasks / await FanOutAsync(hosts[0], tasks, 1000, cancellationToken);
                var requests = (counter.Total - before).Hub / tasks;
                table.Row($"{workers}", Figures.Number(perSecond), $"{100 * perSecond / workers:0} %", Figures.Number(requests));
                figures.Add($"waiting_{workers}_tasks_per_s", perSecond);
            }

            var limit = 400 / await FanOutAsync(hosts[0], 400, 0, cancellationToken);
            table.Row("16, empty tasks", Figures.Number(limit), "", "");
            figures.Add("empty_tasks_per_s", limit);
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask()));
        }

        table.WriteTo(run.Output);
    }

    private static EmbeddedHostOptions Member(string root, string storage) => new()
    {
        Root = root,
        Url = new Uri("http://127.0.0.1:0"),
        FunctionTypes = [typeof(WaitingFunctions)],
        Configure = (_, _) => { },
        Logging = _ => { },
        StorageConnectionString = storage,
        Member = new MemberOptions { Roles = MemberRoles.Tasks },
        Settings = new Dictionary<string, string?> { [HostSettings.SlotsKey] = "1" },
    };

    private static async Task<double> FanOutAsync(EmbeddedHost host, int tasks, int milliseconds, CancellationToken cancellationToken)
    {
        var (client, clock) = (host.Member!.Hub.Client, Stopwatch.StartNew());
        var id = await client.ScheduleNewOrchestrationInstanceAsync(
            nameof(WaitingFunctions.FanOut), (int[])[tasks, milliseconds], cancellationToken);
        while (await client.GetInstanceAsync(id, cancellationToken) is not { IsCompleted: true })
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
        return clock.Elapsed.TotalSeconds;
    }
}

/// <summary>A fan-out of activities that use no processor time.</summary>
public static class WaitingFunctions
{
    /// <summary>Starts <c>input[0]</c> activities of <c>input[1]</c> milliseconds.</summary>
    [Function(nameof(FanOut))]
    public static Task FanOut([OrchestrationTrigger] TaskOrchestrationContext context, int[] input) =>
        Task.WhenAll(Enumerable.Range(0, input[0]).Select(_ => context.CallActivityAsync(nameof(Wait), input[1])));

    /// <summary>Waits.</summary>
    [Function(nameof(Wait))]
    public static Task Wait([ActivityTrigger] int milliseconds, CancellationToken cancellationToken) =>
        Task.Delay(milliseconds, cancellationToken);
}
