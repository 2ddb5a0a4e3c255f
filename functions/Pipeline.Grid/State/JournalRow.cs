namespace Pipeline.Grid.State;

/// <summary>The open journal of a busy instance.</summary>
/// <param name="Id">Its name, which is never used again.</param>
/// <param name="RenewedAt">When its instance last committed to the log.</param>
internal sealed record JournalRow(string Id, DateTimeOffset RenewedAt)
{
    /// <summary>The number of its entries that the log has.</summary>
    public long Merged { get; init; }

    /// <summary>Whether it must be closed, because it was opened before a ban.</summary>
    public bool IsRevoked { get; init; }
}
