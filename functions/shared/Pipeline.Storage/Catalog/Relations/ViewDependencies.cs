using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds the views that read a dataset.</summary>
internal static class ViewDependencies
{
    /// <summary>The other views that read some datasets, directly or not. Each comes after one that it reads.</summary>
    /// <param name="relations">The catalog.</param>
    /// <param name="name">The dataset, or the schema of the datasets. Only temporary views read what is temporary.</param>
    /// <param name="datasets">The datasets.</param>
    /// <param name="ct">Cancels the search.</param>
    public static async Task<List<Relation>> FindAsync(
        RelationCatalog relations, string name, IEnumerable<string> datasets, CancellationToken ct)
    {
        var prefix = SchemaNames.IsTemporary(name) ? $"{SchemaNames.PrefixOf(name) ?? name}." : "";
        var views = prefix.Length > 0 ? await relations.ListAsync(prefix, ct) : await relations.ListViewsAsync(ct);
        var readers = views.SelectMany(view => (view.View?.Tables.Values ?? []).Select(source => (Source: source, View: view)))
            .ToLookup(edge => edge.Source, StringComparer.OrdinalIgnoreCase);
        var seen = datasets.ToHashSet();
        var open = new Queue<string>(seen);
        var dependents = new List<Relation>();
        while (open.TryDequeue(out var dataset))
        {
            foreach (var (source, view) in readers[dataset])
            {
                // A source is found in any case, unless a dataset has exactly its name.
                if ((source != dataset && await relations.Names.ExistsAsync(source, ct)) || !seen.Add(view.Name)) continue;
                dependents.Add(view);
                open.Enqueue(view.Name);
            }
        }

        return dependents;
    }
}
