using Pipeline.Grid.Browsers;

namespace Pipeline.Grid.Units;

/// <summary>Compares the failures of results by their kind, as each engine has its own words for a trap.</summary>
internal static class Failures
{
    private const string InABrowser = "In a browser: ";
    private const string Trap = "The module trapped";
    private const string UnknownTrap = "The module crashed";
    private const string ErrorOutput = " Last output:";

    public static bool AreAlike(string? one, string? other) => one is not null && other is not null && KindOf(one) == KindOf(other);

    /// <summary>Whether a quorum has failed alike. Browsers alone are not enough if each may have lacked stack or memory.</summary>
    public static bool Agree(WorkUnit unit, int quorum) => ErrorsOf(unit).GroupBy(KindOf)
        .Any(alike => alike.Count() >= quorum && !alike.All(BrowserRules.IsDeviceFailure));

    /// <summary>The most frequent error of some units, that of a module before that of a device; null if there is none.</summary>
    public static string? Commonest(IEnumerable<WorkUnit> units) => units.SelectMany(ErrorsOf).CountBy(error => error)
        .OrderBy(error => BrowserRules.IsDeviceFailure(error.Key)).ThenByDescending(error => error.Value).FirstOrDefault().Key;

    /// <summary>A host's words on one line, without the characters that control a terminal.</summary>
    public static string Printable(string error) => string.Concat(error.Select(c => char.IsControl(c) ? ' ' : c)).Trim();

    private static IEnumerable<string> ErrorsOf(WorkUnit unit) =>
        unit.Results.Where(result => result.Outcome == ResultOutcome.Error).Select(result => result.Error).OfType<string>();

    private static string KindOf(string error)
    {
        var cause = (error.StartsWith(InABrowser, StringComparison.Ordinal) ? error[InABrowser.Length..] : error).Split(ErrorOutput)[0];
        return cause.StartsWith(Trap, StringComparison.Ordinal) || cause.StartsWith(UnknownTrap, StringComparison.Ordinal) ? Trap : cause;
    }
}
