using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Checks the keys and checks of a table for one attempt to commit. The commit succeeds only on top of the version that was checked, so
/// of two concurrent writers of one key, the second sees the first.
/// </summary>
/// <param name="catalog">Reads files.</param>
/// <param name="before">The version.</param>
/// <param name="after">The table's columns after the commit.</param>
internal sealed class ConstraintValidator(DatasetCatalog catalog, DeltaSnapshot before, TableSchema after)
{
    private const string NewRows = "new_rows";
    private const string OldRows = "old_rows";
    private const string Keyed = $"(FROM {NewRows} WHERE COLUMNS(*) IS NOT NULL)";
    private const int ParallelFetches = 8;

    /// <summary>Checks that some files pass constraints, beside files that are known to pass them.</summary>
    /// <exception cref="IncompatibleColumnsException">They do not.</exception>
    public async Task CheckAsync(
        TableConstraints constraints, IReadOnlyList<DeltaAdd> files, IReadOnlyList<DeltaAdd> passed, CancellationToken ct)
    {
        if (files.Count == 0) return;
        if (constraints.Checks.Count > 0)
        {
            foreach (var group in Groups(files)) await CheckAsync(constraints.Checks, group, ct);
        }

        foreach (var key in constraints.Keys)
        {
            var duplicate = files.Sum(file => file.Size) <= TaskFolder.FetchBytes
                ? await FindDuplicateAsync(key, files, passed, ct) : await FindDuplicateOfManyAsync(key, files, passed, ct);
            if (duplicate is null) continue;
            throw Violation(key, $"more than one row has {duplicate}. Remove the duplicates, or use MERGE to update rows by their key.");
        }
    }

    private async Task CheckAsync(IReadOnlyList<CheckConstraint> checks, List<DeltaAdd> files, CancellationToken ct)
    {
        var table = TableOf(NewRows, checks.SelectMany(check => check.Columns).DefaultIfEmpty(after.Columns[0].Name));
        using var folder = TaskFolder.Create();
        using var session = Open(folder);
        session.AddTable(table, await FetchAsync(table, files, folder, ct));
        session.Confine();
        foreach (var check in checks)
        {
            try
            {
                await StoredExpression.ParseAsync(check.Condition, ct);
                if (await FindAsync(session, check, $"{NewRows} WHERE NOT ({check.Condition})", ct) is { } row)
                    throw Violation(check, $"a row has {row}. Correct or filter such rows.");
            }
            catch (Exception e) when (e is SqlException or SqlExecutionException { IsTransient: false })
            {
                throw Violation(check, $"it cannot be evaluated. {e.Message}");
            }
        }
    }

    private async Task<string?> FindDuplicateAsync(
        KeyConstraint key, IReadOnlyList<DeltaAdd> files, IReadOnlyList<DeltaAdd> passed, CancellationToken ct)
    {
        var table = TableOf(NewRows, key.Columns);
        var names = string.Join(", ", key.Columns.Select(SqlText.Name));
        using var folder = TaskFolder.Create();
        var local = await FetchAsync(table, files, folder, ct);
        IReadOnlyList<bool> mayMatch;
        using (var session = Open(folder))
        {
            session.AddTable(table, local);
            session.Confine();
            if (await FindRepeatedAsync(session, key, ct) is { } repeated) return repeated;
            if (passed.Count == 0) return null;
            mayMatch = await MayMatchAsync(session, table, passed, ct);
        }

        foreach (var group in Groups(passed.Where((_, index) => mayMatch[index])))
        {
            using var groupFolder = TaskFolder.Create();
            using var session = Open(groupFolder);
            session.AddTable(table, local);
            session.AddTable(table with { Name = OldRows }, await FetchAsync(table, group, groupFolder, ct));
            session.Confine();
            if (await FindAsync(session, key, $"{OldRows} SEMI JOIN {NewRows} USING ({names})", ct) is { } taken) return taken;
        }

        return null;
    }

    // The new keys may not fit the disk, so they are hash-partitioned through the store, with the old ones that they may equal.
    private async Task<string?> FindDuplicateOfManyAsync(
        KeyConstraint key, IReadOnlyList<DeltaAdd> files, IReadOnlyList<DeltaAdd> passed, CancellationToken ct)
    {
        var table = TableOf(NewRows, key.Columns);
        var share = await ShareOfAsync(table, files.MaxBy(file => file.Size)!, ct);
        var partitions = (int)(share * files.Concat(passed).Sum(file => file.Size) / TaskFolder.FetchBytes) + 1;
        await using var spilled = new SpilledRows(catalog.Store, before.Dataset, table.Columns, partitions);
        var neighbours = new HashSet<DeltaAdd>(ReferenceEqualityComparer.Instance);
        foreach (var group in Groups(files, share))
        {
            if (await SpillAsync(group, areNew: true) is { } repeated) return repeated;
        }

        foreach (var group in Groups(passed.Where(neighbours.Contains), share)) await SpillAsync(group, areNew: false);
        await foreach (var session in spilled.ReadAsync(NewRows, ct))
        {
            if (await FindRepeatedAsync(session, key, ct) is { } repeated) return repeated;
        }

        return null;

        // A key that repeats within a group ends the check, so no partition gets many rows of one key.
        async Task<string?> SpillAsync(List<DeltaAdd> group, bool areNew)
        {
            using var folder = TaskFolder.Create();
            using var session = Open(folder);
            session.AddTable(table, await FetchAsync(table, group, folder, ct));
            session.Confine(SpilledRows.FolderIn(folder));
            if (areNew && await FindRepeatedAsync(session, key, ct) is { } repeated) return repeated;
            if (areNew && passed.Count > 0)
            {
                var mayMatch = await MayMatchAsync(session, table, passed, ct);
                neighbours.UnionWith(passed.Where((_, index) => mayMatch[index]));
            }

            await spilled.AddAsync(session, Keyed, folder, ct);
            return null;
        }
    }

    // The part of a file that some columns take. Other files may differ, so it is not trusted below a sixteenth.
    private async Task<double> ShareOfAsync(TableSchema table, DeltaAdd file, CancellationToken ct)
    {
        var footer = file.Footer ?? await catalog.Footers.ReadAsync(DatasetListing.ObjectOf(before.Dataset, file), ct);
        var bytes = footer.RowGroups.SelectMany(group => footer.Columns.Zip(group.Chunks))
            .Where(chunk => table.Columns.Any(column => SqlNames.Same(column.Name, chunk.First.Name)))
            .Sum(chunk => chunk.Second.CompressedBytes);
        return Math.Clamp((double)bytes / Math.Max(1, file.Size), 1.0 / 16, 1);
    }

    private static Task<string?> FindRepeatedAsync(DuckDbSession session, KeyConstraint key, CancellationToken ct) =>
        FindAsync(session, key, $"{Keyed} GROUP BY {string.Join(", ", key.Columns.Select(SqlText.Name))} HAVING count(*) > 1", ct);

    private Task<IReadOnlyList<bool>> MayMatchAsync(
        DuckDbSession session, TableSchema table, IReadOnlyList<DeltaAdd> passed, CancellationToken ct)
    {
        var unchanged = table.Columns.Intersect(before.Columns.Select(column => new ColumnSchema(column.Name, column.SqlType)));
        return KeyFilter.MayMatchAsync(session, Keyed, [.. unchanged], passed, ct);
    }

    // The constraint's values in the first of some rows; null if there is none.
    private static Task<string?> FindAsync(DuckDbSession session, TableConstraint constraint, string rows, CancellationToken ct)
    {
        var values = constraint.Columns.Select(name =>
            $"{SqlText.Literal($"{name} = ")} || coalesce(left(CAST({SqlText.Name(name)} AS VARCHAR), 40), 'NULL')");
        var sql = $"SELECT concat_ws(', ', {string.Join(", ", values.DefaultIfEmpty("'failed it'"))}) FROM {rows} LIMIT 1";
        return session.RunAsync(sql, reader => reader.Read() ? reader.GetString(0) : null, ct);
    }

    private TableSchema TableOf(string name, IEnumerable<string> columns)
    {
        var wanted = columns.ToHashSet(StringComparer.OrdinalIgnoreCase);
        return new TableSchema(name, [.. after.Columns.Where(column => wanted.Contains(column.Name))])
        {
            PartitionColumns = [.. after.PartitionColumns.Where(wanted.Contains)],
        };
    }

    private Task<ParquetFile[]> FetchAsync(TableSchema table, IReadOnlyList<DeltaAdd> files, TaskFolder folder, CancellationToken ct) =>
        Concurrent.SelectAsync(files, ParallelFetches, (file, token) =>
            TableValidator.FetchAsync(catalog.Store, catalog, before.Dataset, file, table, folder, token), ct);

    // Files are fetched in groups, so that a large table fits an instance's disk.
    private static IEnumerable<List<DeltaAdd>> Groups(IEnumerable<DeltaAdd> files, double share = 1)
    {
        var bytes = 0L;
        return files.GroupBy(file => (bytes += (long)(share * file.Size)) / TaskFolder.FetchBytes).Select(group => group.ToList());
    }

    private static DuckDbSession Open(TaskFolder folder) => DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });

    private IncompatibleColumnsException Violation(TableConstraint constraint, string problem) =>
        new($"Dataset '{before.Dataset}' was not changed, because of the constraint '{constraint.Name}', {constraint.ToSql()}: {problem}")
        {
            Code = constraint is KeyConstraint ? ErrorCodes.UniqueViolation : ErrorCodes.CheckViolation,
        };
}
