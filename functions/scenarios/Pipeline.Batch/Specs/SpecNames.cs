using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Resolves the table names in the SQL of a spec's jobs, in the order written, and removes their sessions from it.</summary>
internal static class SpecNames
{
    private static readonly string[] s_sessionFields = [SqlSession.SearchPathField, SqlSession.IdField];

    /// <summary>Changes the jobs, and returns them as they are afterwards.</summary>
    /// <exception cref="SpecException">A name cannot be resolved.</exception>
    public static async Task<List<JobNode>> ResolveAsync(List<JobNode> jobs, DatasetCatalog datasets, CancellationToken ct)
    {
        var resolver = new NameResolver(datasets);
        foreach (var job in jobs)
        {
            if (job.Statement is SchemaStatement { Operation: SchemaStatement.Create } create)
                await resolver.ExpectSchemaAsync(create.Schema, ct);
        }

        var sessions = jobs.Where(job => job.Sql is not null).ToDictionary(job => job, job => TakeSession(job.Json));
        var hasSessions = sessions.Values.Any(session => session != SqlSession.None);
        var creators = await FindCreatorsAsync(hasSessions && jobs.Count > 1 ? sessions : [], resolver, ct);
        var resolved = new List<JobNode>();
        foreach (var job in jobs)
        {
            // A step waits for what other steps write, wherever they stand. The statements of one script run as written.
            resolver.IsExpected = dataset => creators[dataset].Any(other => other != job && !ScriptWorkflow.AreOfOneScript(job, other));
            var isNeeded = job.Sql is { } sql && (hasSessions || SqlSession.NeedsId(job.Statement) || TableReferences.MayBeQualified(sql));
            resolved.Add(isNeeded ? await ResolveAsync(job, sessions[job], resolver, ct) : job);
        }

        return resolved;
    }

    /// <summary>The JSON pointer of a job within its spec.</summary>
    public static string PointerOf(JsonObject job) =>
        string.Concat(job.Ancestors().Prepend(job).Reverse().Skip(1).Select(node => $"/{SpecReader.Escape(node.GetPropertyName())}"));

    private static async Task<ILookup<string, JobNode>> FindCreatorsAsync(
        Dictionary<JobNode, SqlSession> sessions, NameResolver resolver, CancellationToken ct)
    {
        var created = new List<(string Dataset, JobNode Job)>();
        foreach (var (job, session) in sessions)
        {
            try
            {
                var dataset = JobNode.DatasetOf(job.Json["output"]) ?? await resolver.CreatedByAsync(job.Sql!, session, ct);
                if (dataset is not null) created.Add((dataset, job));
            }
            catch (SqlException)
            {
                // Resolving that job reports it.
            }
        }

        return created.ToLookup(one => one.Dataset, one => one.Job, StringComparer.OrdinalIgnoreCase);
    }

    private static async Task<JobNode> ResolveAsync(JobNode job, SqlSession session, NameResolver resolver, CancellationToken ct)
    {
        string sql;
        try
        {
            sql = await resolver.ResolveAsync(job.Sql!, session, ct, name => IsMapped(job, name));
        }
        catch (SqlException e)
        {
            throw new SpecException($"{PointerOf(job.Json)}/query", e);
        }

        if (sql == job.Sql) return job;
        job.Json["query"] = sql;
        var resolved = new JobNode(job.Json);
        if (job.Json["tables"] is not JsonObject tables) return resolved;

        // A client has listed the names as they are written.
        var read = await resolved.TablesAsync(ct);
        foreach (var name in (await job.TablesAsync(ct)).Except(read).Where(name => !IsMapped(job, name))) tables.Remove(name);
        foreach (var name in read.Where(name => SchemaNames.PrefixOf(name) is not null && !job.Maps(name))) tables[name] = name;
        return resolved;
    }

    private static bool IsMapped(JobNode job, string name) => (job.Json["tables"] as JsonObject ?? [])
        .Any(table => SqlNames.Same(table.Key, name) && JobNode.TextOf(table.Value) != table.Key);

    private static SqlSession TakeSession(JsonObject job)
    {
        var fields = s_sessionFields.Where(job.ContainsKey).ToDictionary(name => name, name => job[name]);
        if (fields.Count == 0) return SqlSession.None;
        var faults = new List<SpecFault>();
        var session = BatchSpec.Fields.Session.Read(SpecReader.Open(JsonSerializer.SerializeToElement(fields), faults));
        foreach (var name in s_sessionFields) job.Remove(name);
        return faults.Count == 0 ? session
            : throw new SpecException([.. faults.Select(fault => fault with { Pointer = PointerOf(job) + fault.Pointer })]);
    }
}
