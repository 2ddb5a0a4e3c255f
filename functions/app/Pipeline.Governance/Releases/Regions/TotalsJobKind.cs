using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Jobs that put the released totals of several regions together.</summary>
internal sealed class TotalsJobKind(RegionApps apps) : IJobKind
{
    private const string Fail = "fail";
    private const string Partial = "partial";

    private static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Name, "Totals of data that must stay in its regions: each region's app aggregates locally and sends only released totals.");
        public static readonly SpecField<string?> Release = Table.Text("release",
            "The name of the release, which is the same in all regions.", required: true, maxLength: 40);
        public static readonly SpecField<IReadOnlyList<string>> Regions = Table.Texts("regions", "The regions to query. Default: all regions configured in the settings.");
        public static readonly SpecField<string> Missing = Table.Choice("missing", [Fail, Partial], Fail,
            "What to do if a region does not respond: fail, or return the other regions' totals.");
    }

    /// <summary>What specs call it.</summary>
    public const string Name = "totals";

    /// <inheritdoc/>
    public string Kind => Name;

    /// <inheritdoc/>
    public string Orchestrator => TotalsOrchestrator.Name;

    SpecTable IJobKind.Fields => Fields.Table;

    /// <summary>Reads a spec.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="known">The regions whose apps can be asked.</param>
    /// <exception cref="SpecException">It is not valid.</exception>
    public static TotalsPlan Read(JobSpec spec, IReadOnlyList<string> known)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var (release, names, missing) = (reader.Read(Fields.Release), reader.Read(Fields.Regions), reader.Read(Fields.Missing));
        reader.End();
        if (release is not null && ReleaseSpec.NameFault(release) is { } fault)
            reader.Fault("release", fault);
        foreach (var (index, name) in names.Index())
        {
            if (Region.Normalise(name) is not { } region || !known.Contains(region))
                reader.Fault("regions", index,
                    $"No app is configured for '{name}'.{(known.Count > 0 ? $" Configured: {string.Join(", ", known)}." : "")} "
                    + $"An operator must set {RegionApps.Setting}__REGION__url and {RegionApps.Setting}__REGION__key.");
        }
        if (names.Count == 0 && known.Count == 0)
            reader.Fault("regions",
                "No apps in other regions are configured. "
                + $"An operator must set {RegionApps.Setting}__REGION__url and {RegionApps.Setting}__REGION__key for each.");
        return faults.Count == 0 ? new TotalsPlan(release!, names.Count > 0 ? [.. names.Select(n => Region.Normalise(n)!).Distinct()] : known, missing == Partial) : throw new SpecException(faults);
    }

    /// <inheritdoc/>
    public Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        Read(spec, apps.Regions);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var plan = Read(spec, apps.Regions);
        return Task.FromResult(new JobPlan(Kind, spec.Name, $"The apps in {string.Join(", ", plan.Regions)} aggregate locally; their totals are merged here.",
            [new PlanStage("ask", [], plan.Regions.Count, 0, 0, 0, [.. plan.Regions]), new PlanStage("merge", ["ask"], 1, 0, 0, 0, [])], [],
            [plan.IsPartial ? "If a region does not respond, the result omits its totals." : "If a region does not respond, the job fails."]));
    }

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by) => new(by, [], []);
}

/// <summary>What a job of this kind does.</summary>
/// <param name="Release">The release.</param>
/// <param name="Regions">The regions that are asked.</param>
/// <param name="IsPartial">Whether the totals of some regions will do.</param>
/// <param name="Error">Why there is no plan.</param>
public sealed record TotalsPlan(string Release, IReadOnlyList<string> Regions, bool IsPartial, JobError? Error = null);
