using System.Security.Cryptography;
using System.Text;
using Pipeline.Grid.Spec;
using Pipeline.Grid.Splitting;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Assimilation;

/// <summary>Adds the parts of a job's result to its output table, each once.</summary>
/// <remarks>
/// A commit stores the number of its part as the run's Delta transaction version, and is made only if the table has a lower one. The rows
/// that have no part when a job is cancelled or fails take the place of the next part, and store the highest version, so that none follows.
/// </remarks>
internal sealed class OutputTable(IObjectStore store, DatasetCatalog catalog, TableCommitter tables, UnitPages pages)
{
    /// <summary>The shortest time between two parts that are not full. A job checks every 30 seconds, so no row waits a minute.</summary>
    public static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(20);

    private const long None = -1;
    private const long Final = int.MaxValue;

    /// <inheritdoc cref="JobDatasets.CheckAsync"/>
    public Task CheckAsync(DatasetTarget target, CancellationToken ct) => new JobDatasets(store, catalog, tables).CheckAsync(target, ct);

    /// <summary>Adds a part. A table that was dropped or renamed while the job runs is written again from the first part.</summary>
    public async Task AddAsync(JobRun run, GridSpec spec, int part, PartReport report, CancellationToken ct)
    {
        if (report.File is not { } file) return;
        DataFlow.EnterJob(run.JobId);
        var stored = await StoredAsync(run, spec, ct);
        if (stored == None && part > 0)
        {
            await AddPartsAsync(run, spec, (await pages.ReadPartsAsync(run, ct)).Take(part), after: None, ct);
            stored = await StoredAsync(run, spec, ct);
        }

        await CommitAsync(run, spec, file, part, version: part, stored, ct);
    }

    /// <summary>Adds all that the table lacks of a job that is being closed.</summary>
    /// <returns>False if the table has a later part, which may have rows of <paramref name="rest"/>.</returns>
    public async Task<bool> TryFinishAsync(JobRun run, GridSpec spec, List<PartReport> parts, PartReport? rest, CancellationToken ct)
    {
        // This may be the request of any reader of the result, who must not become the table's owner.
        using var asOwner = AccessContext.Enter(async token => (await JobOwnerFile.FindAsync(store, run.JobId, token))?.Owner);
        DataFlow.EnterJob(run.JobId);
        await AddPartsAsync(run, spec, parts, after: await StoredAsync(run, spec, ct), ct);
        return rest?.File is not { } file
            || await CommitAsync(run, spec, file, parts.Count, Final, await StoredAsync(run, spec, ct), ct) == Final;
    }

    /// <summary>Marks a table as complete, which starts the jobs that subscribe to it.</summary>
    public Task MarkCompleteAsync(string table, CancellationToken ct) => SuccessMarkers.WriteAsync(store, table, ct);

    private static string AppIdOf(JobRun run) => $"pipeline.grid/{run.JobId}/{run.Run}";

    // A file with a name of this form counts only once the log has it. Any other would be imported, as a blob that somebody has copied.
    private static string NameInTable(JobRun run, string file) =>
        $"{run.JobId}~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(file)), 0, 6)}{DatasetFolders.Extension}";

    private static long VersionOf(DeltaSnapshot? table, JobRun run) => table?.Transactions.GetValueOrDefault(AppIdOf(run))?.Version ?? None;

    private async Task AddPartsAsync(JobRun run, GridSpec spec, IEnumerable<PartReport> parts, long after, CancellationToken ct)
    {
        foreach (var (part, report) in parts.Index().Where(part => part.Index > after))
        {
            if (report.File is { } file) await CommitAsync(run, spec, file, part, version: part, await StoredAsync(run, spec, ct), ct);
        }
    }

    private async Task<long> StoredAsync(JobRun run, GridSpec spec, CancellationToken ct) =>
        VersionOf(await tables.FindLogAsync(spec.Output!.Name, ct), run);

    // Returns the version that the table has afterwards.
    private async Task<long> CommitAsync(JobRun run, GridSpec spec, string file, int part, long version, long stored, CancellationToken ct)
    {
        var target = spec.Output!;
        if (stored >= part) return stored;

        await using var content = await store.OpenReadAsync(JobFiles.Results, file, ct);
        var copy = await store.CommitAsync(DatasetFolders.Container, $"{target.Name}/{NameInTable(run, file)}", content, ct);
        var committer = new UploadCommitter(store, catalog, tables)
        {
            Sources = [.. spec.Inputs().Select(input => new DataSource(input))],
            Positions = [new DeltaTransaction { AppId = AppIdOf(run), Version = version }],
            IsNeeded = IsNeeded,
        };
        var replaces = stored == None && target.Mode == DatasetTarget.Replace;
        return VersionOf((await committer.CommitAsync(target.Name, [copy], replaces, ct)).Table, run);

        bool IsNeeded(DeltaSnapshot? table)
        {
            var current = VersionOf(table, run);
            if (current == None && stored != None)
                throw new StorageException($"Table '{target.Name}' was dropped or renamed during a commit.") { IsTransient = true };
            if (current == None && target.Mode == DatasetTarget.Fail && table is { Files.Count: > 0 }) throw JobDatasets.Occupied(target);
            return current < part;
        }
    }
}
