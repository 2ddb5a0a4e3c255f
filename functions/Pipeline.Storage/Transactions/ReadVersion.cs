namespace Pipeline.Storage;

/// <summary>A committed version that a transaction depends on. Where PostgreSQL would hold a lock, the transaction checks this.</summary>
/// <param name="Name">The table.</param>
/// <param name="Id">Its Delta id.</param>
/// <param name="Version">The version.</param>
internal sealed record ReadVersion(string Name, string Id, long Version)
{
    /// <summary>Checks that a later version has the same rows and columns. Compactions change neither.</summary>
    /// <exception cref="StorageException">It has not.</exception>
    public async Task EnsureHoldsAsync(DeltaLog log, DeltaSnapshot? latest, CancellationToken ct)
    {
        if (latest?.Metadata.Id != Id || (await Conflicts.SinceAsync(log, latest, Version, ct)).WithTableRead)
            throw TransactionStore.Conflict(Name);
    }
}
