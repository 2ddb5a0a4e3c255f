using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The checks of the job that defines a materialized view are part of its definition, so that no refresh can skip them.</summary>
internal static class ViewChecks
{
    /// <summary>The state with the checks of its definition.</summary>
    public static ViewState AddTo(ViewState state, PlannedChecks? checks) => state with
    {
        Checks = checks?.Checks,
        Referenced = checks?.Parents.Where(parent => parent.Value != checks.Dataset).ToDictionary(),
    };

    /// <summary>What a refresh must pass: the job's own checks, and those of the view.</summary>
    public static PlannedChecks? OfRefresh(string view, ViewState stored, PlannedChecks? own)
    {
        if (stored.Checks is null) return own;
        var parents = own?.Parents.ToDictionary() ?? [];
        foreach (var parent in stored.Checks.Select(check => DataCheck.Parse(check).Parent).OfType<string>())
            parents[parent] = stored.Referenced?.GetValueOrDefault(parent) ?? view;
        return new PlannedChecks(view, [.. (own?.Checks ?? []).Union(stored.Checks)], parents);
    }

    public static bool AreSame(ViewState one, ViewState other) => (one.Checks ?? []).ToHashSet().SetEquals(other.Checks ?? [])
        && one.Inputs().ToHashSet().SetEquals(other.Inputs());

    /// <summary>Notices of the checks that a new definition lacks; null if there are none.</summary>
    public static IReadOnlyList<string>? Removals(string view, ViewState? before, ViewState? after)
    {
        var removed = after is null ? [] : (before?.Checks ?? []).Except(after.Checks ?? []);
        return ReadWarnings.ForFile(view, removed.Select(check => $"The new definition removes the check '{check}'."));
    }

    /// <summary>The CHECK clauses of its definition. A comment ends only with its line.</summary>
    public static string ToSql(ViewState state) => string.Concat((state.Checks ?? []).Select(DataCheck.Parse).Select(check =>
        DataCheck.WithAction($" CHECK ({check.Text}{(check.Text.Contains("--", StringComparison.Ordinal) ? "\n" : "")})", check.Action)));
}
