namespace Pipeline.Grid.Auditing;

/// <summary>What audits have made of a finished job's result.</summary>
/// <param name="Units">How many units were computed again.</param>
/// <param name="Rows">The rows of all parts.</param>
/// <param name="Bytes">The size of all parts.</param>
internal sealed record Correction(int Units, long Rows, long Bytes);
