using System.Text;
using Microsoft.DurableTask.Client;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// Subscriptions: specs in <c>jobs/subscriptions/</c> that run when a dataset that they read changes. The blobs are the only state, so
/// a user can also upload one. Only those that the API has stored have an owner.
/// </summary>
internal sealed class SubscriptionStore(JobService jobs, IObjectStore store)
{
    public const string Folder = "subscriptions/";

    private const string Extension = ".json";

    private readonly SubscriptionOwners _owners = new(jobs.Owners, store);

    /// <summary>All subscriptions, by name.</summary>
    public async Task<List<Subscription>> ListAsync(CancellationToken cancellationToken)
    {
        var all = new List<Subscription>();
        foreach (var stored in await ListUnparsedAsync(cancellationToken))
            all.Add(await ReadAsync(stored.Name, stored.Json, stored.ETag, cancellationToken) with { StoredAt = stored.StoredAt });
        return all;
    }

    /// <summary>The paused subscriptions, whose specs are not parsed.</summary>
    public async Task<List<(Subscription Subscription, string Reason)>> ListPausedAsync(CancellationToken cancellationToken)
    {
        var paused = new List<(Subscription, string)>();
        foreach (var stored in await ListUnparsedAsync(cancellationToken))
        {
            if (await _owners.FindAsync(stored, cancellationToken) is { PauseReason: { } reason })
                paused.Add((stored, reason));
        }
        return paused;
    }

    /// <summary>Starts a subscription's job, as its owner.</summary>
    /// <exception cref="SpecException">It is paused, or its spec is not valid.</exception>
    public Task SubmitAsync(DurableTaskClient client, Subscription subscription, string id, CancellationToken cancellationToken) =>
        _owners.RunAsync(subscription, () => jobs.SubmitAsync(client, subscription.Json, id, cancellationToken), cancellationToken);

    /// <summary>Lists the job that a subscription could not start as a failed one.</summary>
    public async Task ListAsFailedAsync(
        DurableTaskClient client, Subscription subscription, string id, DateTimeOffset now, CancellationToken ct)
    {
        // A pause has its own notification.
        var owner = await _owners.FindAsync(subscription, ct);
        if (owner?.PauseReason is not null || await client.GetInstanceAsync(id, ct) is not null) return;
        // Grants protect the subscription's error, but could not protect that of a job without a spec.
        var error = new JobError(
            "A subscription could not start this job.", RejectedJobOrchestrator.TaskName,
            Advice: "'pipeline subscriptions' has the reason.");
        var rejected = new RejectedJobs(jobs, client, now) { Owner = owner?.Owner };
        await rejected.AddAsync(id, SpecValue.Shorten(subscription.Name), subscription.Kind ?? "batch", error, ct);
    }

    /// <summary>All subscriptions, with only their names and specs.</summary>
    public async Task<List<Subscription>> ListUnparsedAsync(CancellationToken cancellationToken)
    {
        var all = new List<Subscription>();
        await foreach (var blob in store.ListSortedAsync(JobFiles.Container, Folder, cancellationToken))
        {
            if (!blob.Path.EndsWith(Extension, StringComparison.Ordinal))
                continue;
            // A blob that is too large is not read, but is rejected for its size like any other spec.
            var json = blob.Length > SpecJson.MaxBytes ? Encoding.UTF8.GetBytes(new string(' ', SpecJson.MaxBytes + 1))
                : await store.TryReadAllAsync(blob.Container, blob.Path, cancellationToken);
            if (json is not null)
                all.Add(new(blob.Path[Folder.Length..^Extension.Length], blob.Path, blob.ETag, json) { StoredAt = blob.LastModified });
        }
        return all;
    }

    /// <summary>Validates a spec, and creates or replaces its subscription.</summary>
    /// <exception cref="SpecException">It is not valid, has nothing to trigger it, or would trigger itself.</exception>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    public async Task<(SubscriptionView View, bool IsNew)> PutAsync(
        string name, ReadOnlyMemory<byte> json, CancellationToken cancellationToken)
    {
        if (JobId.Fault(name) is { } fault)
            throw new SpecException("", $"'{SpecValue.Shorten(name)}' cannot name a subscription. {fault}", ProblemTypes.InvalidRequest);
        await jobs.CheckAsync(json, $"subscription {name}", cancellationToken);
        var (added, all) = (await ReadAsync(name, json, "", cancellationToken), await ListAsync(cancellationToken));
        if (all.Find(other => other.Name == name) is { } replaced)
            await EnsureOwnsAsync(replaced, cancellationToken);
        var isNew = all.RemoveAll(other => other.Name == name) == 0;
        if (added.FaultAmong([added, .. all]) is { } loop)
            throw new SpecException([loop]);
        await _owners.SetAsync(added, await new SpecAccess(jobs).FindSubjectsAsync(json, cancellationToken), cancellationToken);
        await store.WriteAsync(JobFiles.Container, added.Path, new MemoryStream(json.ToArray()), WriteCondition.None, cancellationToken);
        return (await ViewAsync(added, [], cancellationToken), isNew);
    }

    /// <summary>Deletes a subscription and its receipts. Its jobs are retained.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var found = (await ListAsync(cancellationToken)).Find(one => one.Name == name)
            ?? throw new NotFoundException("subscription", name, "/api/subscriptions");
        await EnsureOwnsAsync(found, cancellationToken);
        await store.DeleteAsync(JobFiles.Container, found.Path, cancellationToken);
        await _owners.DeleteAsync(found, cancellationToken);
        await foreach (var receipt in ReceiptsOf(found, cancellationToken))
            await store.DeleteAsync(JobFiles.Container, receipt.Path, cancellationToken);
    }

    /// <summary>A subscription with its last receipt.</summary>
    public async Task<SubscriptionView> ViewAsync(Subscription one, IReadOnlyList<Subscription> all, CancellationToken cancellationToken)
    {
        var last = await FindLastReceiptAsync(one, cancellationToken);
        var errors = one.Faults.Count > 0 ? one.Faults : one.FaultAmong(all) is { } loop ? [loop] : last?.Errors ?? [];
        var owner = await _owners.FindAsync(one, cancellationToken);
        if (owner?.PauseReason is { } reason)
            errors = [new SpecFault("", SubscriptionOwners.Explain(reason))];
        return new SubscriptionView(
            one.Name, one.Kind, one.Triggers, last?.At, last?.JobId, errors.Count > 0 ? new SpecException(errors).Message : null)
        {
            Owner = owner?.Owner.Name,
            PauseReason = owner?.PauseReason,
        };
    }

    /// <summary>The receipt of a subscription's last run; null before the first.</summary>
    public async Task<JobReceipt?> FindLastReceiptAsync(Subscription one, CancellationToken ct)
    {
        var newest = await ReceiptsOf(one, ct).MaxByAsync(blob => blob.LastModified, cancellationToken: ct);
        return newest is null ? null : await WorkflowFiles.FindAsync<JobReceipt>(store, newest.Path, ct);
    }

    /// <summary>Whether the caller may see a subscription.</summary>
    public async Task<bool> IsVisibleAsync(Subscription one, CancellationToken ct)
    {
        var stored = await _owners.FindAsync(one, ct);
        return await new SpecAccess(jobs).IsVisibleAsync(new StandingSpec(one.Json, stored?.Owner.Name, stored?.Subjects), ct);
    }

    private async Task EnsureOwnsAsync(Subscription one, CancellationToken ct) =>
        await jobs.Access.EnsureOwnsAsync($"subscription '{one.Name}'", (await _owners.FindAsync(one, ct))?.Owner.Name, ct);

    private IAsyncEnumerable<ObjectInfo> ReceiptsOf(Subscription one, CancellationToken cancellationToken)
    {
        var folder = JobReceipts.Folder + one.ReceiptFolder;
        return store.ListAsync(JobFiles.Container, folder, cancellationToken).Where(blob => blob.Path.IndexOf('/', folder.Length) < 0);
    }

    private async Task<Subscription> ReadAsync(string name, ReadOnlyMemory<byte> json, string etag, CancellationToken cancellationToken)
    {
        var subscription = new Subscription(name, $"{Folder}{name}{Extension}", etag, json);
        try
        {
            var (spec, _) = await jobs.ExpandAsync(jobs.Read(json), cancellationToken);
            var use = jobs.KindOf(spec).Use(spec, subscription.Path);
            if (spec.Kind == WorkflowSpec.Kind)
            {
                var graph = WorkflowGraph.Of(spec, jobs);
                use = graph.Use(use.By) with { LeavesBy = graph.Destinations() };
            }

            // Changes to a table behind a connection are not seen.
            var reads = use.InputDatasets.Where(dataset => !ConnectedName.Is(dataset)).Distinct();
            return subscription with
            {
                Kind = spec.Kind,
                Reads = [.. reads],
                Writes = [.. use.OutputDatasets],
                LeavesBy = [.. use.LeavesBy],
            };
        }
        catch (SpecException e)
        {
            return subscription with { Faults = e.Faults };
        }
    }
}

/// <summary>A stored subscription.</summary>
internal sealed record Subscription(string Name, string Path, string ETag, ReadOnlyMemory<byte> Json)
{
    public DateTimeOffset StoredAt { get; init; }

    public string? Kind { get; init; }

    public IReadOnlyList<string> Reads { get; init; } = [];

    public IReadOnlyList<string> Writes { get; init; } = [];

    /// <inheritdoc cref="DataUse.LeavesBy"/>
    public IReadOnlyList<string> LeavesBy { get; init; } = [];

    /// <summary>The folder of its receipts, below that of all receipts.</summary>
    public string ReceiptFolder => $"{SubscriptionStore.Folder}{Name}/";

    /// <summary>Why the spec cannot be read.</summary>
    public IReadOnlyList<SpecFault> Faults { get; init; } = [];

    /// <summary>The datasets whose changes start it. Its own outputs are not among them.</summary>
    public IReadOnlyList<string> Triggers => [.. Reads.Except(Writes)];

    /// <summary>Whether a job was started for an upload manifest.</summary>
    public static bool IsJobId(string id) => id.Split('-') is ["sub", var hash] && hash.All(char.IsAsciiHexDigitLower);

    /// <summary>Why it must not run: it has no trigger, or its output leads back to one through other subscriptions.</summary>
    public SpecFault? FaultAmong(IReadOnlyList<Subscription> all)
    {
        if (Reads.Count == 0)
            return new SpecFault("", "The spec reads no dataset, so nothing would trigger it. Give it a schedule instead.");
        if (Triggers.Count == 0)
            return new SpecFault(Kind == WorkflowSpec.Kind ? "/steps" : "/output/dataset",
                $"A subscription that reads and writes the dataset '{Reads[0]}' would trigger itself endlessly. Write to another dataset.");
        var (seen, open) = (new HashSet<string> { Name }, new Queue<(Subscription Last, string Path)>([(this, Name)]));
        while (open.TryDequeue(out var next))
        {
            if (Triggers.Intersect(next.Last.Writes).FirstOrDefault() is { } dataset)
                return new SpecFault("", $"The subscriptions {next.Path} would trigger each other endlessly: the last one writes "
                    + $"'{dataset}', which the first one reads. Combine them into one workflow.");
            foreach (var other in all.Where(other => other.Triggers.Intersect(next.Last.Writes).Any() && seen.Add(other.Name)))
                open.Enqueue((other, $"{next.Path}, {other.Name}"));
        }
        return null;
    }
}

/// <summary>A subscription: a spec that runs whenever one of its inputs changes.</summary>
/// <param name="Name">The subscription's name.</param>
/// <param name="Kind">The kind of its jobs; null if its spec cannot be read.</param>
/// <param name="Datasets">The datasets that trigger it: those that the spec reads and does not write.</param>
/// <param name="LastTime">When it was last triggered; null if never.</param>
/// <param name="LastJobId">The job that this started; null if none.</param>
/// <param name="Error">Why it cannot run, or was rejected last time; null otherwise.</param>
internal sealed record SubscriptionView(
    string Name, string? Kind, IReadOnlyList<string> Datasets, DateTimeOffset? LastTime, string? LastJobId, string? Error)
{
    /// <summary>Who its jobs run as, such as <c>user:anna</c>; null if it has no owner.</summary>
    public string? Owner { get; init; }

    /// <summary>Why the app has paused it: its owner was removed or lost the role. Null otherwise.</summary>
    public string? PauseReason { get; init; }
}

/// <summary>All subscriptions, sorted by name (<c>GET /api/subscriptions</c>).</summary>
/// <param name="Subscriptions">The subscriptions.</param>
internal sealed record SubscriptionList(IReadOnlyList<SubscriptionView> Subscriptions);
