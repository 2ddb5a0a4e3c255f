using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Tells idle runners how to wait. Azure bills a second for each request to the app, which is the price of 130 reads of a blob. So there
/// runners watch their pool's <see cref="Doorbell"/>, and poll rarely.
/// </summary>
/// <param name="queues">Has the doorbells.</param>
/// <param name="isBilled">Whether requests to the app cost money.</param>
/// <param name="signer">Signs the address of a doorbell; null if the store cannot.</param>
/// <param name="time">The clock.</param>
internal sealed class RunnerPacing(OfferQueues queues, bool isBilled, ISignedReads? signer, TimeProvider time)
{
    private const int FreeSeconds = 3;
    private const int BilledSeconds = 240;
    private const int DoorbellSeconds = 600;

    /// <inheritdoc cref="PollResponse.RetryAfterSeconds"/>
    public int RetryAfterSeconds => isBilled ? BilledSeconds : FreeSeconds;

    /// <summary>After this silence, a runner counts as down.</summary>
    public TimeSpan PresenceTimeout => TimeSpan.FromSeconds((isBilled ? DoorbellSeconds : FreeSeconds) + 30);

    /// <summary>Call this before reading the queue, so that no later offer goes unnoticed.</summary>
    public async Task<Doorbell?> FindDoorbellAsync(RunnerPool pool, CancellationToken ct)
    {
        if (!isBilled || signer is null)
            return null;
        var url = await signer.SignReadAsync(RunnerFiles.Container, OfferQueues.DoorbellOf(pool.Name), time.GetUtcNow().AddHours(1), ct);
        return url is null ? null : new Doorbell(url, await queues.ReadDoorbellAsync(pool.Name, ct), DoorbellSeconds);
    }
}
