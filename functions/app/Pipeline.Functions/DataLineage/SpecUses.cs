using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Caching.Memory;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>What the jobs of a spec read and write. A spec that was deleted, is no longer valid, or may not be read has no uses.</summary>
internal sealed class SpecUses(JobService jobs)
{
    private const int MaxCachedUses = 20_000;

    // For each app in this process, what its recent jobs read and write. A job's spec does not change.
    private static readonly ConditionalWeakTable<JobService, MemoryCache> s_uses = [];

    /// <summary>Only for jobs that the user may see.</summary>
    public async Task<List<DataUse>> OfListedJobAsync(JobView job, CancellationToken ct)
    {
        var cache = s_uses.GetValue(jobs, _ => new MemoryCache(new MemoryCacheOptions { SizeLimit = MaxCachedUses }));
        if (cache.Get<List<DataUse>>((job.Id, job.CreatedAt)) is { } cached) return cached;
        var uses = await OfJobAsync(job.Id, ct);
        // A path outside the app is not cached: it may name a person, whom an erasure removes.
        if (uses.Count > 0 && uses.TrueForAll(use => use.LeavesBy.Count == 0 && !use.InputDatasets.Any(ConnectedName.Is)))
        {
            uses = uses.ConvertAll(use => new DataUse("", use.Inputs, use.Outputs) { Action = use.Action?.Split(' ')[0] });
            cache.Set((job.Id, job.CreatedAt), uses, new MemoryCacheEntryOptions { Size = uses.Count });
        }
        return uses;
    }

    public Task<List<DataUse>> OfJobAsync(string jobId, CancellationToken ct) =>
        ReadAsync(async () => jobs.Read(await jobs.GetSpecAsync(jobId, ct)).Spec);

    /// <summary>The uses of a schedule's or a subscription's run at some time.</summary>
    public Task<List<DataUse>> OfRunAsync(ReadOnlyMemory<byte> json, DateTimeOffset at, CancellationToken ct) => ReadAsync(async () =>
    {
        var sent = jobs.Read(json, at);
        // A script must become its statements. A refresh stays one step, so that the views below are not shown as its outputs.
        var isScript = JobNode.AllIn(JsonObject.Create(sent.Spec.Document)!).Any(job => job.Script is not null);
        return (await jobs.ExpandAsync(sent, ct, isStep: !isScript)).Spec;
    });

    private async Task<List<DataUse>> ReadAsync(Func<Task<JobSpec>> read)
    {
        try
        {
            var spec = await read();
            return spec.Kind == WorkflowSpec.Kind ? [.. UsesOf(WorkflowGraph.Of(spec, jobs))] : [jobs.KindOf(spec).Use(spec, "")];
        }
        catch (Exception e) when (e is SpecException or NotFoundException or StorageException { IsUnavailable: false })
        {
            return [];
        }

        static IEnumerable<DataUse> UsesOf(WorkflowGraph graph)
        {
            Nesting.EnsureStack();
            return graph.Jobs.SelectMany(step => step.Nested is { } nested ? UsesOf(nested) : [step.Use]);
        }
    }
}
