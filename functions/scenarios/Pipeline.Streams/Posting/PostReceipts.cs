using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What is known of the requests with one idempotency key.</summary>
/// <param name="Request">The hash of their content.</param>
/// <param name="Attempt">Identifies the last attempt to send their events.</param>
/// <param name="Since">When the first attempt began.</param>
/// <param name="Until">When the last attempt ended, or must have ended.</param>
/// <param name="IsComplete">Whether the hub has all events.</param>
internal sealed record PostReceipt(string Request, Guid Attempt, DateTimeOffset Since, DateTimeOffset Until, bool IsComplete);

/// <summary>The right to send the events of an idempotency key, until the end of its receipt.</summary>
/// <param name="Path">Where the receipt is.</param>
/// <param name="Receipt">The receipt.</param>
/// <param name="ETag">The receipt's version.</param>
/// <param name="Earlier">The receipt of the attempts that may have sent some of the events; null if there were none.</param>
internal sealed record PostClaim(string Path, PostReceipt Receipt, string ETag, PostReceipt? Earlier);

/// <summary>Stores a receipt for each idempotency key. A key costs two writes, and a deletion once it has expired.</summary>
internal sealed class PostReceipts(IObjectStore store, TimeProvider time)
{
    public const string Container = "stream-posts";

    private const string Folder = "keys/";
    private const int ParallelDeletes = 16;

    /// <summary>How long a key counts after its last attempt.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(24);

    /// <summary>How long an attempt excludes others.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(90);

    /// <summary>Claims a key; null if its events have been sent.</summary>
    /// <param name="key">The hash of the key, its sender and its hub.</param>
    /// <param name="request">The hash of the request's content.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="ConflictException">The key was used for other content.</exception>
    /// <exception cref="UnavailableException">Another attempt has the key.</exception>
    public async Task<PostClaim?> ClaimAsync(string key, string request, CancellationToken ct)
    {
        var (path, now) = ($"{Folder}{key[..2]}/{key}.json", time.GetUtcNow());
        var own = new PostReceipt(request, Guid.NewGuid(), now, now + Lease, IsComplete: false);
        var (condition, earlier) = (WriteCondition.IfAbsent, default(PostReceipt));
        while (true)
        {
            var receipt = own with { Since = earlier?.Since ?? now };
            if (await TryWriteAsync(path, receipt, condition, ct) is { } written) return new PostClaim(path, receipt, written, earlier);
            if (await store.FindJsonAsync<PostReceipt>(Container, path, StoredJson.Options, ct) is not var (stored, etag))
            {
                (condition, earlier) = (WriteCondition.IfAbsent, null);
                continue;
            }

            // The store's client has repeated a write whose answer was lost.
            if (stored.Attempt == own.Attempt) return new PostClaim(path, stored, etag, earlier);
            (condition, earlier) = (WriteCondition.IfMatch(etag), now - stored.Until < Lifetime ? stored : null);
            if (earlier is null) continue;
            if (stored.Request != request)
                throw new ConflictException("This Idempotency-Key was used for another request. Choose a new one. No event was sent.");
            if (stored.IsComplete) return null;
            if (time.GetUtcNow() < stored.Until)
                throw new UnavailableException(ProblemTypes.TooManyRequests, "A request with this Idempotency-Key is still running.");
        }
    }

    /// <summary>Ends an attempt. If that fails, the lease runs out, and a retry finds the events in the hub.</summary>
    public async Task ReleaseAsync(PostClaim claim, bool isComplete)
    {
        try
        {
            var receipt = claim.Receipt with { Until = time.GetUtcNow(), IsComplete = isComplete };
            await TryWriteAsync(claim.Path, receipt, WriteCondition.IfMatch(claim.ETag), CancellationToken.None);
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // The sender must learn what became of its events, whatever became of their receipt.
        }
    }

    /// <summary>Deletes the receipts of expired keys.</summary>
    public Task SweepAsync(CancellationToken ct)
    {
        var before = time.GetUtcNow() - Lifetime - Lease;
        return Parallel.ForEachAsync(
            store.ListAsync(Container, Folder, ct).Where(file => file.LastModified < before),
            new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = ct },
            async (file, token) => await store.DeleteIfMatchAsync(Container, file.Path, file.ETag, token));
    }

    // Returns the version; null if the condition does not hold.
    private async Task<string?> TryWriteAsync(string path, PostReceipt receipt, WriteCondition condition, CancellationToken ct)
    {
        try
        {
            using var content = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(receipt, StoredJson.Options));
            return (await store.WriteAsync(Container, path, content, condition, ct)).ETag;
        }
        catch (ConditionFailedException)
        {
            return null;
        }
    }
}
