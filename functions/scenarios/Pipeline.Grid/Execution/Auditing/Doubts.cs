namespace Pipeline.Grid.Auditing;

/// <summary>The one rule for which rows cannot be believed any more.</summary>
/// <param name="Banned">The ids of the banned hosts.</param>
/// <param name="Distrusted">The ids of the hosts that are not believed alone.</param>
internal sealed record Doubts(IReadOnlySet<string> Banned, IReadOnlySet<string> Distrusted)
{
    /// <summary>Whether a distrusted host has decided alone, or only banned hosts have agreed.</summary>
    /// <param name="agreedHosts">Ids between commas.</param>
    public bool Concern(string agreedHosts) => Distrusted.Contains(agreedHosts) || agreedHosts.Split(',').All(Banned.Contains);
}
