using System.Diagnostics;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Cluster;

namespace Pipeline.Benchmarks.Remote;

/// <summary>A cached query on one instance and on several, with the same load on each.</summary>
internal static class QueryScaling
{
    private const int ClientsPerInstance = 4;

    // So slow that storage is the limit, although all instances and Azurite share this machine's cores.
    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(400);

    public static async Task MeasureAsync(
        IReadOnlyList<RemoteApp> instances, StorageProxy proxy, Run run, Figures figures, CancellationToken ct)
    {
        await LoadAsync(instances, TimeSpan.FromSeconds(run.Quick ? 1 : 5), ct);
        proxy.Latency = s_latency;
        var duration = TimeSpan.FromSeconds(run.Quick ? 3 : 20);
        var alone = await LoadAsync([instances[0]], duration, ct);
        var together = await LoadAsync(instances, duration, ct);
        var (speedup, minShare) = (together.Sum() / alone.Sum(), together.Min() / together.Average());

        var title = $"instances, {ClientsPerInstance} clients each, {s_latency.TotalMilliseconds} ms added to each request";
        new MarkdownTable(title, "queries/s", "of each")
            .Row("1", Figures.Number(alone.Sum()), "")
            .Row($"{instances.Count}", Figures.Number(together.Sum()), string.Join(", ", together.Select(Figures.Number)))
            .WriteTo(run.Output);
        run.Output.WriteLine();
        run.Output.WriteLine(
            $"{instances.Count} instances answer {Figures.Number(speedup)} times as many queries as one (goal: 3), "
            + $"and the slowest {Figures.Number(minShare)} of its share (goal: 0.5).");
        figures.Add("scaling_delay_ms", s_latency.TotalMilliseconds);
        figures.Add("one_instance_per_s", alone.Sum());
        figures.Add("all_instances_per_s", together.Sum());
        figures.Add("speedup", speedup);
        figures.Add("min_share", minShare);
    }

    /// <returns>The queries per second of each instance, until its last client has had its response.</returns>
    private static Task<double[]> LoadAsync(IReadOnlyList<RemoteApp> instances, TimeSpan duration, CancellationToken ct)
    {
        var started = Stopwatch.GetTimestamp();
        return Task.WhenAll(instances.Select(async instance =>
        {
            var answered = await Task.WhenAll(Enumerable.Range(0, ClientsPerInstance).Select(_ => RunClientAsync(instance)));
            return answered.Sum() / Stopwatch.GetElapsedTime(started).TotalSeconds;
        }));

        async Task<int> RunClientAsync(RemoteApp instance)
        {
            var answered = 0;
            for (; Stopwatch.GetElapsedTime(started) < duration; answered++)
                await instance.QueryAsync(StatementCosts.CachedQuery, ct, useCache: true);
            return answered;
        }
    }
}
