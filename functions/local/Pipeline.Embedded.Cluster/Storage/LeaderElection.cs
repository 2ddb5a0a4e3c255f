using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Specialized;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Cluster;

/// <summary>Runs work on one member at a time: the one that holds the lease of a blob.</summary>
/// <param name="blob">The blob, which must exist.</param>
/// <param name="duration">How long the lease lasts without renewal: 15 to 60 seconds.</param>
/// <param name="renewInterval">How often it is renewed, or requested.</param>
/// <param name="logger">Reports changes and failures.</param>
internal sealed class LeaderElection(BlobClient blob, TimeSpan duration, TimeSpan renewInterval, ILogger logger)
{
    private readonly BlobLeaseClient _lease = blob.GetBlobLeaseClient();

    /// <summary>Competes for the lease until stopped, and releases it once the work has ended.</summary>
    /// <param name="lead">The work. It must end when the member stops, and at once when its token reports that the lease is lost.</param>
    /// <param name="stopping">The member stops.</param>
    public async Task RunAsync(Func<CancellationToken, Task> lead, CancellationToken stopping)
    {
        var failing = false;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await LeadIfFreeAsync(lead, stopping);
                failing = false;
            }
            catch (Exception e)
            {
                // Once per outage.
                if (!failing && !stopping.IsCancellationRequested)
                    logger.LogError(e, "Cannot use the lease {Lease}; retrying", blob.Name);
                failing = true;
            }

            await Task.Delay(renewInterval, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadIfFreeAsync(Func<CancellationToken, Task> lead, CancellationToken stopping)
    {
        // Counted from before each request and shorter than the lease, so that the work is cancelled before another member starts it.
        using var lost = new CancellationTokenSource(duration - renewInterval);
        try
        {
            await _lease.AcquireAsync(duration, cancellationToken: stopping);
        }
        catch (RequestFailedException e) when (e.Status == 409)
        {
            return;
        }

        logger.LogInformation("This member acquired the lease {Lease}", blob.Name);
        var work = Task.Run(() => lead(lost.Token), CancellationToken.None);
        while (await Task.WhenAny(work, Task.Delay(renewInterval, lost.Token)) != work && !lost.IsCancellationRequested)
            await RenewAsync(lost);
        if (lost.IsCancellationRequested)
            logger.LogWarning("This member lost the lease {Lease}", blob.Name);
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!lost.IsCancellationRequested)
            await _lease.ReleaseAsync(cancellationToken: lost.Token);
        await work;
    }

    private async Task RenewAsync(CancellationTokenSource lost)
    {
        var sent = TimeProvider.System.GetTimestamp();
        try
        {
            await _lease.RenewAsync(cancellationToken: lost.Token);
            var left = duration - renewInterval - TimeProvider.System.GetElapsedTime(sent);
            lost.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }
        catch (RequestFailedException e) when (e.Status is 404 or 409)
        {
            await lost.CancelAsync();
        }
        catch (Exception e)
        {
            // The next renewal may succeed in time.
            logger.LogDebug(e, "Cannot renew the lease {Lease}", blob.Name);
        }
    }
}
