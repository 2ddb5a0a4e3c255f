using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Who submitted a job.</summary>
/// <param name="Owner">The user; null for the app.</param>
/// <param name="At">When.</param>
/// <param name="Hidden">The inputs that the user could read only through views.</param>
internal sealed record JobSubmission(Identity? Owner, DateTimeOffset At, IReadOnlyList<string> Hidden)
{
    /// <summary>The user as the owner of a schedule that the job creates.</summary>
    public Owner? RunsAs { get; init; }

    /// <inheritdoc cref="JobInput.Transaction"/>
    public JobTransaction? Transaction { get; init; }

    /// <summary>Whether a view that it reads may have read an earlier version; null in the jobs of version 1.6.</summary>
    public bool? ViewsTravelInTime { get; init; }
}

/// <summary>Stores a job's owner for its tasks and for grants, neither of which can read the orchestration's input.</summary>
internal static class JobOwnerFile
{
    /// <summary>Its path in the container of jobs.</summary>
    public static string PathOf(string jobId) => $"{jobId}/owner";

    /// <summary>Stores the current user and the transaction, if there is either.</summary>
    public static async Task WriteAsync(
        IObjectStore store, string jobId, DataUse use, DateTimeOffset now, RelationCatalog? relations, CancellationToken ct,
        JobTransaction? transaction = null)
    {
        var caller = Caller.Current;
        if (caller is null && transaction is null)
            return;
        var readable = await DataAccess.Of(store).FilterAsync(use.ViewSources, source => source, ct);
        var submission = new JobSubmission(caller?.ToIdentity(), now, [.. use.ViewSources.Except(readable)])
        {
            RunsAs = Owner.OfCaller(),
            Transaction = transaction,
            ViewsTravelInTime = use.ViewSources.Count > 0 && relations is not null && await HasPinnedViewAsync(relations, use, ct),
        };
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(submission, StoredJson.Options));
        try
        {
            await store.WriteAsync(JobFiles.Container, PathOf(jobId), json, WriteCondition.IfAbsent, ct);
        }
        catch (ConditionFailedException)
        {
            // The same spec may be sent twice, but another user's job must not become one's own by that.
            if ((await FindAsync(store, jobId, ct))?.Owner?.Is(caller?.Name) == false)
                throw new ConflictException($"Another user has a job with the id '{jobId}'. Choose another id.");
        }
    }

    /// <summary>The submission of a job; null if it has no owner.</summary>
    public static async Task<JobSubmission?> FindAsync(IObjectStore store, string jobId, CancellationToken ct)
    {
        try
        {
            return await store.ReadJsonAsync<JobSubmission>(JobFiles.Container, PathOf(jobId), StoredJson.Options, ct);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }

    private static async Task<bool> HasPinnedViewAsync(RelationCatalog relations, DataUse use, CancellationToken ct)
    {
        var names = use.InputDatasets.Where(name => ObjectName.IsSegment(name) && !ConnectedName.Is(name)).ToList();
        return (await Concurrent.SelectAsync(names, name => relations.FindDefinitionAsync(name, ct), ct))
            .Any(stored => stored is not null && TableVariants.MayNameVersion(stored.View.Query));
    }
}
