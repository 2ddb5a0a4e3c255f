using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What a plan records of SCHEDULE and FRESHNESS.</summary>
/// <param name="Dataset">The table or materialized view.</param>
/// <param name="Clauses">What changes.</param>
/// <param name="Load">The files that the schedule loads; null if it refreshes a view.</param>
internal sealed record PlannedTiming(string Dataset, TimingClauses Clauses, LoadClause? Load);

/// <summary>Checks a statement's SCHEDULE and FRESHNESS before it writes anything.</summary>
internal sealed class TimingPlanner(DatasetCatalog datasets, Lazy<TableScheduleWriter> writer)
{
    private const int MaxLength = 100;

    private readonly TableSchedules _schedules = new(datasets);
    private readonly List<string> _notices = [];

    /// <summary>Adds the clauses of a spec's statement to its plan.</summary>
    /// <exception cref="StorageException">They are invalid, do not fit the target, or the user may not change them.</exception>
    public async Task<PlannedStatement> AddToAsync(PlannedStatement planned, BatchSpec spec, CancellationToken ct)
    {
        var statement = spec.Statement!;
        var clauses = statement.Timing!;
        var name = spec.Output!.Dataset;
        CheckValues(clauses);
        if (await IsSkippedAsync(planned, statement, name, ct)) return planned;
        if (SchemaNames.IsTemporary(name) || planned.Command?.View is not null)
            throw WrongType("Only a permanent table or a materialized view has a schedule or a freshness target.");

        var relation = await datasets.Relations.FindAsync(name, ct);
        var table = relation.Table;
        var existing = table is null ? null : await _schedules.FindAsync(table, ct);
        var load = statement is InsertStatement { Load: { } own }
            ? own with { Source = spec.DatasetOf(own.Source) }
            : existing?.Table!.Load;
        if (clauses.Schedule is { } times && !TableScheduleWriter.IsUnchanged(existing, times, load))
        {
            var isView = planned.Refresh is not null || relation is RefreshedView;
            if (!isView && load is null) throw HasNothingToRun(name, planned.Streams is not null || relation is StreamingView);
            await _schedules.EnsureNameIsFreeAsync(name, isView, ct);
            await EnsureMayChangeAsync(table, existing, ct);
            // Other statements are admitted for what they read themselves.
            if (statement is CatalogStatement
                && await writer.Value.FindDenialAsync(new ScheduledTable(name, table!.Metadata.Id, load), times, ct) is { } denial)
                throw new DataPolicyException(DataAccess.Rule, denial);
            if (existing?.Table!.Load?.Source is { } former && former != load!.Source)
                _notices.Add($"A table has one schedule: '{name}' no longer loads '{former}'.");
        }

        if (clauses.Schedule is not null && existing is { Status: ScheduleState.Paused, PauseReason: null })
            _notices.Add($"The schedule stays paused. Resume it with 'pipeline schedules resume {existing.Name}'.");
        if (clauses.DropsSchedule) await EnsureMayChangeAsync(table, existing, ct);
        if (clauses.DropsSchedule && existing is null)
            _notices.Add($"'{name}' had no schedule of its own. 'pipeline schedules' also lists those of specs.");
        if (table is not null && await ChangesFreshnessAsync(table, clauses, ct)) await EnsureMayChangeAsync(table, null, ct);
        return planned with { Timing = new PlannedTiming(name, clauses, load), Notices = ReadWarnings.Join(planned.Notices, _notices) };
    }

    private static void CheckValues(TimingClauses clauses)
    {
        if (clauses.Freshness is { } target) FreshnessTargets.Parse(target);
        if (clauses.Schedule is not var (cron, zone)) return;
        if (cron.Length > MaxLength || zone.Length > MaxLength || string.IsNullOrWhiteSpace(cron))
            throw new StorageException($"A cron expression and a time zone have 1 to {MaxLength} characters each.");
        if ((JobSchedule.Fault(cron) ?? JobSchedule.ZoneFault(zone)) is { } error) throw new StorageException(error);
    }

    private static StorageException HasNothingToRun(string name, bool isStreamed) => WrongType(isStreamed
        ? $"A stream keeps '{name}' current, so it needs no schedule. Remove SCHEDULE."
        : $"The table '{name}' has no query to run on a schedule. Make it a materialized view, "
            + $"or load it with COPY INTO {SqlText.Name(name)} FROM 'CONNECTION:FOLDER' SCHEDULE ….");

    private static StorageException WrongType(string message) => new(message) { Code = ErrorCodes.WrongObjectType };

    // IF EXISTS and IF NOT EXISTS apply to the whole statement.
    private async Task<bool> IsSkippedAsync(PlannedStatement planned, WriteStatement statement, string name, CancellationToken ct) =>
        statement switch
        {
            CatalogStatement => planned.Command is null,
            CreateStatement { IfNotExists: true } or ViewStatement { Action: ViewAction.CreateIfNotExists } =>
                await datasets.ExistsAsync(name, ct),
            _ => false,
        };

    private async Task<bool> ChangesFreshnessAsync(DeltaSnapshot table, TimingClauses clauses, CancellationToken ct) =>
        clauses.Freshness is { } target
            ? (await new FreshnessTargets(datasets.Store).FindAsync(table, ct))?.MaxStaleness != FreshnessTargets.Parse(target)
            : clauses.DropsFreshness;

    // A schedule whose owner may no longer run it is anybody's who may alter its table.
    private async Task EnsureMayChangeAsync(DeltaSnapshot? table, StoredSchedule? schedule, CancellationToken ct)
    {
        if (table is not null) await datasets.Access.EnsureMayAlterAsync(DataUse.Dataset(table.Dataset), ct);
        if (schedule is { PauseReason: null })
            await datasets.Access.EnsureOwnsAsync($"schedule '{schedule.Name}'", schedule.Owner?.Name, ct);
    }
}
