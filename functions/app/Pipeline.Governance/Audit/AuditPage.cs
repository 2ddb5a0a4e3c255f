namespace Pipeline.Governance;

/// <summary>A page of audit log records, newest first.</summary>
/// <param name="Records">The records.</param>
/// <param name="Broken">The newest record that is missing, unreadable or does not match its hash; null if all are intact.</param>
/// <param name="Before">The value of <c>before</c> for the next page of older records; null if there are none.</param>
public sealed record AuditPage(IReadOnlyList<AuditRecord> Records, long? Broken, long? Before);
