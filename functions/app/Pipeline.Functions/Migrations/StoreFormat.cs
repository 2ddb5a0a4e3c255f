using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>The format that a store records, and the migrations that lead to the current one.</summary>
/// <param name="Number">The format.</param>
internal sealed record StoreFormat(int Number)
{
    public const string Container = "format";
    public const string Path = "store.json";

    /// <summary>The formats up to this one were not recorded, so the first migrations look at each object.</summary>
    public const int Unrecorded = 4;

    // Each step raises the format by one. Add new ones at the end, and never remove one.
    private static readonly IMigration[] s_steps =
        [new RemovedUserNames(), new SubjectRequests(), new InboxReceipts(), new TransactionJobs()];

    public static int Current => Unrecorded + s_steps.Length;

    /// <summary>The format of a store, with the condition under which it may be raised.</summary>
    /// <exception cref="NewerStoreException">This version does not know the format.</exception>
    public static async Task<(StoreFormat Format, WriteCondition Unchanged)> ReadAsync(IObjectStore store, CancellationToken ct)
    {
        if (await store.FindJsonAsync<StoreFormat>(Container, Path, StoredJson.Options, ct) is not var (stored, etag))
            return (new StoreFormat(Unrecorded), WriteCondition.IfAbsent);
        return stored.Number <= Current ? (stored, WriteCondition.IfMatch(etag)) : throw new NewerStoreException(stored.Number);
    }

    /// <summary>The steps that a store of this format still needs, in their order.</summary>
    public IReadOnlyList<IMigration> PendingSteps() => s_steps[Math.Max(0, Number - Unrecorded)..];

    public StoreFormat Next() => new(Math.Max(Number, Unrecorded) + 1);
}

/// <summary>A later version has migrated the store, so this one could misread it.</summary>
internal sealed class NewerStoreException(int format) : StorageException(
    $"The store has format {format}, and this version of Pipeline knows only those up to {StoreFormat.Current}. "
    + "Run the later version again, or restore a backup from before the upgrade.");
