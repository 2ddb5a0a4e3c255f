using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Batch;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli;

/// <summary>Makes the spec of a batch job of a query alone. Its tables are datasets by their names, or files by their paths.</summary>
internal static class QueryFile
{
    /// <summary>Whether a file holds a query, by its name.</summary>
    public static bool Is(string path) => path.EndsWith(".sql", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether one statement returns rows, and writes nothing.</summary>
    public static bool IsQuery(string sql)
    {
        try
        {
            return StatementParser.Classify(sql) is not (WriteStatement or CopyStatement);
        }
        catch (SqlException)
        {
            return false; // Making its spec reports it.
        }
    }

    /// <summary>Makes the spec.</summary>
    /// <param name="sql">A query, a statement, or several of them.</param>
    /// <param name="name">What the job is called.</param>
    /// <param name="parameters">The values of its parameters.</param>
    /// <param name="folder">Where paths start from, and where data is looked for.</param>
    /// <param name="owner">Whose copies its files become.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="lines">Whether files are read as lines of text.</param>
    /// <exception cref="CliException">It is no query, or names a file that is no table.</exception>
    public static async Task<SpecFile> ToSpecAsync(
        string sql, string name, JsonObject parameters, string folder, CopyOwner owner, CancellationToken ct, bool lines = false)
    {
        Nesting.EnsureStack();
        if (QuerySpec.TryClassify(sql) is ShowTables)
        {
            var list = Encoding.UTF8.GetBytes(new JsonObject { ["query"] = sql }.ToJsonString());
            return new SpecFile(list, SpecJson.Parse(list), folder) { IsQuery = true };
        }

        sql = LongLists.Pack(sql);
        var statement = QuerySpec.TryClassify(sql);
        var explained = (statement as ExplainStatement)?.Sql;
        var files = new List<(string Dataset, LocalDataset Local)>();
        try
        {
            if (SqlScript.Is(sql))
            {
                var job = await QuerySpec.MakeScriptAsync(sql, name, parameters, DatasetOf, ct);
                var script = new QueryScript(
                    SqlScript.Parse(sql),
                    one => ToSpecAsync(one, name, QuerySpec.UsedBy(one, parameters), folder, owner, ct, lines));
                return new SpecFile(job, SpecJson.Parse(job), folder) { LocalTables = files, IsQuery = true, Script = script };
            }

            if (statement is SelectStatement
                && await LiveQuery.ReadAsync(sql, QuerySpec.Constants(parameters), ct) is not null)
            {
                var live = Encoding.UTF8.GetBytes(new JsonObject { ["query"] = sql, ["parameters"] = parameters.DeepClone() }.ToJsonString());
                return new SpecFile(live, SpecJson.Parse(live), folder) { IsQuery = true, IsLive = true };
            }

            var json = await QuerySpec.MakeAsync(explained ?? sql, name, parameters, DatasetOf, ct);
            return new SpecFile(json, SpecJson.Parse(json), folder)
            {
                LocalTables = files,
                IsQuery = true,
                IsExplained = explained is not null,
            };
        }
        catch (SqlException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Message), e);
        }

        string DatasetOf(string table)
        {
            var path = Path.GetFullPath(table, folder);
            if (ConnectedName.Is(table) && !Path.Exists(path)) return table;
            if ((table.AsSpan().IndexOfAny('/', '\\', '.') >= 0 && Path.Exists(path)) || IsGlob(table))
            {
                var local = LocalDataset.ReadTable(table, folder, lines);
                var prefix = NetCdfSync.AreNetCdf(local) ? NetCdfCopy.Prefix : "";
                files.Add((prefix + NameFor(lines ? path + LineTable.Extension : path, owner), local));
                return files[^1].Dataset;
            }

            return table.AsSpan().IndexOfAny('/', '\\') >= 0 || TableFile.Is(table) || table.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)
                ? throw MissingFile.Of($"There is no file or folder {table}.", path) : table;
        }

        // A dataset's name may have brackets.
        bool IsGlob(string table) => table.AsSpan().IndexOfAny("/\\.*?") >= 0 && LocalGlob.Is(table, folder);
    }

    /// <summary>The values that are given with <c>--set</c>: JSON where they are, and texts otherwise.</summary>
    /// <exception cref="CliException">One of them has no name.</exception>
    public static JsonObject Parameters(IEnumerable<string>? given)
    {
        var parameters = new JsonObject();
        foreach (var setting in given ?? [])
        {
            var at = setting.IndexOf('=', StringComparison.Ordinal);
            if (at < 1) throw new CliException(CliFault.Usage($"--set expects NAME=VALUE; got '{setting}'."));
            parameters[setting[..at].TrimStart('$')] = Value(setting[(at + 1)..]);
        }

        return parameters;
    }

    private static JsonNode? Value(string text)
    {
        try
        {
            return JsonNode.Parse(text) is var json && json is JsonObject ? text : json;
        }
        catch (JsonException)
        {
            return text;
        }
    }

    // The same for the same file, and another for one of that name elsewhere.
    private static string NameFor(string path, CopyOwner owner)
    {
        var shown = Path.GetFileName(path) is ['*', ..] glob
            ? Path.GetFileName(Path.GetDirectoryName(path)) + glob[1..] : Path.GetFileName(path);
        var name = new string([.. shown.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-').Take(40)]).Trim('-');
        if (name.Length == 0) name = "files";
        return $"{name}-{owner.SuffixOf(path)}";
    }
}
