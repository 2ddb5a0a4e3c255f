using System.Reflection;
using Pipeline.Batch;
using Pipeline.Jobs;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>The sub-orchestrations of a wide stage, under the hash by which Durable Task assigns partitions.</summary>
public sealed class ChunkPartitionTests
{
    private const int Partitions = 8;

    private static readonly Func<string, uint> s_hash = Assembly.Load("DurableTask.AzureStorage")
        .GetType("DurableTask.AzureStorage.Fnv1aHashHelper", throwOnError: true)!
        .GetMethod("ComputeHash", [typeof(string)])!.CreateDelegate<Func<string, uint>>();

    [Theory]
    [InlineData("20270110-074923-nk80tqgh", 0)]
    [InlineData("nightly", 2)]
    public void Chunks_EveryEight_GetAllPartitions(string job, int restarts)
    {
        var ids = Enumerable.Range(0, 256).Select(chunk =>
            OrchestrationId.Of(job, $"0c7ff1ad3182-3-0-{StageGraphOrchestrator.ChunkNumber(chunk)}{JobRecovery.ChunkSuffix(restarts)}"));

        Assert.All(ids.Chunk(Partitions), eight => Assert.Equal(Partitions, eight.DistinctBy(id => s_hash(id) % Partitions).Count()));
    }
}
