using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A definition's query with the views that it follows as its first CTEs, so that it reads only sources and tables.</summary>
/// <param name="Query">The query.</param>
/// <param name="Tables">The dataset behind each of its tables, in the order in which they are first read.</param>
/// <param name="Views">The views that were inlined, directly or not.</param>
internal sealed record InlinedQuery(string Query, IReadOnlyDictionary<string, string> Tables, IReadOnlyList<string> Views)
{
    /// <summary>Inlines the views of one of the parts.</summary>
    public static InlinedQuery Of(string name, IReadOnlyDictionary<string, ViewDefinition> parts)
    {
        var (views, datasets) = (new List<string>(), new List<string>());
        Visit(parts[name]);
        if (views.Count == 0) return new InlinedQuery(parts[name].Query, parts[name].Tables, []);

        var definitions = views.Append(name).Select(view => parts[view]).ToList();
        var tables = datasets.ToDictionary(dataset => dataset, dataset => TableOf(dataset, definitions));
        var ctes = views.Select(view => $"{SqlText.Name(CteOf(view))} AS (\n{Rewrite(parts[view])}\n)");
        var query = Prepend(string.Join(",\n", ctes), Rewrite(parts[name]));
        return new InlinedQuery(query, tables.ToDictionary(table => table.Value, table => table.Key), views);

        void Visit(ViewDefinition reader)
        {
            Nesting.EnsureStack();
            foreach (var dataset in reader.Tables.Values)
            {
                var isFollowed = Follows(reader, parts.GetValueOrDefault(dataset));
                var seen = isFollowed ? views : datasets;
                if (seen.Contains(dataset)) continue;
                if (isFollowed) Visit(parts[dataset]);
                seen.Add(dataset);
            }
        }

        string Rewrite(ViewDefinition reader)
        {
            var references = StreamQueryText.References(reader.Query);
            var read = references.All.Select(table => reader.Tables.First(own => SqlNames.Same(own.Key, table.Name.Dataset)).Value);
            return references.Rewrite(
                [.. read.Select(dataset => Follows(reader, parts.GetValueOrDefault(dataset)) ? CteOf(dataset) : tables[dataset])]);
        }
    }

    /// <summary>Whether a definition takes the query of a part that it reads, and not its rows.</summary>
    public static bool Follows(ViewDefinition reader, ViewDefinition? read) =>
        reader.Stream!.InlinesViews && read?.Stream!.Kind is StreamPartKind.View or StreamPartKind.PlainView;

    private static string CteOf(string view) => $"{view} (view)";

    // In a query that does not read the dataset, its name may be that of a CTE.
    private static string TableOf(string dataset, List<ViewDefinition> definitions) =>
        definitions.Exists(one => SqlTokens.Mentions(one.Query, dataset) && !one.Tables.Keys.Any(table => SqlNames.Same(table, dataset)))
            ? $"{dataset} (inlined)" : dataset;

    private static string Prepend(string ctes, string query)
    {
        var tokens = new SqlTokens(query);
        return tokens.Accept("WITH RECURSIVE") || tokens.Accept("WITH")
            ? $"{query[..tokens.Offset]} {ctes},{query[tokens.Offset..]}" : $"WITH {ctes}\n{query}";
    }
}
