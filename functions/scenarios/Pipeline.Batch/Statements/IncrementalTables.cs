using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Opens the rows of a table that are new to a job, and commits how far the job has read.</summary>
internal static partial class IncrementalTables
{
    /// <summary>Checks that a spec's incremental tables have an output to store their positions in.</summary>
    public static BatchSpec Check(BatchSpec spec, List<SpecFault> faults)
    {
        foreach (var (name, dataset) in spec.Tables.Where(table => table.Value.Checkpoint is not null && spec.Query.Length > 0))
        {
            var fault = spec.Output is null
                ? "An incremental table stores its position in the job's output. "
                    + "Add 'output', or write a statement such as MERGE or INSERT."
                : spec.Output.Dataset == dataset.Name ? "A job cannot read its own output incrementally. Write to another dataset."
                : spec is { Output.Mode: BatchOutputSpec.Fail, Statement: null }
                    ? "The second run would fail, because its output has data. Set output.mode, for instance to 'append'."
                : null;
            if (fault is not null) faults.Add(new SpecFault(BatchSpec.TablePointer(name), fault));
        }

        return spec;
    }

    /// <summary>The rows that were added since the last run that committed; all rows before the first.</summary>
    /// <exception cref="StorageException">The log no longer shows which rows are new.</exception>
    public static async Task<OpenTable> OpenAsync(
        DatasetCatalog datasets, BatchSpec spec, string name, DatasetVersion dataset, CancellationToken ct)
    {
        if (ConnectedName.Parse(dataset.Name) is { } connected)
        {
            await datasets.FindAsync(dataset, ct); // Rejects all but a Delta table.
            dataset = dataset with { Name = ConnectedStore.MountOf(connected) };
        }

        if ((await datasets.ResolveMountedAsync(dataset.Name, ct)).Table is not { HasSchema: true } source)
        {
            await datasets.FindAsync(dataset.Name, ct);
            throw new StorageException($"Dataset '{dataset.Name}' is a plain folder, which does not record what is new. "
                + $"Give it a log with 'pipeline datasets repair {dataset.Name}'.");
        }

        var output = spec.Output is null ? null : (await datasets.Relations.FindAsync(spec.Output.Dataset, ct)).Table;
        var mayRepeat = IsIdempotent(spec);
        var (position, claims) = new PositionOwner(spec, dataset, source, output).Find(mayRepeat);
        // A concurrent run may have committed a later version than was read above.
        if (position.From > position.To) position = position with { To = position.From };
        try
        {
            var all = DatasetCatalog.SnapshotOf(source);
            var added = position.From < 0 ? [.. source.Files.Values]
                : await AddedRows.SinceAsync(datasets.Store, datasets.Log, source, position.From, mayRepeat, ct);
            var rows = await new VersionReader(datasets).OpenAddedAsync(source, position.From, added, ct);
            var read = new IncrementalRead(position, claims, all, rows);
            EnsureKeepsEarlierRows(spec, name, read);
            return new OpenTable(datasets, rows, name) { Incremental = read };
        }
        catch (UntrackedRowsException e)
        {
            throw new StorageException(
                $"Cannot tell which rows of dataset '{source.Dataset}' are new: {e.Message}. To read all rows again, "
                + "give \"incremental\" a new name. If the job appends, delete its output first.", e);
        }
    }

    /// <summary>The partitions that a job's output may replace, as its new rows are all of theirs; null for any.</summary>
    public static IReadOnlyList<string>? ReplaceablePartitions(BatchOutputSpec? output, IEnumerable<OpenTable> tables)
    {
        if (output?.Mode != BatchOutputSpec.ReplacePartitions) return null;
        var limits = tables.Select(table => table.Incremental?.CompletePartitions(output.PartitionBy))
            .OfType<IEnumerable<string>>().ToList();
        return limits.Count == 0 ? null : [.. limits.Aggregate((some, others) => some.Intersect(others))];
    }

    /// <summary>The actions that advance a job's positions in its output; none if they stay.</summary>
    /// <param name="plan">The job's plan.</param>
    /// <param name="output">The latest version of its output.</param>
    /// <param name="writesRows">Whether the commit changes rows.</param>
    /// <exception cref="WriteConflictException">Another run has committed since this one was planned.</exception>
    public static IReadOnlyList<DeltaTransaction> Advance(BatchPlan plan, DeltaSnapshot? output, bool writesRows)
    {
        if (!writesRows && plan.Positions.All(position => position.IsReachedIn(output))) return [];
        return plan.Positions.Any(position => ReadPosition.Stored(output, position.AppId) != position.From)
            ? throw new WriteConflictException(plan.Output!.Dataset)
            : [.. plan.Positions.DistinctBy(p => p.AppId).Select(p => new DeltaTransaction { AppId = p.AppId, Version = p.To })];
    }

    // Whether rows that are read again leave the output as it is: they replace, or are upserted without adding to the old values.
    private static bool IsIdempotent(BatchSpec spec) => spec.Statement is MergeStatement merge
        ? merge.Clauses.Where(clause => clause.Action == RowAction.Update).SelectMany(clause => clause.Values ?? [])
            .All(set => QualifiedColumn().IsMatch(set.Value.Text) || !SqlTokens.Mentions(set.Value.Text, set.Column!))
        : spec.Output?.Mode is BatchOutputSpec.Replace or BatchOutputSpec.ReplacePartitions;

    // To such a clause, the rows of all earlier runs are missing from the source.
    private static void EnsureKeepsEarlierRows(BatchSpec spec, string name, IncrementalRead read)
    {
        if (spec.Statement is not MergeStatement { Source: { } source } merge || read.IsEmpty || read.IsWholeTable
            || !SqlTokens.Mentions($"{merge.With} {source.Relation}", name))
            return;
        if (merge.Clauses.Any(clause => clause is { Match: MergeMatch.TargetOnly, Action: not RowAction.None }
            && !SqlTokens.Mentions($"{clause.Condition}", name)))
        {
            throw new StorageException($"Table '{name}' has only the new rows, so WHEN NOT MATCHED BY SOURCE would also change those of "
                + $"earlier runs. Remove \"incremental\", or limit the clause, as in AND t.day IN (SELECT day FROM {name}).");
        }
    }

    [GeneratedRegex("""^\s*(\w+|"[^"]+")\s*\.\s*(\w+|"[^"]+")\s*$""")]
    private static partial Regex QualifiedColumn();
}
