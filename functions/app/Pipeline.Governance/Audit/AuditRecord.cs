namespace Pipeline.Governance;

/// <summary>A record in the audit log.</summary>
/// <param name="Number">The record number, starting at 1 and counted across all instances.</param>
/// <param name="At">When it was recorded.</param>
/// <param name="Region">The region of the app that made the decision; null if unknown.</param>
/// <param name="Entry">The decision.</param>
/// <param name="Previous">The SHA-256 of the previous write in its instance's chain, in hex: changing one record requires changing all
/// later ones.</param>
public sealed record AuditRecord(long Number, DateTimeOffset At, string? Region, AuditEntry Entry, string Previous);
