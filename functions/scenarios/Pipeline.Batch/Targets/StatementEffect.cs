using System.Globalization;
using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>What a statement did, for lists of jobs and for the command line.</summary>
/// <param name="Summary">In words.</param>
/// <param name="Rows">The rows that it wrote, changed or deleted; null for DDL.</param>
internal sealed record StatementEffect(string Summary, long? Rows = null)
{
    private static readonly string[] s_changes = ["inserted", "updated", "deleted"];

    /// <inheritdoc cref="JobOutput.IsExport"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsExport { get; init; }

    /// <summary>Describes a statement that has run.</summary>
    /// <param name="plan">Its plan.</param>
    /// <param name="count">Gives a column of its result.</param>
    public static StatementEffect Describe(BatchPlan plan, Func<string, long> count)
    {
        if (plan.Statement is not { } statement)
            return new StatementEffect($"{Count(count("rows"), "row")} exported", count("rows")) { IsExport = true };
        var title = statement.Title ?? statement.Operation;
        var effect = statement switch
        {
            { Refresh.Mode: PlannedRefresh.None } => new StatementEffect($"nothing written, as {statement.Refresh.Reason}", 0),
            { Refresh.Mode: var mode } => new($"{Count(count("rows_written"), "row")} written ({mode} refresh)", count("rows_written")),
            { LoadedFiles: 0 } => new("no new files", 0),
            { LoadedFiles: { } files } => new($"{Count(count("inserted"), "row")} loaded from {Count(files, "file")}", count("inserted")),
            { Command.Statement.Action: CatalogAction.Optimize } =>
                new($"{Count(count("files_removed"), "file")} rewritten as {Count(count("files_added"), "file")}", 0),
            { Command.Statement.Action: CatalogAction.Truncate } => OfChanges(count),
            { Command.Statement.Action: CatalogAction.SetTiming } => new(statement.Command.Statement.Target),
            { Flush: not null } => new(title),
            { Command: null, Streams: null, Access: null, Schema: null, Undrop: null, Type: null } when plan.Output is null =>
                new($"{title}: nothing to do"),
            _ when plan.Output is null || statement.DeclaresTypes == true => new(title),
            _ => OfChanges(count),
        };
        if (statement.Timing is not { } timing) return effect;
        return effect with { Summary = $"{effect.Summary}{(effect.Rows is null ? ":" : ";")} {string.Join("; ", Describe(timing))}" };
    }

    private static IEnumerable<string> Describe(PlannedTiming timing)
    {
        if (timing.Clauses.Schedule is var (cron, zone))
            yield return $"schedule {TableSchedules.NameOf(timing.Dataset, isView: timing.Load is null)} at {cron}, {zone}";
        if (timing.Clauses.DropsSchedule) yield return "no schedule";
        if (timing.Clauses.Freshness is { } target) yield return $"freshness target {Duration.Format(FreshnessTargets.Parse(target))}";
        if (timing.Clauses.DropsFreshness) yield return "no freshness target";
    }

    private static StatementEffect OfChanges(Func<string, long> count)
    {
        var changes = s_changes.Where(change => count(change) > 0).Select(change => $"{Count(count(change), "row")} {change}");
        return new StatementEffect(string.Join(", ", changes.DefaultIfEmpty("no rows changed")), s_changes.Sum(count));
    }

    private static string Count(long number, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{number:N0} {noun}{(number == 1 ? "" : "s")}");
}
