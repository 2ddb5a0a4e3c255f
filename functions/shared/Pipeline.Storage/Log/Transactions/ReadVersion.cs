namespace Pipeline.Storage;

/// <summary>A committed version that a transaction depends on. Where PostgreSQL would hold a lock, the transaction checks this.</summary>
/// <param name="Name">The table.</param>
/// <param name="Id">Its Delta id.</param>
/// <param name="Version">The version.</param>
internal sealed record ReadVersion(string Name, string Id, long Version);
