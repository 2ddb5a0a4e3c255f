using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Keeps schedules, a small document each: what to run when, and how far that has come.</summary>
public sealed class ScheduleStore(IObjectStore store)
{
    /// <summary>The container of schedules.</summary>
    internal const string Container = "schedules";

    private const string Extension = ".json";

    /// <summary>A schedule, as logs and rules call it.</summary>
    internal static string OwnerOf(string name) => $"schedule {name}";

    /// <summary>The names of all schedules, in order.</summary>
    internal IAsyncEnumerable<string> NamesAsync(CancellationToken cancellationToken) =>
        store.ListSortedAsync(Container, "", cancellationToken).Where(file => !file.Path.Contains('/', StringComparison.Ordinal))
            .Select(file => file.Path[..^Extension.Length]);

    /// <summary>A schedule and its version; null where there is none.</summary>
    internal async Task<(StoredSchedule Schedule, string ETag)?> FindAsync(string name, CancellationToken cancellationToken) =>
        JobId.Fault(name) is null ? await store.FindJsonAsync<StoredSchedule>(Container, name + Extension, StoredJson.Options, cancellationToken) : null;

    /// <summary>Writes a schedule.</summary>
    /// <param name="schedule">The schedule.</param>
    /// <param name="etag">The version that it replaces; null where there must be none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The version written.</returns>
    /// <exception cref="ConditionFailedException">Somebody else was faster.</exception>
    internal async Task<string> WriteAsync(StoredSchedule schedule, string? etag, CancellationToken cancellationToken) => (await store.WriteAsync(
        Container, schedule.Name + Extension, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(schedule, StoredJson.Options)),
        etag is null ? WriteCondition.IfAbsent : WriteCondition.IfMatch(etag), cancellationToken)).ETag;

    /// <summary>Changes a schedule, whoever else does so at the same time.</summary>
    /// <param name="name">The schedule.</param>
    /// <param name="change">Gives the new one for the present one, null for none; where it gives null, nothing changes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The new one; null where nothing changed.</returns>
    internal async Task<StoredSchedule?> ChangeAsync(string name, Func<StoredSchedule?, StoredSchedule?> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var found = await FindAsync(name, cancellationToken);
            if (change(found?.Schedule) is not { } changed)
                return null;
            try
            {
                await WriteAsync(changed, found?.ETag, cancellationToken);
                return changed;
            }
            catch (ConditionFailedException)
            {
                // The change is made to what is there now.
            }
        }
    }

    /// <summary>Deletes a schedule.</summary>
    /// <returns>Whether there was one.</returns>
    internal async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        if (JobId.Fault(name) is not null || !await store.DeleteAsync(Container, name + Extension, cancellationToken))
            return false;
        await store.DeleteAsync(Container, $"{name}/{DataUse.PolicyFile}", cancellationToken);
        return true;
    }
}

/// <summary>A schedule as it is kept.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">The kind of its jobs.</param>
/// <param name="Schedule">When they run.</param>
/// <param name="Spec">Their spec.</param>
/// <param name="Status">Whether it starts jobs.</param>
/// <param name="Through">The time up to which all is dealt with.</param>
/// <param name="CreatedAt">When it was made.</param>
/// <param name="UpdatedAt">When its spec or status last changed.</param>
/// <param name="Skipped">How many missed times were too many to be made up for.</param>
/// <param name="Last">What came of the last time.</param>
internal sealed record StoredSchedule(
    string Name,
    string Kind,
    JobSchedule Schedule,
    JsonElement Spec,
    ScheduleState Status,
    DateTimeOffset Through,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    int Skipped = 0,
    ScheduledRun? Last = null)
{
    private const int MaxRuns = 50;

    /// <summary>Who its jobs run as; null if it has no owner.</summary>
    public Owner? Owner { get; init; }

    /// <summary>What its spec used when it was submitted; null if that is unknown.</summary>
    public IReadOnlyList<string>? Subjects { get; init; }

    /// <summary>Why the app has paused it: its owner was removed or lost the role. Null otherwise.</summary>
    public string? PauseReason { get; init; }

    /// <summary>The table whose statement has made it; null for the schedule of a spec.</summary>
    public ScheduledTable? Table { get; init; }

    /// <summary>The runs before <see cref="Last"/>, newest first; null for none.</summary>
    public IReadOnlyList<ScheduledRun>? Earlier { get; init; }

    /// <summary>Its latest runs, newest first.</summary>
    public IEnumerable<ScheduledRun> Runs() => Last is null ? Earlier ?? [] : (Earlier ?? []).Prepend(Last);

    /// <summary>The schedule after a run. That replaces an attempt for the same time that started no job.</summary>
    public StoredSchedule After(ScheduledRun run) => this with
    {
        Last = run,
        Earlier = [.. Runs().Where(old => old.JobId is null ? old.Time != run.Time : old.JobId != run.JobId).Take(MaxRuns - 1)],
    };

    /// <summary>The schedule with the definition and the owner of a new one. If its times stay the same, none is lost.</summary>
    public StoredSchedule RedefinedAs(StoredSchedule made)
    {
        var continues = PauseReason is null && Schedule with { CatchUp = made.Schedule.CatchUp } == made.Schedule;
        return made with
        {
            Status = PauseReason is null ? Status : ScheduleState.Active,
            Through = continues ? Through : made.Through,
            CreatedAt = CreatedAt,
            Skipped = Skipped,
            Last = Last,
            // These errors may quote tables that the readers of the new spec must not see.
            Earlier = Earlier?.Select(run => run with { Error = null }).ToList(),
        };
    }
}
