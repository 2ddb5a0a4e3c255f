using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Makes, shows and removes schedules, and starts their jobs.</summary>
public sealed partial class ScheduleService(JobService jobs, JobSpecs specs, ScheduleStore store, TimeProvider time, ILogger<ScheduleService> logger)
{
    // The id of a job has the schedule's name and the time.
    internal const string TimeFormat = "yyyyMMdd'T'HHmm'Z'";
    internal const int MaxNameLength = JobId.MaxLength - 15;

    private const int ParallelReads = 8;

    // A time that is older has been missed. Jobs that are on time wait for those before only if they may overwrite them.
    private static readonly TimeSpan Punctual = TimeSpan.FromMinutes(2);

    // The clock strikes every minute.
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(45);

    // The last job that this instance has started for each table. Two schedules that refresh one view take turns, or one would fail
    // with a write conflict.
    private readonly ConcurrentDictionary<string, string> _writers = new();

    /// <summary>Knows the schedules of tables; null in an app without tables.</summary>
    internal TableSchedules? Tables { get; set; }

    /// <summary>The clock of schedules and freshness targets.</summary>
    internal TimeProvider Time => time;

    /// <summary>Makes a schedule of a spec that has one, or changes that of the same name. Where its times stay the same, none is lost by it.</summary>
    /// <param name="client">The task hub.</param>
    /// <param name="json">The spec, JSON in UTF-8.</param>
    /// <param name="name">The schedule's name; null takes the spec's <c>id</c>, or else its <c>name</c>.</param>
    /// <param name="cancellationToken">Gives up before anything is written.</param>
    /// <returns>The schedule, and whether it is new; null where the spec has none and is that of a job.</returns>
    /// <exception cref="SpecException">The spec is not valid.</exception>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    public async Task<(ScheduleView View, bool IsNew)?> PutAsync(DurableTaskClient client, ReadOnlyMemory<byte> json, string? name, CancellationToken cancellationToken)
    {
        var spec = jobs.Parse(json);
        if (spec.Schedule is not { } schedule)
            return null;
        name ??= spec.Id ?? spec.Name;
        DataFlow.Enter(await jobs.CheckAsync(json, ScheduleStore.OwnerOf(name), cancellationToken));
        if (JobId.Fault(name) is not null || name.Length > MaxNameLength)
            throw new SpecException("/id", $"'{name}' is not a valid schedule name (used in job ids such as daily-report-20261223T0600Z). Give the spec an \"id\" of at most {MaxNameLength} letters, digits, '-' or '_'.");

        var now = time.GetUtcNow();
        if (Tables is not null)
            await Tables.DeleteIfOrphanAsync(name, cancellationToken);
        await EnsureOwnsAsync(name, cancellationToken);
        var owner = await jobs.Owners.OfCallerAsync(cancellationToken);
        var subjects = await new SpecAccess(jobs).FindSubjectsAsync(json, cancellationToken);
        var isNew = false;
        var put = await store.ChangeAsync(name, old =>
        {
            isNew = old is null;
            var made = new StoredSchedule(name, spec.Kind, schedule, spec.Document, ScheduleState.Active, now, now, now)
            {
                Owner = owner,
                Subjects = subjects,
            };
            if (old?.Table is { } table)
                throw new SpecException("/id", $"The schedule '{name}' belongs to '{table.Name}'. Give the spec another \"id\".");
            return old?.RedefinedAs(made) ?? made;
        }, cancellationToken);
        return (await ViewAsync(client, put!, cancellationToken), isNew);
    }

    /// <summary>All schedules, by name.</summary>
    public async Task<ScheduleList> ListAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var (views, others) = (new List<ScheduleView>(), new List<Unreadable>());
        await foreach (var name in store.NamesAsync(cancellationToken))
        {
            try
            {
                if (await store.FindAsync(name, cancellationToken) is var (schedule, _) && !await IsOrphanAsync(schedule, cancellationToken)
                    && await new SpecAccess(jobs).IsVisibleAsync(StandingSpecOf(schedule), cancellationToken))
                    views.Add(await ViewAsync(client, schedule, cancellationToken));
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                others.Add(new Unreadable(name, e.Message));
            }
        }
        return new ScheduleList(views, others.Count > 0 ? others : null);
    }

    /// <summary>The specs of all schedules that can be read, by name, whether or not the caller may see the schedules.</summary>
    internal async Task<Dictionary<string, byte[]>> ListSpecsAsync(CancellationToken ct)
    {
        var all = new Dictionary<string, byte[]>();
        await foreach (var name in store.NamesAsync(ct))
        {
            try
            {
                if (await store.FindAsync(name, ct) is var (schedule, _)) all[schedule.Name] = Json(schedule);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                // The list of schedules has the reason.
            }
        }
        return all;
    }

    /// <summary>One schedule, with its spec.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    public async Task<ScheduleView> GetAsync(DurableTaskClient client, string name, CancellationToken cancellationToken)
    {
        var schedule = await FindAsync(name, cancellationToken);
        return await ViewAsync(client, schedule, cancellationToken) with { Spec = schedule.Spec };
    }

    /// <summary>The latest runs of a schedule.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    internal async Task<ScheduleRuns> ListRunsAsync(DurableTaskClient client, string name, CancellationToken ct)
    {
        var runs = (await FindAsync(name, ct)).Runs().ToList();
        var views = new ScheduleRunView[runs.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForAsync(0, runs.Count, options, async (i, token) => views[i] = await ViewAsync(client, runs[i], token));
        return new ScheduleRuns(views);
    }

    /// <summary>Pauses a schedule, or resumes it with the next time that comes.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    /// <exception cref="ConflictException">It is to be resumed, but its owner may no longer start jobs.</exception>
    public async Task<ScheduleView> SetStatusAsync(DurableTaskClient client, string name, ScheduleState status, CancellationToken cancellationToken)
    {
        await EnsureOwnsAsync(name, cancellationToken);
        if (status == ScheduleState.Active
            && await jobs.Owners.FindPauseReasonAsync((await FindAsync(name, cancellationToken)).Owner, cancellationToken) is { } reason)
            throw new ConflictException($"Schedule '{name}' cannot be resumed. {reason} Submit its spec again to become its owner.");
        var now = time.GetUtcNow();
        var changed = await store.ChangeAsync(name, old => old is null || old.Status == status ? old : old with
        {
            Status = status,
            PauseReason = null,
            UpdatedAt = now,
            Through = status == ScheduleState.Active ? now : old.Through,
        }, cancellationToken);
        return await ViewAsync(client, changed ?? throw Unknown(name), cancellationToken);
    }

    /// <summary>Deletes a schedule. Its jobs stay.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        await EnsureOwnsAsync(name, cancellationToken);
        if (!await store.DeleteAsync(name, cancellationToken))
            throw Unknown(name);
    }

    /// <summary>Starts a job of a schedule now, with the dates of now.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    /// <exception cref="SpecException">The spec is no longer valid, for instance because a dataset is gone.</exception>
    /// <exception cref="ConflictException">The job would add the rows of an interval again.</exception>
    public async Task<(string Id, string Kind)> RunAsync(DurableTaskClient client, string name, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var schedule = await FindAsync(name, cancellationToken);
        await EnsureIntervalIsOpenAsync(client, schedule, now, cancellationToken);
        var started = await jobs.SubmitAsync(client, Json(schedule), JobId.New(now), cancellationToken, now);
        await store.ChangeAsync(name, old => old?.After(new ScheduledRun(now, started.Id)), cancellationToken);
        return started;
    }

    /// <summary>Starts the jobs of all schedules whose time has come: one job a time, however often this runs. Of those that a schedule has missed, each
    /// waits until the one before has ended, here or in a later call.</summary>
    public async Task StartDueAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var behind = new Dictionary<string, string>();
        await foreach (var name in store.NamesAsync(cancellationToken))
        {
            if (await TryStartDueAsync(client, name, cancellationToken) is { } job)
                behind.Add(name, job);
        }
        using var oneAtATime = new SemaphoreSlim(1);
        using var turn = new CancellationTokenSource(Turn, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(turn.Token, cancellationToken);
        try
        {
            await Task.WhenAll(behind.Select(async schedule =>
            {
                for (var job = schedule.Value; job is not null; job = await StartNextAsync(schedule.Key))
                    await client.WaitForInstanceCompletionAsync(job, getInputsAndOutputs: false, either.Token);
            }));
        }
        catch (Exception) when (turn.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // The next call goes on.
        }

        async Task<string?> StartNextAsync(string name)
        {
            await oneAtATime.WaitAsync(either.Token);
            try
            {
                return await TryStartDueAsync(client, name, either.Token);
            }
            finally
            {
                oneAtATime.Release();
            }
        }
    }

    // Gives the job whose end the next missed one waits for; null where none is left, or none can be started now.
    private async Task<string?> TryStartDueAsync(DurableTaskClient client, string name, CancellationToken cancellationToken)
    {
        try
        {
            return await StartDueAsync(client, name, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // Somebody has changed the schedule meanwhile: what remains is started by the next call.
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotRead(e, name); // The others must not wait for it.
        }
        return null;
    }

    private async Task<string?> StartDueAsync(DurableTaskClient client, string name, CancellationToken cancellationToken)
    {
        if (await store.FindAsync(name, cancellationToken) is not var (schedule, etag))
            return null;
        if (await IsOrphanAsync(schedule, cancellationToken))
        {
            await Tables!.DeleteIfOrphanAsync(name, cancellationToken);
            return null;
        }
        if (schedule.Status != ScheduleState.Active)
            return null;
        try
        {
            // Checked even if no run is due, so that the notification comes before one is missed.
            if (await jobs.Owners.FindPauseReasonAsync(schedule.Owner, cancellationToken) is not { } reason)
                return await StartRunsAsync(client, schedule, etag, cancellationToken);
            await PauseAsync(schedule, reason, cancellationToken);
        }
        catch (OwnerDeniedException e)
        {
            await PauseAsync(schedule, e.Message, cancellationToken);
        }
        return null;
    }

    // A slow run would replace the output of the next.
    private bool MayOverwrite(StoredSchedule schedule)
    {
        try
        {
            var json = Json(schedule);
            return jobs.Use(json, "") is { Outputs.Count: > 0 } or { LeavesBy.Count: > 0 }
                && !JobNode.AllIn(JsonObject.Create(SpecJson.Parse(json))!).All(job => job.KeepsAllRows());
        }
        catch (SpecException)
        {
            return false; // Its run reports that.
        }
    }

    // A run that is started by hand gets the last complete interval, as the latest scheduled one did.
    private async Task EnsureIntervalIsOpenAsync(
        DurableTaskClient client, StoredSchedule schedule, DateTimeOffset now, CancellationToken ct)
    {
        if (!schedule.Spec.GetRawText().Contains("{interval", StringComparison.Ordinal) || !Backfills.AddsRows(schedule.Spec)) return;
        var end = schedule.Schedule.IntervalAt(now)?.End;
        foreach (var id in schedule.Runs().Where(run => run.Time >= end).Select(run => run.JobId).OfType<string>())
        {
            if ((await jobs.FindAsync(client, id, ct))?.Status is JobStatus.Failed or JobStatus.Canceled) continue;
            throw new ConflictException($"The job '{id}' has run for the last complete interval, and another would add its rows again. "
                + "To repeat it, delete those rows, and backfill that date with --rerun.");
        }
    }

    private async Task PauseAsync(StoredSchedule schedule, string reason, CancellationToken cancellationToken)
    {
        // Somebody may have taken it over meanwhile.
        var paused = await store.ChangeAsync(schedule.Name, old => old is { Status: ScheduleState.Active } && old.Owner == schedule.Owner
            ? old with { Status = ScheduleState.Paused, PauseReason = reason, UpdatedAt = time.GetUtcNow() }
            : null, cancellationToken);
        if (paused is not null)
            LogPaused(schedule.Name, reason);
    }

    private async Task<string?> StartRunsAsync(
        DurableTaskClient client, StoredSchedule schedule, string etag, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        foreach (var at in schedule.Schedule.Due(schedule.Through, now, out var skipped))
        {
            var uses = schedule.Table is null ? [] : await TableScheduleWriter.UsesAsync(jobs, schedule, cancellationToken);
            var written = uses.SelectMany(use => use.Outputs).ToList();
            var previous = now - at > Punctual || schedule.Table is not null || MayOverwrite(schedule) ? schedule.Last?.JobId : null;
            foreach (var before in written.Select(_writers.GetValueOrDefault).Append(previous).OfType<string>().Distinct())
            {
                if (IsActive(await jobs.FindAsync(client, before, cancellationToken)))
                    return before;
            }
            var (run, isDone) = await StartAsync(client, schedule, at, cancellationToken);
            foreach (var table in written.Where(_ => run.JobId is not null))
                _writers[table] = run.JobId!;
            schedule = schedule.After(run) with
            {
                Through = isDone ? at : schedule.Through,
                Skipped = schedule.Skipped + (isDone && schedule.Table is null ? skipped : 0),
            };
            etag = await store.WriteAsync(schedule, etag, cancellationToken);
            if (!isDone)
                return null;
            skipped = 0;
        }
        return null;
    }

    private async Task<(ScheduledRun Run, bool IsDone)> StartAsync(DurableTaskClient client, StoredSchedule schedule, DateTimeOffset at, CancellationToken cancellationToken)
    {
        var id = $"{schedule.Name}-{at.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}";
        try
        {
            // A host that died may have left the job's spec without the job. That one counts, though the schedule has another by now.
            var json = await specs.FindAsync(id, cancellationToken) ?? Json(schedule);
            await jobs.Owners.RunAsAsync(
                schedule.Owner, () => jobs.SubmitAsync(client, json, id, cancellationToken, at), cancellationToken);
        }
        catch (ConflictException)
        {
            // The time has come before, and a host died before it was noted.
        }
        catch (Exception e) when (e is not OwnerDeniedException && !cancellationToken.IsCancellationRequested)
        {
            LogNotStarted(e, schedule.Name, at);
            // What is wrong with the spec or its data would be so in a minute, too; anything else may pass.
            var isRefused = e is SpecException or DataPolicyException or StorageException { IsTransient: false };
            if (isRefused && await TryRecordRejectionAsync(client, schedule, id, at, e, cancellationToken))
                return (new ScheduledRun(at, id), true);
            if (isRefused)
                PipelineMeter.JobsFailed.Add(1, new KeyValuePair<string, object?>("kind", schedule.Kind));
            return (new ScheduledRun(at, null, JobStatus.Failed, e.Message), isRefused);
        }
        return (new ScheduledRun(at, id), true);
    }

    private async Task<bool> TryRecordRejectionAsync(
        DurableTaskClient client, StoredSchedule schedule, string id, DateTimeOffset at, Exception reason, CancellationToken ct)
    {
        schedule.Owner?.ToCaller().Enter();
        var rejected = new RejectedJobs(jobs, client, time.GetUtcNow()) { Owner = schedule.Owner };
        var advice = "Fix the cause and restart this job, or submit a corrected schedule.";
        try
        {
            return await rejected.TryAddAsync(id, await specs.FindAsync(id, ct) ?? Json(schedule), at, reason, advice, ct);
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            return false; // The schedule shows the error.
        }
    }

    private async Task<ScheduleView> ViewAsync(DurableTaskClient client, StoredSchedule schedule, CancellationToken cancellationToken)
    {
        var last = schedule.Last;
        if (last is not null && await ViewAsync(client, last, cancellationToken) is var run)
            last = last with { Status = run.Status, Error = run.Error };
        var next = schedule.Status == ScheduleState.Active ? schedule.Schedule.Next(schedule.Through) : null;
        return new ScheduleView(
            schedule.Name, schedule.Kind, schedule.Schedule.Cron, schedule.Schedule.TimeZone, schedule.Status, next, last, schedule.Skipped, schedule.CreatedAt, schedule.UpdatedAt)
        {
            Warning = schedule.Schedule.Warning,
            Owner = schedule.Owner?.Name,
            PauseReason = schedule.PauseReason,
            Table = schedule.Table?.Name,
        };
    }

    private async Task<ScheduleRunView> ViewAsync(DurableTaskClient client, ScheduledRun run, CancellationToken ct)
    {
        if (run.JobId is not { } id || await jobs.FindAsync(client, id, ct) is not { } job)
            return new ScheduleRunView(run.Time, run.JobId, run.Status, run.Error);
        long? milliseconds = IsActive(job) ? null : (long)(job.UpdatedAt - job.CreatedAt).TotalMilliseconds;
        var view = new ScheduleRunView(run.Time, id, job.Status, Milliseconds: milliseconds);
        var detailed = view with { Error = job.Error?.Message, Summary = job.Output?.Summary };
        return detailed == view || await jobs.Access.AllowsAsync(DataUse.Result(id), ct) ? detailed : view;
    }

    /// <summary>Whether a job's id is that of a run at a schedule's time, also in a backfill, or of a step of such a run.</summary>
    internal static bool IsRunId(string jobId) => jobId.Split('-')
        .Any(part => DateTime.TryParseExact(part, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _));

    private static bool IsActive(JobView? job) => job is { Status: JobStatus.Pending or JobStatus.Running or JobStatus.Suspended };

    private async Task<bool> IsOrphanAsync(StoredSchedule schedule, CancellationToken ct) =>
        Tables is not null && await Tables.IsOrphanAsync(schedule, ct);

    private static StandingSpec StandingSpecOf(StoredSchedule schedule) => new(Json(schedule), schedule.Owner?.Name, schedule.Subjects);

    private async Task<StoredSchedule> FindAsync(string name, CancellationToken cancellationToken)
    {
        var (schedule, _) = await store.FindAsync(name, cancellationToken) ?? throw Unknown(name);
        if (await IsOrphanAsync(schedule, cancellationToken))
            throw Unknown(name);
        await new SpecAccess(jobs).EnsureVisibleAsync($"schedule '{name}'", StandingSpecOf(schedule), cancellationToken);
        return schedule;
    }

    private async Task EnsureOwnsAsync(string name, CancellationToken cancellationToken)
    {
        if (await jobs.Access.RestrictsAsync(cancellationToken) && await store.FindAsync(name, cancellationToken) is var (schedule, _))
            await jobs.Access.EnsureOwnsAsync($"schedule '{name}'", schedule.Owner?.Name, cancellationToken);
    }

    private static byte[] Json(StoredSchedule schedule) => JsonSerializer.SerializeToUtf8Bytes(schedule.Spec, StoredJson.Options);

    private static NotFoundException Unknown(string name) => new("schedule", name, "/api/schedules");

    [LoggerMessage(1, LogLevel.Warning, "Could not start the job of schedule '{Schedule}' for {At:u}")]
    private partial void LogNotStarted(Exception error, string schedule, DateTimeOffset at);

    [LoggerMessage(2, LogLevel.Error, "Could not check schedule '{Schedule}'")]
    private partial void LogNotRead(Exception error, string schedule);

    [LoggerMessage(3, LogLevel.Warning, "Paused schedule '{Schedule}'. {Reason}")]
    private partial void LogPaused(string schedule, string reason);
}
