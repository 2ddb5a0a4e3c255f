using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Embedded.Cli;

/// <summary>
/// A folder of <c>.sql</c> files as a workflow. Each is a step of its name, and a SELECT defines the materialized view of it.
/// </summary>
internal static partial class SqlProject
{
    /// <summary>The optional file with the workflow's other fields and steps.</summary>
    public const string FileName = "workflow.json";

    private static readonly EnumerationOptions s_search = new() { RecurseSubdirectories = true, MatchCasing = MatchCasing.CaseInsensitive };

    /// <summary>Whether a path is such a folder.</summary>
    public static bool Is(string path) => Directory.Exists(path) && FilesIn(path).Any();

    /// <summary>The workflow's spec, whose steps name the files.</summary>
    /// <exception cref="SpecException">A file is malformed, or two have one name.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(string folder, CancellationToken ct)
    {
        var workflow = !File.Exists(Path.Combine(folder, FileName)) ? []
            : JsonObject.Create(SpecJson.Parse(await ReadAsync(folder, FileName, ct)) is { ValueKind: JsonValueKind.Object } root ? root
                : throw new SpecException("", $"{FileName} must hold a JSON object."))!;
        workflow["kind"] ??= WorkflowSpec.Kind;
        workflow["name"] ??= Path.GetFileName(Path.TrimEndingDirectorySeparator(folder));
        var own = workflow["steps"] as JsonObject ?? [];
        var named = own.Select(step => JobNode.TextOf((step.Value as JsonObject)?["file"])).OfType<string>()
            .Select(file => Path.GetFullPath(file, folder));
        var steps = new JsonObject();
        foreach (var file in FilesIn(folder).Except(named).Order(StringComparer.Ordinal).Select(path => Path.GetRelativePath(folder, path)))
        {
            var name = Path.GetFileNameWithoutExtension(file);
            if (steps[name] is { } other) throw new SpecException("", $"{other["file"]} and {file} have the same name. Rename one.");
            var step = own[name]?.DeepClone() as JsonObject ?? [];
            step["file"] = file;
            steps[name] = step;
            own.Remove(name);
            var sql = SpecJson.TextOf(await ReadAsync(folder, file, ct));
            foreach (Match comment in CheckComment().Matches(sql))
                ((step["checks"] ??= new JsonArray()) as JsonArray)?.Add((JsonNode)comment.Groups[1].Value.Trim());
            // On the query's first line, so that errors have the line numbers of the file.
            if (step["kind"] is null && step["output"] is null && step["sink"] is null && AsView(sql, name) is { } view)
                step["query"] ??= view;
        }

        foreach (var (name, step) in own) steps[name] = step?.DeepClone();
        workflow["steps"] = steps;
        return JsonSerializer.SerializeToUtf8Bytes(workflow, StoredJson.Options);
    }

    private static IEnumerable<string> FilesIn(string folder) => Directory.EnumerateFiles(folder, "*.sql", s_search);

    // Null unless the last statement is a SELECT.
    private static string? AsView(string sql, string name)
    {
        var start = SqlScript.Is(sql) ? SqlScript.Split(sql).Last().Start : 0;
        return QueryFile.IsQuery(sql[start..]) ? sql.Insert(start, $"CREATE OR REFRESH MATERIALIZED VIEW {SqlText.Name(name)} AS ") : null;
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(string folder, string file, CancellationToken ct)
    {
        await using var stream = SpecFile.Open(file, Path.Combine(folder, file));
        return await SpecFile.ReadBoundedAsync(stream, ct);
    }

    // As in "-- check: unique (id)".
    [GeneratedRegex(@"^[ \t\uFEFF]*--[ \t]*check:(.*)$", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex CheckComment();
}
