using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The table that a schedule refreshes or loads.</summary>
/// <param name="Name">Its dataset.</param>
/// <param name="Id">The id in its log. A later table of the same name does not inherit the schedule.</param>
/// <param name="Load">The files that are loaded; null for a materialized view.</param>
internal sealed record ScheduledTable(string Name, string Id, LoadClause? Load = null);

/// <summary>
/// Finds the schedules that statements have given to tables. Such a schedule counts only while its table exists, however that is deleted.
/// </summary>
internal sealed class TableSchedules(DatasetCatalog datasets)
{
    private const int HashLength = 8;

    private readonly ScheduleStore _store = new(datasets.Store);

    /// <summary>The name of a table's schedule, such as <c>refresh-gold</c> or <c>load-orders</c>.</summary>
    public static string NameOf(string dataset, bool isView)
    {
        var name = $"{(isView ? "refresh" : "load")}-{dataset}";
        if (name.Length <= ScheduleService.MaxNameLength && JobId.Fault(name) is null) return name;
        var start = name.Take(ScheduleService.MaxNameLength - HashLength - 1).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-');
        return $"{string.Concat(start)}-{Fingerprint.Of(dataset)[..HashLength]}";
    }

    /// <summary>Whether a schedule has the name of one that loads a table.</summary>
    public static bool MayLoad(string name) => name.StartsWith("load-", StringComparison.Ordinal);

    /// <summary>A table's schedule; null if it has none.</summary>
    public async Task<StoredSchedule?> FindAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var found = (await _store.FindAsync(NameOf(table.Dataset, ViewState.Of(table) is not null), ct))?.Schedule;
        return found?.Table is { } own && own.Id == table.Metadata.Id ? found : null;
    }

    /// <summary>Whether a schedule belongs to a table that is gone.</summary>
    public async Task<bool> IsOrphanAsync(StoredSchedule schedule, CancellationToken ct)
    {
        try
        {
            return schedule.Table is { } table && (await datasets.Log.FindAsync(table.Name, ct))?.Metadata.Id != table.Id;
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException)
        {
            return false; // Its runs report that.
        }
    }

    /// <summary>Deletes a schedule if its table is gone.</summary>
    public async Task DeleteIfOrphanAsync(string name, CancellationToken ct)
    {
        if (await _store.FindAsync(name, ct) is not var (schedule, etag) || !await IsOrphanAsync(schedule, ct)) return;
        // A new table may have taken the name meanwhile.
        if ((await _store.FindAsync(name, ct))?.ETag == etag) await _store.DeleteAsync(name, ct);
    }

    /// <summary>Checks that a table's schedule would replace no other.</summary>
    /// <exception cref="StorageException">It would.</exception>
    public async Task EnsureNameIsFreeAsync(string dataset, bool isView, CancellationToken ct) =>
        EnsureIsOf(dataset, (await _store.FindAsync(NameOf(dataset, isView), ct))?.Schedule);

    /// <inheritdoc cref="EnsureNameIsFreeAsync"/>
    public static void EnsureIsOf(string dataset, StoredSchedule? existing)
    {
        if (existing is null || existing.Table?.Name == dataset) return;
        throw new StorageException($"The schedule of '{dataset}' needs the name '{existing.Name}', which another schedule has. "
            + $"Delete that one with 'pipeline schedules delete {existing.Name}'.");
    }
}
