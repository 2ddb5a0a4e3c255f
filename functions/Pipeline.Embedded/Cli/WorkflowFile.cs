using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

/// <summary>Inlines the files that a workflow's steps name, and finds the jobs whose local data is needed.</summary>
internal static class WorkflowFile
{
    /// <summary>Returns a workflow with its files inlined and its <see cref="SpecFile.Steps"/> set; any other spec as it is.</summary>
    /// <exception cref="CliException">Files are missing or malformed; all errors at once.</exception>
    public static async Task<SpecFile> ResolveAsync(
        SpecFile spec, CopyOwner owner, CancellationToken cancellationToken, params string[] including)
    {
        if (spec.Kind != WorkflowSpec.Kind)
            return spec;
        var document = JsonObject.Create(spec.Document)!;
        var (files, faults) = (new Dictionary<string, SpecFile>(StringComparer.Ordinal), new List<SpecFault>());
        foreach (var (name, value) in document["steps"] as JsonObject ?? [])
        {
            if (value is not JsonObject step || step["file"] is not JsonValue file || !file.TryGetValue<string>(out var path))
                continue;
            try
            {
                files[name] = await ReadAsync(path, name, spec.Folder, including, owner, cancellationToken);
                Inline(step, files[name].Document);
            }
            catch (Exception e) when (e is CliException or SpecException or IOException or UnauthorizedAccessException or ArgumentException)
            {
                var details = (e as CliException)?.Fault.Errors?.Select(inner => $"{path}: {inner.Detail}") ?? [e.Message];
                faults.AddRange(details.Distinct().Select(detail => new SpecFault($"/steps/{SpecReader.Escape(name)}/file", detail)));
            }
        }
        if (faults.Count > 0)
        {
            var fault = new CliFault(ProblemTypes.InvalidSpec, "Invalid spec.", "Cannot read the steps' files.", ExitCode.InvalidInput);
            throw new CliException(fault with { Errors = faults });
        }
        if (files.Count > 0)
            spec = Of(JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options), spec.Folder);
        return spec with { Steps = [.. Jobs(spec, files)] };
    }

    /// <summary>Leaves out the jobs that read the same as an earlier one, as most of a <c>forEach</c> do.</summary>
    public static IEnumerable<SpecFile> WithDistinctInputs(IEnumerable<SpecFile> steps) =>
        steps.DistinctBy(step => string.Join('\n', [step.Folder, QueryOf(step), .. step.Datasets(), .. step.Files()]));

    private static string QueryOf(SpecFile step) => step.Document.TryGetProperty("query", out var query) ? query.ToString() : "";

    private static async Task<SpecFile> ReadAsync(
        string file, string step, string folder, string[] including, CopyOwner owner, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        var path = Path.GetFullPath(file, folder);
        if (including.Contains(path))
            throw new SpecException("", $"{file} includes itself.");
        await using var stream = SpecFile.Open(file, path);
        var content = await SpecFile.ReadBoundedAsync(stream, cancellationToken);
        folder = Path.GetDirectoryName(path)!;
        if (!QueryFile.Is(path))
        {
            var spec = Of(content, folder);
            return spec.Document.ValueKind == JsonValueKind.Object
                ? await ResolveAsync(spec, owner, cancellationToken, [.. including, path])
                : throw new SpecException("", $"{file} must hold a job spec, which is a JSON object.");
        }
        // Finding the tables needs no values. The workflow supplies them.
        var sql = SpecJson.TextOf(content);
        var unset = new JsonObject(StepTemplate.ParametersOf(sql).Select(name => KeyValuePair.Create(name, (JsonNode?)null)));
        var query = await QueryFile.ToSpecAsync(sql, step, unset, folder, owner, cancellationToken);
        var job = JsonObject.Create(query.Document)!;
        job.Remove("parameters");
        job.Remove("name");
        return query with { Document = JsonSerializer.SerializeToElement(job) };
    }

    // The step's own fields override the file's. Its parameters and tables are added to the file's.
    private static void Inline(JsonObject step, JsonElement file)
    {
        step.Remove("file");
        foreach (var field in file.EnumerateObject())
        {
            if (field.Name is "$schema" or "id" or "catchUp" || (field.Name == "schedule" && JobSchedule.IsIn(file)))
                continue;
            if (!step.TryAdd(field.Name, JsonSerializer.SerializeToNode(field.Value))
                && field is { Name: "parameters" or "tables", Value.ValueKind: JsonValueKind.Object } && step[field.Name] is JsonObject own)
            {
                foreach (var entry in field.Value.EnumerateObject())
                    own.TryAdd(entry.Name, JsonSerializer.SerializeToNode(entry.Value));
            }
        }
    }

    // Errors are left to the app, which reports them together with all others.
    private static List<SpecFile> Jobs(SpecFile workflow, Dictionary<string, SpecFile> files, List<SpecFile>? jobs = null)
    {
        Nesting.EnsureStack();
        jobs ??= [];
        try
        {
            foreach (var step in WorkflowSpec.Read(JobSpec.Parse(workflow.Json, null).At(DateTimeOffset.UtcNow), []).Steps)
            {
                var source = files.GetValueOrDefault(step.Group) ?? workflow;
                var job = Of(JsonSerializer.SerializeToUtf8Bytes(step.Job), source.Folder) with
                {
                    LocalTables = [.. source.LocalTables, .. source.Steps.SelectMany(nested => nested.LocalTables)],
                };
                jobs.Add(job);
                if (job.Kind == WorkflowSpec.Kind && jobs.Count <= WorkflowSpec.MaxJobs)
                    Jobs(job, [], jobs);
            }
        }
        catch (SpecException)
        {
        }
        return jobs;
    }

    private static SpecFile Of(ReadOnlyMemory<byte> json, string folder) => new(json, SpecJson.Parse(json), folder);
}
