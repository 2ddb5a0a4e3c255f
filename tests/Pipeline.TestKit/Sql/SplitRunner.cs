using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>
/// Runs a plan the way a job does: partials, merges in a tree of any shape that keeps the order, derived tables, the final step,
/// with Parquet between. Each in its own confined session; or, where only the answer matters, all in one open session.
/// </summary>
internal sealed class SplitRunner(
    string folder, IReadOnlyList<TableSchema> tables, IReadOnlyDictionary<string, IReadOnlyList<string>> files, DuckDbSession? shared = null)
{
    private static int _files;
    private readonly Dictionary<string, IReadOnlyList<string>> _made = [];
    private IReadOnlyList<TableRead> _reads = [];

    /// <summary>Into how many partitions tables are dealt.</summary>
    public int Partitions { get; init; } = 3;

    /// <summary>The rows of a query by DuckDB alone, over all files.</summary>
    public Task<QueryRows> AloneAsync(QueryPlan plan) => ReadAsync(plan.Sql, plan.Result, Tables());

    /// <summary>The rows of a query that no planner has seen.</summary>
    public Task<QueryRows> AsWrittenAsync(string sql) => InSessionAsync(Tables(), async session =>
        await session.ReadRowsAsync(sql, await session.DescribeAsync(sql, default), 1_000_000, default));

    /// <summary>The files that the final step of a plan has read, after <see cref="SplitAsync"/>.</summary>
    public IEnumerable<string> FinalFiles(SplitQuery split) =>
        split.FinalInputs.SelectMany(input => _made.GetValueOrDefault(input) ?? files[input]);

    /// <summary>The rows of a split query.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="large">The large table.</param>
    /// <param name="parts">Which files each task reads.</param>
    /// <param name="mergeWidth">How many neighbouring partials to merge at a time, again and again until one remains; null for no merging.</param>
    public async Task<QueryRows> SplitAsync(QueryPlan plan, string large, IReadOnlyList<IReadOnlyList<string>> parts, Func<int>? mergeWidth)
    {
        var split = plan.Split!;
        _reads = plan.Reads;
        var steps = split.Blocks.Select(b => (b.Name, b.Inputs, Run: (Func<Task>)(() => RunBlockAsync(split, b, large, parts, mergeWidth))))
            .Concat(split.Derived.Select(d => (d.Name, d.Inputs, Run: (Func<Task>)(() => RunDerivedAsync(split, d))))).ToList();
        while (steps.Count > 0)
        {
            var step = steps.First(s => s.Inputs.Concat(split.Blocks.Where(b => b.Name == s.Name).SelectMany(b => b.Shuffled.Select(t => t.Read.Table))).All(i => _made.ContainsKey(i) || tables.Any(t => t.Name == i)));
            await step.Run();
            steps.Remove(step);
        }

        return await ReadAsync(split.FinalSql, plan.Result, s => AddInputs(s, split, split.FinalInputs));
    }

    private async Task RunBlockAsync(SplitQuery split, ScanBlock block, string large, IReadOnlyList<IReadOnlyList<string>> parts, Func<int>? mergeWidth)
    {
        var partials = new List<string>();
        // The first partition is split where the query allows it, by one table and then by another.
        var sliceable = block.Shuffled.SelectMany(t => t.Sliceable).ToList();
        var sliced = sliceable.Count == 0 ? null : sliceable[_files % sliceable.Count];
        var shares = Enumerable.Range(0, block.Shuffled.Count == 0 ? 0 : PartitionsOf(block.Shuffled[0]))
            .SelectMany<int, (int, int?)>(p => p == 0 && sliced is not null ? [(p, 0), (p, 1)] : [(p, null)]);
        foreach (var (partition, slice) in shares)
        {
            partials.Add(await WriteAsync(block.PartialSql, block.Columns, s =>
            {
                // One session keeps what it has dealt for all partitions.
                if (shared is null || partials.Count == 0)
                {
                    AddInputs(s, split, block.Inputs);
                    Deal(s, split, block.Shuffled);
                }

                AddPartitions(s, block.Shuffled, partition, name => name == sliced && slice is not null ? $" AND rowid % 2 = {slice}" : "");
            }));
        }

        // Sides of a UNION ALL may have large tables of their own.
        var table = block.Large.Table;
        foreach (var part in block.Shuffled.Count > 0 ? [] : table == large ? parts : [.. files[table].Select(f => new[] { f })])
        {
            // Every other task skips its partial aggregation, if it can.
            var sql = partials.Count % 2 == 0 && block.Unaggregated is { } rows ? rows.Sql : block.PartialSql;
            partials.Add(await WriteAsync(sql, block.Columns, s =>
            {
                s.AddTable(Pruned(block.Large), [.. part.Select(f => new ParquetFile(f))]);
                AddInputs(s, split, block.Inputs);
            }));
        }

        while (mergeWidth is not null && partials.Count > 1)
        {
            var merged = new List<string>();
            while (partials.Count > 0)
            {
                var group = partials.Take(Math.Max(merged.Count == 0 ? 2 : 1, mergeWidth())).ToList();
                partials.RemoveRange(0, group.Count);
                merged.Add(group is [var only] ? only : await WriteAsync(block.MergeSql, block.Columns, s => s.AddPartials(block, group)));
            }

            partials = merged;
        }

        _made[block.Name] = partials;
    }

    private int PartitionsOf(ShuffledTable table) => table.Ranges > 0 ? table.Ranges : Partitions;

    // What tasks deal out.
    private void Deal(DuckDbSession session, SplitQuery split, IReadOnlyList<ShuffledTable> shuffled)
    {
        foreach (var (i, table) in shuffled.Index())
        {
            AddInputs(session, split, [table.Read.Table]);
            session.Execute(
                $"CREATE OR REPLACE TEMP TABLE dealt{i} AS {table.Deal(PartitionsOf(table), rows: $"SELECT * FROM {table.Read.Table}")}");
        }
    }

    // What they fetch.
    private static void AddPartitions(DuckDbSession session, IReadOnlyList<ShuffledTable> shuffled, int number, Func<string, string> slice)
    {
        foreach (var (i, table) in shuffled.Index())
        {
            var (name, order) = (table.Names[0], table.HasOrder ? $", rowid::UBIGINT AS {SplitNames.Order}" : "");
            session.Execute($"CREATE OR REPLACE VIEW {name} AS SELECT * EXCLUDE ({SplitNames.PartitionNumber}){order} FROM dealt{i}"
                + $" WHERE {SplitNames.PartitionNumber} = {number}{slice(name)}");
        }
    }

    private async Task RunDerivedAsync(SplitQuery split, DerivedTable derived) =>
        _made[derived.Name] = [await WriteAsync(derived.Sql, derived.Columns, s => AddInputs(s, split, derived.Inputs))];

    private void AddInputs(DuckDbSession session, SplitQuery split, IReadOnlyList<string> inputs)
    {
        foreach (var input in inputs)
        {
            if (split.Blocks.FirstOrDefault(b => b.Name == input) is { } block)
            {
                session.AddPartials(block, _made[input]);
            }
            else if (split.Derived.FirstOrDefault(d => d.Name == input) is { } derived)
            {
                session.AddDerived(derived, _made[input]);
            }
            else
            {
                session.AddTable(Pruned(_reads.Single(read => read.Table == input)), [.. files[input].Select(f => new ParquetFile(f))]);
            }
        }
    }

    // As a job fetches a table: the columns that the plan reads, and at least one.
    private TableSchema Pruned(TableRead read)
    {
        var schema = tables.Single(t => t.Name == read.Table);
        return schema with { Columns = [.. schema.Columns.Where(c => read.Columns.Contains(c.Name)).DefaultIfEmpty(schema.Columns[^1])] };
    }

    private Action<DuckDbSession> Tables() => session =>
    {
        foreach (var table in tables)
        {
            session.AddTable(table, [.. files[table.Name].Select(f => new ParquetFile(f))]);
        }
    };

    private async Task<string> WriteAsync(string sql, IReadOnlyList<ColumnSchema> columns, Action<DuckDbSession> setUp)
    {
        var path = Path.Combine(folder, $"made{Interlocked.Increment(ref _files)}.parquet");
        await InSessionAsync(setUp, session => session.WriteExactAsync(sql, columns, path, CancellationToken.None), path);
        return path;
    }

    private Task<QueryRows> ReadAsync(string sql, IReadOnlyList<ColumnSchema> columns, Action<DuckDbSession> setUp) =>
        InSessionAsync(setUp, session => session.ReadRowsAsync(sql, columns, 1_000_000, CancellationToken.None));

    private async Task<T> InSessionAsync<T>(Action<DuckDbSession> setUp, Func<DuckDbSession, Task<T>> run, params string[] writable)
    {
        if (shared is not null)
        {
            setUp(shared);
            return await run(shared);
        }

        using var session = DuckDbSession.Rent();
        setUp(session);
        session.Confine(writable);
        return await run(session);
    }
}
