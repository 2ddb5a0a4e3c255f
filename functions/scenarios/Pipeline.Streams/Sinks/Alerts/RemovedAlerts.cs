using Microsoft.Extensions.Logging;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Resolves the firing keys of the alerts that no later version of their stream continues.</summary>
internal sealed class RemovedAlerts(WorkerServices services)
{
    // No commit has such a number, so the keys of these calls are new to the receiver.
    private const long FirstCommit = 1_000_000_000_000;

    /// <summary>Resolves them. If a webhook fails, the log says so: a dead receiver must not prevent its own removal.</summary>
    /// <param name="old">The suspended version, whose states are still there, and whose pending output has been sent.</param>
    /// <param name="next">The history of the version that has replaced it; null if the stream is deleted.</param>
    /// <param name="fence">The fence of whoever changes the stream.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task ResolveAsync(ActiveStream old, AlertHistory? next, IStreamFence fence, CancellationToken ct)
    {
        var removed = AlertHistory.AlertsOf(old.Compiled).Where(alert => next?.Conditions.ContainsKey(alert.Key) != true).ToList();
        if (removed.Count == 0) return;
        DataFlow.Enter(old.Compiled.Use(old.Name));
        foreach (var (_, alert) in removed)
        {
            try
            {
                using var folder = TaskFolder.Create();
                await alert.PublishAsync(await FiringAsync(old, alert, folder, ct), fence, ct);
            }
            catch (Exception e) when (e is WebhookException or SqlException or StorageException)
            {
                // An error of SQL may quote rows.
                services.Logger.LogWarning(
                    "The alert '{Alert}' of stream '{Stream}' was removed, and its firing keys were not resolved: {Reason}",
                    alert.Name, old.Name, e is SqlException ? "its condition fails" : e.Message);
            }
        }
    }

    private async Task<StreamOutput> FiringAsync(ActiveStream old, AlertSink alert, TaskFolder folder, CancellationToken ct)
    {
        var rows = new GenerationRows(old, services, folder);
        await rows.LoadAsync(ct);
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var emitted = await rows.AddResultAsync(session, ct);
        session.Confine(folder.Path + Path.DirectorySeparatorChar);
        var (columns, states) = (ParquetCarrier.WithStoredNames(old.Compiled.Result), rows.States.Values);
        var file = folder.File("firing.parquet");
        var firing = TotalsChanges.FiredSql(
            $"({emitted})", AlertHistory.LastConditions(old, alert, states), columns, AlertHistory.KeyOf(old.Compiled, alert));
        var count = await session.WriteResultAsync($"{firing} ORDER BY ALL", columns, file, "snappy", [], ct);
        var origin = old.Place(StreamStage.Input, 0).Origin(FirstCommit + old.Definition.SpecVersion);
        return new StreamOutput(origin, old.Compiled.Result, [new OutputWindow(0, 0, 0, 0, checked((int)count))], count, file)
        {
            Deleted = count,
            EventTime = states.Max(state => state.MaxEventTime) ?? 0,
            SortedAt = AlertHistory.LastStored(old, states) + 1,
        };
    }
}
