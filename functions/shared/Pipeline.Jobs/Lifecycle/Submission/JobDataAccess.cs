using System.Text;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Keeps a job from showing more than the table that it writes. If that is pseudonymised, the job is private: its SQL and its rows have
/// the real values. And a reader gets only the first rows, as of the table.
/// </summary>
internal sealed class JobDataAccess(JobService jobs, IObjectStore store)
{
    /// <summary>How many rows of a dataset a reader gets.</summary>
    public const int PreviewRows = 1_000;

    private const string Batch = "batch";

    /// <summary>Marks a job that is being admitted, if it is private.</summary>
    public async Task MarkAsync(string jobId, JobSpec spec, CancellationToken ct)
    {
        if (!await WritesPseudonymsAsync(spec, ct)) return;
        using var owner = new MemoryStream(Encoding.UTF8.GetBytes(Caller.Current?.Name ?? ""));
        await store.WriteAsync(JobFiles.Container, PrivateMarker.PathOf(jobId), owner, WriteCondition.None, ct);
    }

    /// <summary>Checks that the caller may read a job's spec, or become the owner of a copy by restarting it.</summary>
    /// <exception cref="SpecException">The job is private to somebody else.</exception>
    public async Task EnsureSpecAsync(string jobId, CancellationToken ct)
    {
        if (Caller.Current is { } caller && !caller.Has(Role.Operator) && await FindSpecAsync(jobId, ct) is { } spec)
            await EnsureNotPrivateAsync(jobId, spec, caller, ct);
    }

    /// <summary>Checks that the caller may read a completed job's result: its first rows if it is a preview, or else all.</summary>
    /// <exception cref="SpecException">The caller may not.</exception>
    public async Task EnsureResultAsync(JobView job, bool isPreview, CancellationToken ct)
    {
        if (Caller.Current is not { } caller || caller.Has(Role.Operator)) return;
        var exceedsRole = !isPreview && !caller.Has(Role.Analyst);
        if (!exceedsRole && job.Owner == caller.Name) return;
        var isDataset = job.Output!.Container == DatasetFolders.Container;
        if (WriterOfRows(job.Output) is { } writer && await FindSpecAsync(writer, ct) is { Kind: Batch } spec)
        {
            await EnsureNotPrivateAsync(writer, spec, caller, ct);
            isDataset = OutputsOf(spec).Count > 0;
        }

        if (exceedsRole && isDataset)
        {
            throw Forbidden($"This result has the rows of a dataset. Downloading them, or reading more than the first {PreviewRows}, "
                + "requires the role Analyst; you have Reader. Ask the app's operator.");
        }
    }

    // The job in whose folder the rows are; null for a statement's summary, which has only counts.
    private static string? WriterOfRows(JobOutput output) =>
        output is { Container: JobFiles.Results, Files: [var file, ..] } && file.Split('/') is [var id, var run, _]
            && file != JobFiles.Summary(id, run) ? id : null;

    private static SpecException Forbidden(string message) => new("", message, ProblemTypes.Forbidden);

    private async Task EnsureNotPrivateAsync(string jobId, JobSpec spec, Caller caller, CancellationToken ct)
    {
        var marker = await store.TryReadAllAsync(JobFiles.Container, PrivateMarker.PathOf(jobId), ct);
        // The table may have been pseudonymised after the job was admitted.
        if (marker is null && !await WritesPseudonymsAsync(spec, ct)) return;
        var owner = marker is null ? (await JobOwnerFile.FindAsync(store, jobId, ct))?.Owner?.Name : Encoding.UTF8.GetString(marker);
        if (owner == caller.Name) return;
        throw Forbidden($"Job '{jobId}' writes to a pseudonymised dataset and may hold the real values, so only its owner and operators "
            + "may read or restart it. Read the dataset instead.");
    }

    private async Task<JobSpec?> FindSpecAsync(string jobId, CancellationToken ct) =>
        JobId.Fault(jobId) is null && await store.TryReadAllAsync(JobFiles.Container, JobFiles.Spec(jobId), ct) is { } json
            ? jobs.Parse(json) : null;

    private async Task<bool> WritesPseudonymsAsync(JobSpec spec, CancellationToken ct)
    {
        foreach (var dataset in OutputsOf(spec).Where(name => ObjectName.IsSegment(name)))
        {
            var hasPseudonyms = spec.Catalog is { } catalog
                ? await catalog.Relations.HasPseudonymsAsync(dataset, ct)
                : await store.FindAsync(DatasetFolders.Container, DatasetPseudonyms.PathOf(dataset), ct) is not null;
            if (hasPseudonyms) return true;
        }

        return false;
    }

    private List<string> OutputsOf(JobSpec spec)
    {
        try
        {
            return spec.Kind switch
            {
                Batch => [.. jobs.KindOf(spec).Use(spec, "").OutputDatasets],
                WorkflowSpec.Kind => [.. WorkflowGraph.Of(spec, jobs).Use("").OutputDatasets.Distinct()],
                _ => [],
            };
        }
        catch (SpecException)
        {
            return []; // An erasure has made the spec invalid. Its marker still applies.
        }
    }
}
