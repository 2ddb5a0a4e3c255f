using Microsoft.Extensions.Logging;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Holds notifications until they are sent, if no poll for failures would find them: of drift, and of unloaded files.</summary>
internal sealed partial class NotificationOutbox(
    NotificationSettings settings, IObjectStore store, TimeProvider time, ILogger<NotificationOutbox> logger)
    : IDriftNotifier, IUnloadedFileNotifier
{
    private const string Folder = "drift/";

    public bool IsConfigured => settings.Target is not null || settings.Error is not null;

    public Task EnqueueAsync(JobRun run, string model, string message, CancellationToken ct)
    {
        var id = Fingerprint.Of($"drift/{run.JobId}/{run.Run}");
        var text = $"Pipeline job {run.JobId} scored rows that differ from the training rows of model {model}.";
        var details = DataFlow.Current is { IsConfidential: true } ? ConfidentialErrors.Message : message;
        var notification = new Notification(id, "job.drift", time.GetUtcNow(), text, run.JobId, "drift", details);
        return store.WriteJsonAsync($"{Folder}{id}.json", notification, ct);
    }

    public Task EnqueueAsync(string dataset, IReadOnlyList<UnloadedEntry> files, bool isConfidential, CancellationToken ct)
    {
        LogUnloaded(UnloadedList.Describe(dataset, files.Count), dataset);
        var notification = Notification.OfUnloaded(dataset, files, isConfidential);
        return IsConfigured ? store.WriteJsonAsync($"{Folder}{notification.Id}.json", notification, ct) : Task.CompletedTask;
    }

    /// <summary>Sends each notification, and then deletes it.</summary>
    public async Task DrainAsync(Func<Notification, Task> send, CancellationToken ct)
    {
        foreach (var file in await store.ListSortedAsync(MonitoringServices.Container, Folder, ct).ToListAsync(ct))
        {
            if (await store.ReadOrDefaultAsync<Notification>(file.Path, ct) is { } notification)
                await send(notification);
            await store.DeleteAsync(MonitoringServices.Container, file.Path, ct);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Summary}. 'pipeline datasets {Dataset}' has the reasons.")]
    private partial void LogUnloaded(string summary, string dataset);
}
