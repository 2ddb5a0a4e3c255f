using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>Files that jobs share, and that expire when none needs them.</summary>
internal interface IExpiringFiles
{
    Task SweepAsync(DurableTaskClient client, CancellationToken ct);
}
