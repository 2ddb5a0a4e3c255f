using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Commands;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Streams;
using Pipeline.Uploads;

namespace Pipeline.Timers;

/// <summary>Work that <see cref="Maintenance"/> runs once a day. It may run twice, also at the same time.</summary>
/// <param name="Name">Its name in logs and in the store.</param>
/// <param name="Function">The function whose setting <c>AzureWebJobs.NAME.Disabled</c> turns it off.</param>
/// <param name="RunAsync">The work.</param>
internal sealed record MaintenanceDuty(
    string Name, string Function, Func<IServiceProvider, DurableTaskClient, CancellationToken, Task> RunAsync)
{
    private const string OfTables = "CompactDatasets";
    private const string OfJobs = nameof(HistoryPurge);
    private const string OfStreams = "SweepStreamAlerts";

    /// <summary>All duties, in the order in which they run.</summary>
    public static IReadOnlyList<MaintenanceDuty> All { get; } =
    [
        Of<CompactionFunctions>("transactions", OfTables, (tables, _, ct) => tables.ExpireTransactionsAsync(ct)),
        Of<CompactionFunctions>("temporary-tables", OfTables, (tables, _, ct) => tables.ExpireTemporaryTablesAsync(ct)),
        Of<CompactionFunctions>("dropped-tables", OfTables, (tables, _, ct) => tables.ExpireDroppedTablesAsync(ct)),
        Of<CompactionFunctions>("vacant-logs", OfTables, (tables, _, ct) => tables.ExpireVacantLogsAsync(ct)),
        Of<CompactionFunctions>("empty-folders", OfTables, (tables, _, ct) => tables.RemoveEmptyFoldersAsync(ct)),
        Of<CompactionFunctions>("row-retention", OfTables, (tables, _, ct) => tables.ExpireRowsAsync(ct)),
        Of<CompactionFunctions>("compaction", OfTables, (tables, client, ct) => tables.CompactAllAsync(client, ct)),
        Of<QueryHistory>("query-history", OfJobs, (queries, _, ct) => queries.SweepAsync(ct)),
        Of<SnapshotRetention>("command-snapshots", OfJobs, (snapshots, client, ct) => snapshots.SweepAsync(client, ct)),
        Of<HistoryPurge>("job-files", OfJobs, (jobs, client, ct) => jobs.ExpireFilesAsync(client, ct)),
        Of<AlertStore>("alerts", OfStreams, (alerts, _, ct) => alerts.SweepAsync(ct)),
        Of<Quarantine>("dead-letters", OfStreams, (quarantine, _, ct) => quarantine.SweepAsync(ct)),
    ];

    private static MaintenanceDuty Of<T>(string name, string function, Func<T, DurableTaskClient, CancellationToken, Task> run) =>
        new(name, function, (services, client, ct) => run(ActivatorUtilities.GetServiceOrCreateInstance<T>(services), client, ct));
}
