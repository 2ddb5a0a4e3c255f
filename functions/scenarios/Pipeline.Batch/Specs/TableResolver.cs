using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Finds the datasets behind the table names of a spec's jobs, whatever their case, and records them in <c>tables</c>. Everything after
/// this, from policies to commits, takes names exactly.
/// </summary>
/// <param name="names">The stored names.</param>
/// <param name="jobs">The job, or all steps of a workflow: one may read what another has yet to create.</param>
internal sealed class TableResolver(DatasetNames names, IReadOnlyList<JobNode> jobs)
{
    private readonly Dictionary<string, string?> _stored = [];
    private readonly List<string> _created = [.. jobs.Select(CreatedBy).OfType<string>()];

    /// <summary>Whether a name is that of a stored dataset or view.</summary>
    public async Task<bool> ExistsAsync(string name, CancellationToken ct) => await StoredAsync(name, ct) is not null;

    /// <summary>The dataset that a name stands for; the name itself if there is none.</summary>
    /// <exception cref="SpecException">It is ambiguous.</exception>
    public async Task<string> ResolveAsync(string name, CancellationToken ct) =>
        await StoredAsync(name, ct) ?? _created.Find(created => SqlNames.Same(created, name)) ?? name;

    /// <summary>Gives the datasets in a job's <c>tables</c> their stored names, and adds its target if that has another case.</summary>
    /// <param name="job">The job.</param>
    /// <param name="tables">Its <c>tables</c>.</param>
    /// <param name="read">The names that its SQL reads.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="SpecException">A name is ambiguous, or stands for two datasets.</exception>
    public async Task ResolveAsync(JobNode job, JsonObject tables, IReadOnlyList<string> read, CancellationToken ct)
    {
        var target = job.Statement?.Target;
        foreach (var spellings in read.Append(target).OfType<string>().GroupBy(name => name, StringComparer.OrdinalIgnoreCase))
        {
            var (key, mapped) = tables.FirstOrDefault(table => SqlNames.Same(table.Key, spellings.Key));
            if (key is null) await EnsureOneDatasetAsync(spellings, ct);
            else if (JobNode.DatasetOf(mapped) == key) await EnsureOneDatasetAsync(spellings.Prepend(key), ct);
        }

        foreach (var (key, table) in tables.ToList())
        {
            if (JobNode.DatasetOf(table) is not { } written) continue;
            var dataset = await ResolveAsync(written, ct);
            if (table is JsonObject versioned) versioned["dataset"] = dataset;
            else tables[key] = dataset;
        }

        if (target is null || tables.Any(table => SqlNames.Same(table.Key, target))) return;
        if (await ResolveAsync(target, ct) is var stored && stored != target) tables[target] = stored;
    }

    /// <summary>The dataset that a job may create; null for none.</summary>
    public static string? CreatedBy(JobNode job) => job.Statement switch
    {
        CreateStatement or ViewStatement { Query: not null } or CatalogStatement { IsDefinition: true } =>
            job.DatasetOf(job.Statement.Target),
        CatalogStatement { Renames: true } rename => job.DatasetOf(rename.NewName!),
        _ => JobNode.DatasetOf(job.Json["output"]),
    };

    // To DuckDB, all spellings are one table.
    private async Task EnsureOneDatasetAsync(IEnumerable<string> spellings, CancellationToken ct)
    {
        var datasets = new List<string>();
        foreach (var name in spellings.Distinct())
        {
            if ((ConnectedName.Is(name) ? ConnectedFolder(name) : await StoredAsync(name, ct)) is { } dataset) datasets.Add(dataset);
        }

        if (datasets.Distinct().ToList() is not [var one, var other, ..]) return;
        throw new SpecException("/query", $"The statement uses both '{one}' and '{other}', which SQL cannot tell apart. "
            + "Rename one of them, or give them other names in a job's 'tables'.");
    }

    // The name of a connection is a setting's, which has no case.
    private static string ConnectedFolder(string name)
    {
        var connected = ConnectedName.Parse(name)!;
        return $"{connected.Connection.ToLowerInvariant()}:{connected.Table}";
    }

    private async Task<string?> StoredAsync(string name, CancellationToken ct)
    {
        try
        {
            return _stored.TryGetValue(name, out var known) ? known : _stored[name] = await names.ResolveAsync(name, ct);
        }
        catch (AmbiguousNameException e)
        {
            throw new SpecException("/query", e.Message);
        }
    }
}
