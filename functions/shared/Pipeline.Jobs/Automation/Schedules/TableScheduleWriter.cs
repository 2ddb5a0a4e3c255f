using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Creates, changes and moves the schedules of tables, from the task of a statement. Each method may run twice.</summary>
internal sealed class TableScheduleWriter(JobService jobs, DatasetCatalog datasets, TimeProvider time)
{
    private static readonly TimeSpan s_clockSkew = TimeSpan.FromSeconds(5);

    private readonly ScheduleStore _store = new(datasets.Store);

    /// <summary>Whether a schedule runs as a statement asks, so that the statement leaves it to its owner.</summary>
    public static bool IsUnchanged(StoredSchedule? schedule, ScheduleClause times, LoadClause? load) =>
        schedule is { PauseReason: null } && schedule.Schedule == TimesOf(times) && schedule.Table?.Load == load;

    /// <summary>Why the current user may not run a table's scheduled job; null if they may.</summary>
    public async Task<string?> FindDenialAsync(ScheduledTable table, ScheduleClause times, CancellationToken ct)
    {
        foreach (var use in await UsesAsync(jobs, Define(table, TimesOf(times)), ct))
        {
            if (await jobs.Access.AdmitAsync(use, ct) is { } denial) return denial;
        }
        return null;
    }

    /// <summary>Gives a table a schedule that runs as the owner of a job.</summary>
    public async Task SetAsync(ScheduledTable table, ScheduleClause times, string jobId, CancellationToken ct)
    {
        var made = Define(table, TimesOf(times)) with { Owner = await OwnerOfAsync(jobId, ct) };
        await WriteAsync(made, (old, defined) => IsUnchanged(old, times, table.Load) ? null : old.RedefinedAs(defined), ct);
    }

    /// <summary>Gives a renamed table the schedule of its old name, with its owner, status and runs.</summary>
    public Task CopyAsync(StoredSchedule schedule, DeltaSnapshot renamed, CancellationToken ct)
    {
        var made = Define(schedule.Table! with { Name = renamed.Dataset, Id = renamed.Metadata.Id }, schedule.Schedule);
        return WriteAsync(schedule with { Name = made.Name, Spec = made.Spec, Table = made.Table }, (_, _) => null, ct);
    }

    /// <summary>What each job of a run would use: a view's refresh includes the views that it reads.</summary>
    public static async Task<List<DataUse>> UsesAsync(JobService jobs, StoredSchedule schedule, CancellationToken ct)
    {
        try
        {
            var (spec, _) = await jobs.ExpandAsync(jobs.Read(JsonSerializer.SerializeToUtf8Bytes(schedule.Spec)), ct);
            return spec.Kind == WorkflowSpec.Kind
                ? [.. WorkflowGraph.Of(spec, jobs).Jobs.Select(step => step.Use)]
                : [jobs.KindOf(spec).Use(spec, "")];
        }
        catch (SpecException)
        {
            return []; // Its runs report that.
        }
    }

    // One run makes up for all that were missed.
    private static JobSchedule TimesOf(ScheduleClause times) => new(times.Cron, times.TimeZone, CatchUp: 1);

    private StoredSchedule Define(ScheduledTable table, JobSchedule times)
    {
        var name = TableSchedules.NameOf(table.Name, isView: table.Load is null);
        var query = table.Load?.ToSql(SqlText.Name(table.Name)) ?? $"REFRESH MATERIALIZED VIEW {SqlText.Name(table.Name)}";
        var spec = new { kind = "batch", name, schedule = times.Cron, timeZone = times.TimeZone, catchUp = times.CatchUp, query };
        var now = time.GetUtcNow();
        return new StoredSchedule(name, spec.kind, times, JsonSerializer.SerializeToElement(spec), ScheduleState.Active, now, now, now)
        {
            Table = table,
        };
    }

    private async Task WriteAsync(StoredSchedule made, Func<StoredSchedule, StoredSchedule, StoredSchedule?> update, CancellationToken ct)
    {
        var uses = await UsesAsync(jobs, made, ct);
        made = made with { Subjects = [.. uses.SelectMany(use => use.Subjects).Distinct()] };
        // The schedule inherits the residency policies of its tables.
        DataFlow.Enter(new DataUse(
            ScheduleStore.OwnerOf(made.Name), [.. uses.SelectMany(use => use.Inputs).Distinct()], [DataUse.Dataset(made.Table!.Name)]));
        await _store.ChangeAsync(made.Name, old =>
        {
            TableSchedules.EnsureIsOf(made.Table!.Name, old);
            return old?.Table?.Id == made.Table.Id ? update(old, made) : made;
        }, ct);
    }

    private async Task<Owner?> OwnerOfAsync(string jobId, CancellationToken ct)
    {
        if (await JobOwnerFile.FindAsync(datasets.Store, jobId, ct) is not { Owner: not null } submission) return null;
        var owner = await jobs.Owners.PinAsync(submission.RunsAs ?? new Owner(submission.Owner.Name, Role.Submitter), ct);
        // A user who was added since then only has the same name.
        return owner.UserCreatedAt > submission.At + s_clockSkew ? owner with { UserCreatedAt = null } : owner;
    }
}
