namespace Pipeline.Storage;

/// <summary>A version of a file that no longer counts.</summary>
/// <param name="File">Its last record.</param>
/// <param name="IsSuperseded">Whether another version took its place; otherwise it was removed.</param>
/// <param name="Version">The table's first version without it; null if a transaction had yet to number that.</param>
internal sealed record PastRecord(FileRecord File, bool IsSuperseded, long? Version);
