using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A table or a view of either kind.</summary>
/// <param name="Name">Its dataset.</param>
/// <param name="Table">Its log; null for a plain view, a plain folder, and a log that cannot be read.</param>
/// <param name="View">Its query and sources if it is a view of either kind.</param>
internal sealed record Relation(string Name, DeltaSnapshot? Table = null, ViewDefinition? View = null);

/// <summary>Lists tables and views, temporary ones too, and finds those that depend on others.</summary>
internal sealed class Relations(IObjectStore store, DeltaLog log)
{
    private const int ParallelReads = 16;

    public Relations(DatasetCatalog datasets)
        : this(datasets.Store, datasets.Log)
    {
    }

    /// <summary>Those whose names start with a prefix, by name.</summary>
    public async Task<List<Relation>> ListAsync(string prefix, CancellationToken ct)
    {
        var names = await store.ListAsync(DatasetFolders.Container, prefix, ct)
            .Select(file => (Name: file.Path.Split('/')[0], file.Path))
            .Where(file => DeltaPath.IsOfLog(file.Path) || DatasetFolders.IsDataFile(file.Path) || file.Path == ViewFiles.PathOf(file.Name))
            .Select(file => file.Name).Distinct().Order(StringComparer.Ordinal).ToListAsync(ct);
        var found = new Relation?[names.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct };
        await Parallel.ForAsync(0, names.Count, options, async (i, token) => found[i] = await ReadAsync(names[i], token));
        return [.. found.OfType<Relation>()];
    }

    /// <summary>Those that could read a dataset or a schema: only temporary views read what is temporary.</summary>
    public Task<List<Relation>> ListReadersAsync(string name, CancellationToken ct) =>
        ListAsync(SchemaNames.IsTemporary(name) ? $"{SchemaNames.PrefixOf(name) ?? name}." : "", ct);

    /// <summary>The other views that read some datasets, directly or not. Each comes after one that it reads.</summary>
    public static List<Relation> DependentsOf(IEnumerable<string> datasets, List<Relation> all)
    {
        // A source is found in any case, unless a dataset has exactly its name.
        var exact = all.Select(relation => relation.Name).ToHashSet();
        var readers = all.SelectMany(view => (view.View?.Tables.Values ?? []).Select(source => (Source: source, View: view)))
            .ToLookup(edge => edge.Source, StringComparer.OrdinalIgnoreCase);
        var seen = datasets.ToHashSet();
        var open = new Queue<string>(seen);
        var dependents = new List<Relation>();
        while (open.TryDequeue(out var name))
        {
            foreach (var (source, view) in readers[name])
            {
                if ((source != name && exact.Contains(source)) || !seen.Add(view.Name)) continue;
                dependents.Add(view);
                open.Enqueue(view.Name);
            }
        }

        return dependents;
    }

    /// <summary>What a name is, as far as that can be read; null while it is being deleted.</summary>
    public async Task<Relation?> ReadAsync(string name, CancellationToken ct)
    {
        try
        {
            if (await log.FindLastAsync(name, ct) is not { } table)
                return new Relation(name, View: await ViewFiles.FindAsync(store, name, ct));
            if (table.IsDeleted) return null;
            if (ViewState.Of(table) is not { } state) return new Relation(name, table, StreamingViews.Of(table));
            // What it read through plain views is theirs, and may have changed since.
            var sources = state.Sources.Where(source => !ViewDefinition.IsSourceName(source.Table)).DistinctBy(source => source.Table);
            return new Relation(name, table, new ViewDefinition(state.Query, sources.ToDictionary(s => s.Table, s => s.Dataset)));
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException or DamagedObjectException)
        {
            return new Relation(name); // It must not block statements about others.
        }
    }
}
