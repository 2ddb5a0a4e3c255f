using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>Brings the store to the current format, before an instance uses it.</summary>
internal sealed class StoreMigrator(IObjectStore governed, TimeProvider time)
{
    private readonly Lock _lock = new();
    private volatile Task? _attempt;

    /// <summary>Completes when the store has the current format. All callers share one attempt, and a failed one is repeated.</summary>
    /// <exception cref="NewerStoreException">The store has a later format.</exception>
    public Task EnsureCurrentAsync()
    {
        if (_attempt is { IsCompletedSuccessfully: true } done) return done;
        lock (_lock)
        {
            if (_attempt is not { IsFaulted: false, IsCanceled: false })
                _attempt = Task.Run(() => MigrateAsync(new PatientStore(governed.Innermost(), time), CancellationToken.None));
            return _attempt;
        }
    }

    /// <summary>Runs the pending steps, and records the format after each.</summary>
    public static async Task MigrateAsync(IObjectStore store, CancellationToken ct)
    {
        while (await StoreFormat.ReadAsync(store, ct) is var (format, unchanged) && format.PendingSteps() is [var step, ..])
        {
            await step.RunAsync(store, ct);
            // If the condition fails, another instance has got further.
            await store.TryWriteJsonAsync(StoreFormat.Container, StoreFormat.Path, format.Next(), unchanged, ct);
        }
    }
}
