namespace Pipeline.Tests.Sql;

/// <summary>Tests of statements that take all that they get. They run alone: what the process may take is measured anew for each statement,
/// so beside others such a statement would go on for minutes, and keep both processors busy.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class GreedyTests
{
    /// <summary>The collection's name.</summary>
    public const string Name = "greedy statements";
}
