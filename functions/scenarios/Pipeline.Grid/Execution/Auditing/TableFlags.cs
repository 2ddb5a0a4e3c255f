using Microsoft.Extensions.Logging;
using Pipeline.Grid.Assimilation;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Grid.Auditing;

/// <summary>Stores the number of doubtful rows in the log of each table whose rows name their hosts.</summary>
internal sealed class TableFlags(DatasetCatalog catalog, ColumnMatches rows, TableCommitter tables, ILogger<TableFlags> logger)
{
    public static bool NamesHosts(DeltaSnapshot table) =>
        table.HasSchema && table.Columns.Any(column => SqlNames.Same(column.Name, Provenance.HostsColumn));

    public async Task<bool> IsFlaggedAsync(string table, CancellationToken ct)
    {
        try
        {
            return DoubtfulRows.CountIn(await tables.FindLogAsync(table, ct)) > 0;
        }
        catch (Exception e) when (GridFaults.Describe(e, "review") is not null)
        {
            // The job must still be closed, and its result says what is wrong with the table.
            return false;
        }
    }

    /// <summary>Counts in the output tables, and in the renamed tables and copies, whose rows may be those of any job.</summary>
    /// <param name="byTable">The doubtful values of <see cref="Provenance.HostsColumn"/>, by the output table of each ended job.</param>
    /// <param name="ct">Cancels the count.</param>
    public async Task FlagAllAsync(Dictionary<string, HashSet<string>> byTable, CancellationToken ct)
    {
        var ofAnyJob = byTable.Values.SelectMany(hosts => hosts).ToHashSet();
        foreach (var relation in await catalog.Relations.ListAsync("", ct))
        {
            // A view's rows are those of its sources, whose health it inherits.
            if (relation is not { Table: { } table, View: null } || !TableHealth.IsStored(table.Dataset)) continue;
            if (NamesHosts(table)) await FlagAsync(table.Dataset, byTable.GetValueOrDefault(table.Dataset) ?? ofAnyJob, ct);
        }
    }

    private async Task FlagAsync(string name, HashSet<string> doubtful, CancellationToken ct)
    {
        try
        {
            var count = await rows.CountAsync(name, Provenance.HostsColumn, doubtful, ct);
            await tables.CommitAsync(name, now => now is null || DoubtfulRows.CountIn(now) == count ? null : DoubtfulRows.Flag(count), ct);
        }
        catch (Exception e) when (GridFaults.Describe(e, "review") is not null)
        {
            // Every running job waits for the review, so one broken table must not stop it.
            logger.LogWarning("Table '{Table}' could not be checked for rows of caught or banned hosts: {Reason}", name, e.Message);
        }
    }
}
