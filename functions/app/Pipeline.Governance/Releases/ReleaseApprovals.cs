using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Approves and shows releases.</summary>
public sealed class ReleaseApprovals
{
    /// <summary>What the names of columns end with that say how far a total may be off.</summary>
    internal const string Margin = "_margin";

    /// <summary>The column that names the regions of a row.</summary>
    internal const string Regions = "regions";

    /// <summary>The column that marks the row of all groups that are not shown.</summary>
    internal const string Others = "others";

    private readonly ReleaseStore _releases;
    private readonly PrivacyBudgets _budgets;
    private readonly ResidencyRules _rules;
    private readonly DatasetCatalog _datasets;
    private readonly JobService _jobs;
    private readonly TimeProvider _time;

    internal ReleaseApprovals(ReleaseStore releases, PrivacyBudgets budgets, ResidencyRules rules, DatasetCatalog datasets, JobService jobs, TimeProvider time) =>
        (_releases, _budgets, _rules, _datasets, _jobs, _time) = (releases, budgets, rules, datasets, jobs, time);

    /// <summary>Approves a release, in the place of the one that has its name.</summary>
    /// <exception cref="SpecException">It is not valid, or its query asks for more than totals.</exception>
    /// <exception cref="DataPolicyException">The dataset may not be processed here.</exception>
    /// <exception cref="ConflictException">The dataset has another budget.</exception>
    internal async Task<ReleaseView> ApproveAsync(string name, ReadOnlyMemory<byte> json, bool changesBudget, CancellationToken cancellationToken)
    {
        if (ReleaseSpec.NameFault(name) is { } fault)
            throw new SpecException("/name", fault);
        var spec = ReleaseSpec.Parse(json, name);
        var dataset = await DatasetOfAsync(spec.Query, cancellationToken);
        await _rules.EnsureAsync(new DataUse($"release {name}", [DataUse.Dataset(dataset)], []), cancellationToken);
        var query = await ReadAsync(spec, dataset, cancellationToken);
        CheckColumns(spec, query);
        await _jobs.CheckAsync(BatchSpec(name, null, query, spec), $"release {name}", cancellationToken);
        if (spec.Budget is null && await _budgets.FindAsync(dataset, cancellationToken) is null)
            throw new SpecException("/budget", $"Dataset '{dataset}' has no privacy budget yet. Specify the total for all its releases: {{\"epsilon\": 4, \"period\": \"30d\"}}.");

        var noise = new ReleaseNoise(query, spec, DiscreteLaplace.Secure);
        var release = new Release(
            name, RandomNumberGenerator.GetString("0123456789abcdefghjkmnpqrstvwxyz", 6), dataset, _time.GetUtcNow(), Caller.Current?.Name ?? "the app",
            (int)noise.Threshold, noise.Margins, SpecJson.Parse(json, ReleaseSpec.MaxBytes));
        await _rules.RecordAsync("release", [DataUse.Dataset(dataset)], $"release {name} approved: totals to {string.Join(", ", spec.To)}", cancellationToken);
        if (spec.Budget is { } terms && await _budgets.SetAsync(dataset, terms, changesBudget, cancellationToken) is { } former)
            await _rules.RecordAsync("release", [DataUse.Dataset(dataset)], $"budget changed from {former} to {terms}", cancellationToken);
        await _releases.WriteAsync(release, cancellationToken);
        return await ViewAsync(release, cancellationToken);
    }

    /// <summary>One release.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    internal async Task<ReleaseView> GetAsync(string name, CancellationToken cancellationToken)
    {
        var release = await _releases.FindAsync(name, cancellationToken) ?? throw Unknown(name);
        return await ViewAsync(release, cancellationToken);
    }

    /// <summary>All releases.</summary>
    internal async Task<ReleaseList> ListAsync(CancellationToken cancellationToken)
    {
        var releases = new List<ReleaseView>();
        await foreach (var release in _releases.ListAsync(cancellationToken))
            releases.Add(await ViewAsync(release, cancellationToken));
        return new ReleaseList(releases);
    }

    /// <summary>Takes a release back.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    internal async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var release = await _releases.FindAsync(name, cancellationToken) ?? throw Unknown(name);
        await _rules.RecordAsync("release", [DataUse.Dataset(release.Dataset)], $"release {name} revoked", cancellationToken);
        await _releases.DeleteAsync(name, cancellationToken);
    }

    /// <summary>There is no such release.</summary>
    internal static NotFoundException Unknown(string name) => new("release", name, "/api/releases");

    /// <summary>Reads a release's query against its dataset as it is now.</summary>
    /// <exception cref="SpecException">They do not go together.</exception>
    internal async Task<MemberQuery> ReadAsync(ReleaseSpec spec, string dataset, CancellationToken cancellationToken)
    {
        TableSchema table;
        try
        {
            table = (await _datasets.FindAsync(dataset, cancellationToken)).Table(dataset);
        }
        catch (DatasetNotFoundException e)
        {
            throw new SpecException("/query", e.Message);
        }
        if (!table.Columns.Any(c => string.Equals(c.Name, spec.Member, StringComparison.OrdinalIgnoreCase)))
            throw new SpecException("/member", $"Dataset '{dataset}' has no column '{spec.Member}'. Columns: {string.Join(", ", table.Columns.Take(20).Select(c => c.Name))}.");
        try
        {
            return await MemberQueryReader.ReadAsync(spec.Query, spec.Member, table, cancellationToken);
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e.Message);
        }
    }

    /// <summary>The spec of the job that finds the exact totals.</summary>
    internal static byte[] BatchSpec(string release, string? id, MemberQuery query, ReleaseSpec spec) => JsonSerializer.SerializeToUtf8Bytes(
        new
        {
            Kind = "batch",
            Name = $"release {release}",
            Id = id,
            Tables = new Dictionary<string, string> { [query.Table] = query.Table },
            Query = MemberSql.Write(query, ReleaseNoise.LimitsOf(spec), ReleaseNoise.GathersOthers(query, spec)),
        }, StoredJson.Options);

    private static async Task<string> DatasetOfAsync(string sql, CancellationToken cancellationToken)
    {
        try
        {
            return await QueryPlanner.TablesAsync(sql, [], cancellationToken) is [var first, ..] ? first : throw new SpecException("/query", "The query reads no dataset.");
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e.Message);
        }
    }

    private static void CheckColumns(ReleaseSpec spec, MemberQuery query)
    {
        var bounded = query.Totals.Where(t => t.Kind is MemberColumnKind.Sum or MemberColumnKind.Average).Select(t => t.Name).ToList();
        var faults = bounded.Where(name => !spec.Bounds.ContainsKey(name))
            .Select(name => new SpecFault("/bounds", $"Specify the minimum and maximum that one member contributes to '{name}': \"bounds\": {{\"{name}\": [0, 1000]}}. Values outside are clamped."))
            .Concat(spec.Bounds.Keys.Except(bounded, StringComparer.OrdinalIgnoreCase).Select(name => new SpecFault("/bounds",
                $"'{name}' is not a sum or average in the query.")))
            .Concat(query.Columns.Where(c => c.Name.EndsWith(Margin, StringComparison.OrdinalIgnoreCase) || c.Name.ToLowerInvariant() is Regions or Others)
                .Select(c => new SpecFault("/query", $"'{c.Name}' may clash with a column that the result adds. Rename your column with AS.")))
            .ToList();
        // A limit that nobody has chosen would distort the totals, and nobody would know.
        if (spec.MemberGroups is null && query.Groups.Any())
            faults.Add(new SpecFault("/memberGroups", $"Specify the maximum number of groups per '{spec.Member}': 1 if each is in only one group. A higher number counts more data but adds more noise."));
        if (spec.MemberRows is null && query.Totals.Any(t => t.Kind is MemberColumnKind.Rows or MemberColumnKind.Values or MemberColumnKind.Average))
            faults.Add(new SpecFault("/memberRows", $"Specify the maximum number of rows per '{spec.Member}' in a group. A higher number counts more data but adds more noise."));
        if (faults.Count > 0)
            throw new SpecException(faults);
    }

    private async Task<ReleaseView> ViewAsync(Release release, CancellationToken cancellationToken)
    {
        var spec = release.Read();
        var budget = await _budgets.FindAsync(release.Dataset, cancellationToken);
        return new ReleaseView(
            release.Name, release.Dataset, spec.To, release.ApprovedAt, release.ApprovedBy, release.ShownFrom, release.Margins,
            ReleaseTurn.Of(release, spec.Keep, _time.GetUtcNow()).Until, budget is null ? null : new BudgetView(budget.Epsilon, budget.Period, budget.Spent), release.Spec);
    }
}
