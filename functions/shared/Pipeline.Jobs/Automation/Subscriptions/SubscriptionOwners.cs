using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Stores the owner of a subscription beside its spec, under the spec's hash. So the write of a spec changes both at once, and another spec
/// that is uploaded in its place does not run as that owner.
/// </summary>
internal sealed class SubscriptionOwners(Owners owners, IObjectStore store)
{
    private const string Extension = ".owner";

    /// <summary>Makes the current caller the owner of a spec that is about to be stored.</summary>
    public async Task SetAsync(Subscription subscription, IReadOnlyList<string>? subjects, CancellationToken ct)
    {
        if (await owners.OfCallerAsync(ct) is { } owner)
            await WriteAsync(subscription, new SubscriptionOwner(owner, Subjects: subjects), WriteCondition.None, ct);
    }

    /// <summary>A subscription's owner, and whether it is paused now; null if it has no owner.</summary>
    public async Task<SubscriptionOwner?> FindAsync(Subscription subscription, CancellationToken ct) =>
        await ReadAsync(subscription, ct) is var (stored, _)
            ? stored with { PauseReason = stored.PauseReason ?? await owners.FindPauseReasonAsync(stored.Owner, ct) }
            : null;

    /// <summary>Submits a subscription's job as its owner.</summary>
    /// <exception cref="SpecException">It is paused.</exception>
    public async Task RunAsync(Subscription subscription, Func<Task> submit, CancellationToken ct)
    {
        if (await ReadAsync(subscription, ct) is not var (stored, etag))
        {
            await submit();
            return;
        }

        if (stored.PauseReason is { } reason)
            throw Paused(reason);
        try
        {
            await owners.RunAsAsync(stored.Owner, submit, ct);
        }
        catch (OwnerDeniedException e)
        {
            await PauseAsync(subscription, stored with { PauseReason = e.Message }, etag, ct);
            throw Paused(e.Message);
        }
    }

    /// <summary>Deletes the owners of all specs that a subscription has had.</summary>
    public async Task DeleteAsync(Subscription subscription, CancellationToken ct)
    {
        await foreach (var blob in store.ListAsync(JobFiles.Container, PrefixOf(subscription), ct))
        {
            if (blob.Path.EndsWith(Extension, StringComparison.Ordinal))
                await store.DeleteAsync(JobFiles.Container, blob.Path, ct);
        }
    }

    /// <summary>The error of a paused subscription.</summary>
    public static string Explain(string reason) => $"Paused. {reason} Add the subscription again to become its owner.";

    private static SpecException Paused(string reason) => new("", Explain(reason), ProblemTypes.Forbidden);

    private static string PrefixOf(Subscription subscription) => $"{SubscriptionStore.Folder}{subscription.Name}.";

    private static string PathOf(Subscription subscription) =>
        PrefixOf(subscription) + Convert.ToHexStringLower(SHA256.HashData(subscription.Json.Span).AsSpan(0, 16)) + Extension;

    private async Task PauseAsync(Subscription subscription, SubscriptionOwner paused, string etag, CancellationToken ct)
    {
        try
        {
            await WriteAsync(subscription, paused, WriteCondition.IfMatch(etag), ct);
        }
        catch (ConditionFailedException)
        {
            // It was paused, taken over or deleted meanwhile.
        }
    }

    // A name that the API rejects is that of an uploaded file.
    private async Task<(SubscriptionOwner Value, string ETag)?> ReadAsync(Subscription subscription, CancellationToken ct) =>
        JobId.Fault(subscription.Name) is null
            ? await store.FindJsonAsync<SubscriptionOwner>(JobFiles.Container, PathOf(subscription), StoredJson.Options, ct)
            : null;

    private async Task WriteAsync(Subscription subscription, SubscriptionOwner owner, WriteCondition condition, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(owner, StoredJson.Options));
        await store.WriteAsync(JobFiles.Container, PathOf(subscription), json, condition, ct);
    }
}

/// <summary>Who a subscription runs as.</summary>
/// <param name="Owner">The owner.</param>
/// <param name="PauseReason">Why it starts no jobs; null if it does.</param>
/// <param name="Subjects">What its spec used when it was submitted; null if that is unknown.</param>
internal sealed record SubscriptionOwner(Owner Owner, string? PauseReason = null, IReadOnlyList<string>? Subjects = null);
