namespace Pipeline.Sql;

/// <summary>
/// A changing table that is cached beside the states from which it follows, so that only changed keys are computed again.
/// </summary>
/// <param name="Sql">The rows of the keys whose states are in the plan's block.</param>
/// <param name="Keys">The columns of these rows that hold the plan's keys, in their order.</param>
internal sealed record CurrentRows(string Sql, IReadOnlyList<string> Keys)
{
    /// <summary>The name under which the final step reads the cache.</summary>
    public const string Table = SplitNames.Prefix + "current";
}
