using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Streams;

/// <summary>The header <c>Idempotency-Key</c> of a request, with all that a retry must repeat.</summary>
/// <param name="Key">The hash of the header, the sender and the hub.</param>
/// <param name="Request">The hash of the request's content.</param>
internal sealed record PostIdentity(string Key, string Request)
{
    /// <summary>The header's name.</summary>
    public const string Header = "Idempotency-Key";

    private const int MaxLength = 255;

    /// <exception cref="SpecException">The key is not valid.</exception>
    public static PostIdentity Of(string key, string sender, string hub, string keyField, ReadOnlySpan<byte> body)
    {
        if (key.Length is 0 or > MaxLength) throw PostedEvents.Invalid($"{Header} must have 1 to {MaxLength} characters.");
        return new PostIdentity(Hash($"{sender}\0{hub.ToUpperInvariant()}\0{key}"), Hash($"{Hash(body)}{keyField}"));
    }

    private static string Hash(string text) => Hash(Encoding.UTF8.GetBytes(text));

    private static string Hash(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 16);
}

/// <summary>
/// Sends the events of a post. Those of a post with an idempotency key carry its identity and their number, so that the retry of an
/// attempt that has failed or crashed can find in the hub what has arrived, and sends only the rest.
/// </summary>
internal sealed class PostSender(IEventHubSender sender, IPartitionLog log, PostReceipts receipts, TimeProvider time)
{
    /// <summary>The property that identifies an event of a post.</summary>
    public const string Property = "pipeline-post";

    // How far the clocks of instances and hubs may differ.
    private static readonly TimeSpan s_clockSkew = TimeSpan.FromSeconds(15);

    // The rest of the lease is for those clocks, and for messages that are on their way.
    private static readonly TimeSpan s_timeout = PostReceipts.Lease - (2 * s_clockSkew);

    /// <summary>Sends events. Returns false if an earlier request with the same identity has succeeded.</summary>
    /// <param name="hub">The hub.</param>
    /// <param name="events">The events.</param>
    /// <param name="identity">Null if the request has no idempotency key.</param>
    /// <exception cref="UnavailableException">A retry may succeed.</exception>
    /// <remarks>A client that disconnects does not cancel it, because that would leave a part of the events in the hub.</remarks>
    public async Task<bool> SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, PostIdentity? identity)
    {
        using var timeout = new CancellationTokenSource(s_timeout, time);
        try
        {
            if (identity is not null) return await SendOnceAsync(hub, events, identity, timeout.Token);
            await sender.SendAsync(hub, events, timeout.Token);
            return true;
        }
        catch (Exception e) when (e is EventHubException { IsUnreachable: true } || timeout.IsCancellationRequested)
        {
            var cause = e is EventHubException ? e.Message : $"The event hub '{hub}' has not answered in {s_timeout.TotalSeconds} s.";
            var advice = identity is null ? $"Some events may have been sent. With an {PostIdentity.Header}, a retry sends only the others."
                : $"Retry with the same {PostIdentity.Header}.";
            throw new UnavailableException(ProblemTypes.HubUnavailable, $"{cause.TrimEnd('.')}. {advice}");
        }
    }

    private async Task<bool> SendOnceAsync(string hub, IReadOnlyList<OutgoingEvent> events, PostIdentity identity, CancellationToken ct)
    {
        if (await receipts.ClaimAsync(identity.Key, identity.Request, ct) is not { } claim) return false;
        var isComplete = false;
        try
        {
            // A key that is used again after it has expired must not find the events of its first use.
            var prefix = string.Create(CultureInfo.InvariantCulture, $"{identity.Key[..16]}{claim.Receipt.Since.UtcTicks:x}/");
            var arrived = claim.Earlier is { } earlier ? await FindArrivedAsync(hub, prefix, earlier, ct) : [];
            var rest = events.Select((one, number) => (Event: one, Id: string.Create(CultureInfo.InvariantCulture, $"{prefix}{number}")))
                .Where(one => !arrived.Contains(one.Id))
                .Select(one => one.Event with { Properties = new Dictionary<string, object>(1) { [Property] = one.Id } }).ToList();
            ct.ThrowIfCancellationRequested();
            if (rest.Count > 0) await sender.SendAsync(hub, rest, ct);
            return isComplete = true;
        }
        finally
        {
            await receipts.ReleaseAsync(claim, isComplete);
        }
    }

    private async Task<HashSet<string>> FindArrivedAsync(string hub, string prefix, PostReceipt attempts, CancellationToken ct)
    {
        var (arrived, end) = (new HashSet<string>(StringComparer.Ordinal), attempts.Until + (2 * s_clockSkew));
        foreach (var partition in Enumerable.Range(0, await log.CountPartitionsAsync(hub, ct)))
        {
            var range = await log.RangeAsync(hub, partition, ct);
            if (range.Last < range.First) continue;
            var first = await log.FirstSinceAsync(hub, partition, attempts.Since - s_clockSkew, ct);
            var last = range.LastEnqueued < end ? range.Last : await log.FirstSinceAsync(hub, partition, end, ct) - 1;
            if (first > last) continue;
            await foreach (var batch in log.ScanAsync(hub, partition, first, last, withProperties: true, ct))
            {
                arrived.UnionWith(batch.Select(one => EventProperties.Find(one.Carrier, Property)).OfType<string>()
                    .Where(id => id.StartsWith(prefix, StringComparison.Ordinal)));
            }
        }

        return arrived;
    }
}
