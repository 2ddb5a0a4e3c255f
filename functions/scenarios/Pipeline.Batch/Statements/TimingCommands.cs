using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Sets the schedule and the freshness target of a table, and makes them follow it. Each method may run twice.</summary>
internal sealed class TimingCommands(DatasetCatalog datasets, Lazy<TableScheduleWriter> writer)
{
    private readonly TableSchedules _schedules = new(datasets);
    private readonly FreshnessTargets _targets = new(datasets.Store);

    /// <summary>The statements that give a table its schedule and its freshness target again, each on a new line.</summary>
    /// <param name="datasets">The datasets.</param>
    /// <param name="table">The table.</param>
    /// <param name="name">Its name as SQL.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<string> ToSqlAsync(DatasetCatalog datasets, DeltaSnapshot table, string name, CancellationToken ct)
    {
        var alter = $"ALTER {Relation.Of(table).Kind!.Value.Keywords()} {name} SET";
        var sql = "";
        if (await new TableSchedules(datasets).FindAsync(table, ct) is { Schedule: var times } schedule)
            sql += $"\n{schedule.Table!.Load?.ToSql(name) ?? alter} {new ScheduleClause(times.Cron, times.TimeZone).ToSql()};";
        if (await new FreshnessTargets(datasets.Store).FindAsync(table, ct) is { } target)
            sql += $"\n{alter} FRESHNESS {SqlText.Literal(Duration.Format(target.MaxStaleness))};";
        return sql;
    }

    /// <summary>Applies a statement's clauses, if it has any, after its table is written.</summary>
    public async Task ApplyAsync(PlannedStatement? statement, JobRun run, CancellationToken ct)
    {
        if (statement?.Timing is not var (name, clauses, load)) return;
        var table = await datasets.Log.FindAsync(name, ct);
        if (table is null || (statement.Command is { } alter && alter.TableId != table.Metadata.Id)) throw new WriteConflictException(name);
        if (clauses.Freshness is { } target) await _targets.SetAsync(table, FreshnessTargets.Parse(target), ct);
        if (clauses.DropsFreshness) await _targets.DeleteAsync(name, table.Metadata.Id, ct);
        if (clauses.DropsSchedule && await _schedules.FindAsync(table, ct) is { } dropped)
            await new ScheduleStore(datasets.Store).DeleteAsync(dropped.Name, ct);
        if (clauses.Schedule is not { } times) return;

        var scheduled = new ScheduledTable(name, table.Metadata.Id, load);
        await writer.Value.SetAsync(scheduled, times, run.JobId, ct);
        if (new JobSchedule(times.Cron, times.TimeZone, CatchUp: 1).Warning is { } warning) ReadWarnings.Add([warning]);
        if (await writer.Value.FindDenialAsync(scheduled, times, ct) is { } denial)
            ReadWarnings.Add([$"The schedule also refreshes the views that '{name}' reads, and pauses if its owner may not. {denial}"]);
    }

    /// <summary>Gives them to the copy of a table that is being renamed, before the original is deleted.</summary>
    public async Task CopyAsync(string dataset, string tableId, DeltaSnapshot renamed, CancellationToken ct)
    {
        if (await datasets.Log.FindAsync(dataset, ct) is not { } table || table.Metadata.Id != tableId) return;
        if (await _targets.FindAsync(table, ct) is { } target) await _targets.SetAsync(renamed, target.MaxStaleness, ct);
        if (await _schedules.FindAsync(table, ct) is { } schedule) await writer.Value.CopyAsync(schedule, renamed, ct);
    }

    /// <summary>Deletes those of the tables that a statement has dropped or renamed.</summary>
    public async Task CleanUpAsync(PlannedStatement statement, CancellationToken ct)
    {
        List<DroppedRelation> gone = [.. statement.Cascaded ?? [], .. statement.Schema?.Members ?? []];
        if (statement.Command is { Statement: { Drops: true } or { Renames: true } } command)
            gone.Add(new DroppedRelation(command.Statement.Target, command.TableId));
        await CleanUpAsync(gone, ct);
    }

    /// <summary>Deletes those of some tables that are gone.</summary>
    public async Task CleanUpAsync(IEnumerable<DroppedRelation> gone, CancellationToken ct)
    {
        foreach (var (name, tableId) in gone.Where(one => one.TableId is not null && !SchemaNames.IsTemporary(one.Name)))
        {
            CommitTracker.MarkCommitted();
            await _targets.DeleteAsync(name, tableId!, ct);
            await _schedules.DeleteIfOrphanAsync(TableSchedules.NameOf(name, isView: true), ct);
            await _schedules.DeleteIfOrphanAsync(TableSchedules.NameOf(name, isView: false), ct);
        }
    }
}
