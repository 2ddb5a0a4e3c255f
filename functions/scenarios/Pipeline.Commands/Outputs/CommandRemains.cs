using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Keeps what a cancelled command job has computed.</summary>
internal sealed class CommandRemains(IObjectStore store, JobSpecs specs) : IRetainedRemains
{
    public async Task<bool> RetainsFilesAsync(string jobId, CancellationToken ct) =>
        await specs.FindAsync(jobId, ct) is { } json && JobSpec.Parse(json, null).Kind == CommandSpec.Kind;

    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (await RetainsFilesAsync(jobId, cancellationToken))
            await new InputRelay(store, jobId).DeleteAsync(cancellationToken);
    }
}
