using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Commands;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Uploads;

namespace Pipeline.Timers;

/// <summary>Work that <see cref="Maintenance"/> runs once a day. It may run twice, also at the same time.</summary>
/// <param name="Name">Its name in logs and in the store.</param>
/// <param name="Function">The function whose setting <c>AzureWebJobs.NAME.Disabled</c> turns it off.</param>
/// <param name="Work">
/// The work. If it visits every table, it walks them with the cursor. The other duties delete what they visit, so they need no position.
/// </param>
internal sealed record MaintenanceDuty(
    string Name, string Function, Func<IServiceProvider, DurableTaskClient, NameCursor, CancellationToken, Task> Work)
{
    private const string OfTables = "CompactDatasets";
    private const string OfJobs = nameof(HistoryPurge);
    private const string OfStreams = "SweepStreamAlerts";

    /// <summary>All duties, in the order in which they run.</summary>
    public static IReadOnlyList<MaintenanceDuty> All { get; } =
    [
        Of<CompactionFunctions>("transactions", OfTables, (tables, _, ct) => tables.ExpireTransactionsAsync(ct)),
        Of<CompactionFunctions>("temporary-tables", OfTables, (tables, _, ct) => tables.ExpireTemporaryTablesAsync(ct)),
        OverTables("dropped-tables", (tables, _, cursor, ct) => tables.ExpireDroppedTablesAsync(cursor, ct)),
        OverTables("vacant-logs", (tables, _, cursor, ct) => tables.ExpireVacantLogsAsync(cursor, ct)),
        Of<CompactionFunctions>("empty-folders", OfTables, (tables, _, ct) => tables.RemoveEmptyFoldersAsync(ct)),
        new("source-reads", nameof(HealthWatch), (services, _, cursor, ct) =>
            ActivatorUtilities.CreateInstance<ReadMaintenance>(services).RunAsync(cursor, ct)),
        OverTables("row-retention", (tables, _, cursor, ct) => tables.ExpireRowsAsync(cursor, ct)),
        OverTables("compaction", (tables, client, cursor, ct) => tables.CompactAllAsync(client, cursor, ct)),
        Of<QueryHistory>("query-history", OfJobs, (queries, _, ct) => queries.SweepAsync(ct)),
        Of<SnapshotRetention>("command-snapshots", OfJobs, (snapshots, client, ct) => snapshots.SweepAsync(client, ct)),
        Of<HistoryPurge>("job-files", OfJobs, (jobs, client, ct) => jobs.ExpireFilesAsync(client, ct)),
        Of<AlertStore>("alerts", OfStreams, (alerts, _, ct) => alerts.SweepAsync(ct)),
        Of<Quarantine>("dead-letters", OfStreams, (quarantine, _, ct) => quarantine.SweepAsync(ct)),
        Of<PostReceipts>("idempotency-keys", OfStreams, (receipts, _, ct) => receipts.SweepAsync(ct)),
    ];

    /// <summary>Does the work; without a cursor, all of it.</summary>
    public Task RunAsync(IServiceProvider services, DurableTaskClient client, CancellationToken ct, NameCursor? cursor = null) =>
        Work(services, client, cursor ?? new NameCursor(), ct);

    private static MaintenanceDuty OverTables(
        string name, Func<CompactionFunctions, DurableTaskClient, NameCursor, CancellationToken, Task> run) =>
        new(name, OfTables, (services, client, cursor, ct) =>
            run(ActivatorUtilities.GetServiceOrCreateInstance<CompactionFunctions>(services), client, cursor, ct));

    private static MaintenanceDuty Of<T>(string name, string function, Func<T, DurableTaskClient, CancellationToken, Task> run) =>
        new(name, function, (services, client, _, ct) => run(ActivatorUtilities.GetServiceOrCreateInstance<T>(services), client, ct));
}
