using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The specs of jobs that were accepted, as they were sent. What was made of a spec to check it is kept for a moment: its job mostly
/// begins at once, and on the same host.</summary>
public sealed class JobSpecs(IObjectStore store, TimeProvider time)
{
    private const int MostKept = 64;
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, JobSpec> _accepted = new(StringComparer.Ordinal);

    /// <summary>Keeps a spec under its job's id. It may quote the data that it reads, so that it follows the same rules.</summary>
    /// <returns>False where another spec has the id.</returns>
    internal async Task<bool> AddAsync(string jobId, JobSpec spec, ReadOnlyMemory<byte> json, DataUse use, CancellationToken cancellationToken)
    {
        DataFlow.Enter(use);
        try
        {
            await store.WriteAsync(JobFiles.Container, JobFiles.Spec(jobId), new MemoryStream(json.ToArray()), WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            var claimed = await store.ReadAllAsync(JobFiles.Container, JobFiles.Spec(jobId), cancellationToken);
            if (!json.Span.SequenceEqual(claimed))
                return false;
        }
        lock (_gate)
        {
            if (_accepted.Count < MostKept && _accepted.TryAdd(jobId, spec))
                _ = ForgetAsync(jobId);
        }
        return true;
    }

    /// <summary>The spec of a job, JSON in UTF-8; null where there is none.</summary>
    public async Task<byte[]?> FindAsync(string jobId, CancellationToken cancellationToken) =>
        JobId.Fault(jobId) is null ? await store.TryReadAllAsync(JobFiles.Container, JobFiles.Spec(jobId), cancellationToken) : null;

    /// <summary>The spec of a job that was accepted.</summary>
    public async Task<JobSpec> ReadAsync(string jobId, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_accepted.Remove(jobId, out var spec))
                return spec;
        }
        return JobSpec.Parse(await store.ReadAllAsync(JobFiles.Container, JobFiles.Spec(jobId), cancellationToken), null);
    }

    // Its job has begun on another host, or waits: by then, the data may be other than it was.
    private async Task ForgetAsync(string jobId)
    {
        await Task.Delay(KeptFor, time);
        lock (_gate)
            _accepted.Remove(jobId);
    }
}
