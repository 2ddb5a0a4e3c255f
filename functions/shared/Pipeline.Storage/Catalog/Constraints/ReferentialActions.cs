using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// No statement changes a second table, so this rejects those for which a foreign key would: by CASCADE, SET NULL or SET DEFAULT. Only a
/// table with a key can be referenced, so others cost no request.
/// </summary>
/// <param name="datasets">The datasets, as the statement sees them.</param>
/// <param name="table">The table that the statement changes.</param>
internal sealed class ReferentialActions(DatasetCatalog datasets, DeltaSnapshot table)
{
    private const int ParallelFetches = 8;

    private readonly IReadOnlyList<KeyConstraint> _keys = TableConstraints.Of(table).Keys;

    /// <summary>Checks that no row references a key that a change takes away.</summary>
    /// <param name="change">The change.</param>
    /// <param name="deletes">Whether it deletes rows.</param>
    /// <param name="updated">The columns that it updates.</param>
    /// <param name="ct">Cancels the check.</param>
    /// <exception cref="StorageException">One does, by a foreign key with an action.</exception>
    public async Task CheckChangeAsync(TableChange change, bool deletes, IReadOnlyList<string> updated, CancellationToken ct)
    {
        if (change.Removed.Count == 0 || (!deletes && !_keys.Any(key => updated.Any(key.Reads)))) return;
        foreach (var (other, key, reference) in await FindAsync(ct))
        {
            var columns = reference.Columns.Count > 0 ? reference.Columns : _keys.FirstOrDefault(own => own.IsPrimary)?.Columns ?? [];
            var updates = columns.Intersect(updated, StringComparer.OrdinalIgnoreCase).Any();
            if (((deletes ? reference.OnDelete : null) ?? (updates ? reference.OnUpdate : null)) is not { } action) continue;
            IEnumerable<DeltaAdd> files = other.Files.Values;
            if (other.Dataset == table.Dataset)
                files = files.ExceptBy(change.Removed.Select(file => file.Key), file => file.Key).Concat(change.Added);
            if (!await LosesRowAsync(change, columns, other, key, [.. files], ct)) continue;
            throw Unsupported($"{action} is not supported, and rows of '{other.Dataset}' reference a row that the statement would delete "
                + $"or give another key. Nothing was changed. Delete or update those rows first, or drop their constraint '{key.Name}'.");
        }
    }

    /// <summary>Checks that a TRUNCATE … CASCADE has no other table to empty.</summary>
    /// <exception cref="StorageException">It has.</exception>
    public async Task CheckTruncateAsync(CancellationToken ct)
    {
        if ((await FindAsync(ct)).Find(one => one.Table.Dataset != table.Dataset && one.Table.Files.Count > 0) is not { } found) return;
        throw Unsupported($"TRUNCATE … CASCADE is not supported while '{found.Table.Dataset}', which references the table, has rows. "
            + "Truncate that one first.");
    }

    /// <summary>Checks that no foreign key with an action needs the table's name.</summary>
    /// <exception cref="StorageException">One does.</exception>
    public async Task CheckRenameAsync(CancellationToken ct)
    {
        if ((await FindAsync(ct)).Find(one => (one.Reference.OnDelete ?? one.Reference.OnUpdate) is not null) is not { } found) return;
        throw Unsupported($"The foreign key '{found.Key.Name}' of '{found.Table.Dataset}' would not follow the table to its new name. "
            + "Drop that constraint, rename the table, and add the constraint again.");
    }

    private static StorageException Unsupported(string message) => new(message) { Code = ErrorCodes.NotSupported };

    // Null if the table lacks one of them.
    private static TableSchema? SchemaOf(string name, DeltaSnapshot source, IReadOnlyList<string> names)
    {
        var columns = source.Columns.Where(column => names.Contains(column.Name, StringComparer.OrdinalIgnoreCase)).ToList();
        return columns.Count == 0 || columns.Count != names.Count ? null
            : new TableSchema(name, columns.ConvertAll(column => new ColumnSchema(column.Name, column.SqlType)))
            {
                PartitionColumns = [.. source.Metadata.PartitionColumns.Intersect(names, StringComparer.OrdinalIgnoreCase)],
            };
    }

    private async Task<List<Referrer>> FindAsync(CancellationToken ct)
    {
        var (found, relations) = (new List<Referrer>(), datasets.Relations.ForStatement());
        if (_keys.Count == 0) return found;
        foreach (var other in await new LinkIndex(datasets.Store).FindAsync(LinkIndex.ToTable(table.Dataset), datasets, ct))
        {
            foreach (var key in TableConstraints.Of(other).ForeignKeys ?? [])
            {
                if (ForeignReference.Of(key) is { } reference && await MeansTableAsync(reference, other.Dataset))
                    found.Add(new Referrer(other, key, reference));
            }
        }

        return found;

        // The search path of the definition is not known. So a name without a schema means that of its own table first, and then any.
        async Task<bool> MeansTableAsync(ForeignReference reference, string from)
        {
            var named = SchemaNames.Join(reference.Schema ?? SchemaNames.PrefixOf(from), reference.Table);
            return SqlNames.Same(named, table.Dataset) || (reference.Schema is null
                && SqlNames.Same(reference.Table, SchemaNames.WithoutPrefix(table.Dataset))
                && await relations.Names.ResolveAsync(named, ct) is null);
        }
    }

    // Whether a row of some files references a key that only removed files have. After a rename of the key's column, any row may.
    private async Task<bool> LosesRowAsync(
        TableChange change, IReadOnlyList<string> columns, DeltaSnapshot other, ForeignKeyConstraint key, List<DeltaAdd> files,
        CancellationToken ct)
    {
        if (files.Count == 0 || SchemaOf("referrers", other, key.Columns) is not { } referrers) return false;
        if (columns.Count != key.Columns.Count || SchemaOf("removed", table, columns) is not { } keys) return true;
        using var folder = TaskFolder.Create();
        var removed = await FetchAsync(table, keys, change.Removed, folder, ct);
        var added = await FetchAsync(table, keys, change.Added, folder, ct);
        var matches = key.Columns.Zip(columns, (own, theirs) => $"referrers.{SqlText.Name(own)} = gone.{SqlText.Name(theirs)}");
        var sql = $"SELECT 1 FROM referrers SEMI JOIN (FROM removed EXCEPT FROM added) AS gone ON {string.Join(" AND ", matches)} LIMIT 1";
        var bytes = 0L;
        foreach (var group in files.GroupBy(file => (bytes += file.Size) / TaskFolder.FetchBytes))
        {
            using var groupFolder = TaskFolder.Create();
            using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = groupFolder.Path });
            session.AddTable(keys, removed);
            session.AddTable(keys with { Name = "added" }, added);
            session.AddTable(referrers, await FetchAsync(other, referrers, [.. group], groupFolder, ct));
            session.Confine();
            if (await session.RunAsync(sql, reader => reader.Read(), ct)) return true;
        }

        return false;
    }

    private Task<ParquetFile[]> FetchAsync(
        DeltaSnapshot source, TableSchema schema, IReadOnlyList<DeltaAdd> files, TaskFolder folder, CancellationToken ct) =>
        Concurrent.SelectAsync(files, ParallelFetches, (file, token) =>
            TableValidator.FetchAsync(datasets.Store, datasets, source.Dataset, file, schema, folder, token), ct);

    private sealed record Referrer(DeltaSnapshot Table, ForeignKeyConstraint Key, ForeignReference Reference);
}
