using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Jobs;
using Pipeline.Training;

namespace Pipeline.Tests.Training;

/// <summary>Trees whose rows are fed in blocks, on one instance or on several that are each too small.</summary>
[Collection(TorchTests.Name)]
[Trait("Tier", "Full")]
public sealed class LargeTreeTests : IDisposable
{
    private const int Workers = 3;

    private readonly LocalTraining _training = new();
    private readonly ConcurrentBag<LocalTraining> _instances = [];

    // The rows are sorted by x, so no worker could learn from the first ones alone.
    public LargeTreeTests() => _training.Write("d", """
        select i / 6000 as x, if(i % 5 = 0, null, i % 7) as gap, 'k' || i % 8 as kind, 2 * x + (gap is null)::int + sin(i % 8) as y
        from range(6000) r(i)
        """);

    [Theory]
    [InlineData("y", "r2")]
    [InlineData("y > 1.2", "accuracy")]
    [LongData("(y > 0.8)::integer + (y > 2)::integer", "accuracy")]
    public async Task Model_FromBlocksOrSeveralWorkers_IsAsGoodAsFromAllRowsAtOnce(string label, string metric)
    {
        await _training.PublishAsync(Spec(label), "whole");
        _training.Get<TrainingPlanner>().MaxLoadedBytes = 50_000;
        await _training.PublishAsync(Spec(label), "blocks");
        using var instances = Instances();

        await instances.RunAsync<TrainingInput>(Spec(label), TrainingOrchestrator.RunAsync);

        Assert.Equal(Workers, instances.Tasks.OfType<RoundTask>().Count());
        Assert.InRange(await ScoreAsync(1, metric), 0.9, 1);
        Assert.Equal(await ScoreAsync(1, metric), await ScoreAsync(2, metric), 0.03);
        Assert.Equal(await ScoreAsync(1, metric), await ScoreAsync(3, metric), 0.03);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Model_AfterAKillOrACutMessage_IsTheSame(bool isKilled)
    {
        using var undisturbed = Instances();
        await undisturbed.RunAsync<TrainingInput>(Spec("y"), TrainingOrchestrator.RunAsync);
        using var instances = Instances();
        if (isKilled) instances.KillAtWrite("/0/20.1-2");
        else instances.Store.OnWrite = (path, bytes) => path.Contains("/0/20.", StringComparison.Ordinal) ? [.. bytes, 0] : bytes;

        await instances.RunAsync<TrainingInput>(Spec("y", "again"), TrainingOrchestrator.RunAsync);

        Assert.Equal(isKilled ? (1, Workers) : (0, 2 * Workers), (instances.Kills, instances.Tasks.OfType<RoundTask>().Count()));
        Assert.Equal(await ReadAsync($"m/1/{ModelFiles.Trees}"), await ReadAsync($"again/1/{ModelFiles.Trees}"));
    }

    [Theory]
    [InlineData(10_000_000, 1, null)]
    [InlineData(20_000_000, 2, null)]
    [InlineData(20_000_000, 1, "a cluster of 2 such instances")]
    public async Task Plan_OfFiftyNumbersOnAzuresInstances_FitsOrSaysWhatWould(long rows, int members, string? remedy)
    {
        _training.Write("d", $"select i as y{string.Concat(Enumerable.Range(0, 50).Select(n => $", i as x{n}"))} from range(9) r(i)");
        var plan = await _training.PlanAsync(Spec("y"));
        plan = plan with { IsStreamed = true, Tasks = [new([plan.Tasks[0].Files[0] with { Rows = rows }], ForValidation: false)] };
        var memory = HostMemory.LeftBy(HostMemory.OnAzure, available: 1_536L << 20, highLoad: 1_843L << 20);
        var pool = new InstancePool(members, members, 1, new InstanceMemory(memory).Capacity);

        var refusal = Record.Exception(() => EstimatorMemory.Check(plan, pool));

        if (remedy is null) Assert.Null(refusal);
        else Assert.Contains(remedy, Assert.IsType<SpecException>(refusal).Faults[0].Detail, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        foreach (var instance in _instances.Append(_training)) instance.Dispose();
    }

    private static string Spec(string label, string name = "m") => $$"""
        { "kind": "training", "name": "{{name}}", "data": { "dataset": "d", "label": "{{label}}", "exclude": ["y"] },
          "model": { "preset": "trees", "rounds": 6, "leaves": 8, "learningRate": 0.6 } }
        """;

    private Task<byte[]> ReadAsync(string path) => _training.Store.ReadAllAsync(ModelFiles.Container, path, default);

    private async Task<double> ScoreAsync(int version, string metric) =>
        JsonSerializer.Deserialize<ModelMetrics>(await ReadAsync($"m/{version}/{ModelFiles.Metrics}"), ModelStore.Json)!
            .Final.Metrics[metric];

    private OneSlotInstances<TrainingActivities> Instances() => new(Workers, _training.Store, configure =>
    {
        var instance = new LocalTraining(_training, configure: services => configure(services.AddSingleton(new InstanceMemory(1 << 30))));
        instance.Get<TrainingPlanner>().MaxLoadedBytes = 50_000;
        _instances.Add(instance);
        return instance.Get<IServiceProvider>();
    })
    {
        OtherActivities = typeof(EstimatorActivities),
        // Rows that really need three instances would take minutes.
        OnResult = json => json.Replace(
            "\"Workers\":1,", $"\"Workers\":{Workers},\"Transport\":{{\"Preferred\":\"blobs\"}},", StringComparison.Ordinal),
    };
}
