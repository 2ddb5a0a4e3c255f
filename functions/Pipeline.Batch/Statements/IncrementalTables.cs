using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Opens the rows of a table that are new to a job, and commits how far the job has read.</summary>
internal static class IncrementalTables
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
    /// <exception cref="StorageException">They cannot be told from the others.</exception>
    public static async Task<OpenTable> OpenAsync(
        DatasetCatalog datasets, BatchSpec spec, string name, DatasetVersion dataset, CancellationToken ct)
    {
        if (ConnectedName.Parse(dataset.Name) is { } connected)
        {
            await datasets.FindAsync(dataset, ct); // Rejects all but a Delta table.
            dataset = dataset with { Name = ConnectedStore.MountOf(connected) };
        }

        if (await datasets.Log.FindAsync(dataset.Name, ct) is not { HasSchema: true } source)
        {
            await datasets.FindAsync(dataset.Name, ct);
            throw new StorageException($"Dataset '{dataset.Name}' is a plain folder, which does not record what is new. "
                + $"Give it a log with 'pipeline datasets repair {dataset.Name}'.");
        }

        var output = spec.Output is null ? null : await datasets.Log.FindAsync(spec.Output.Dataset, ct);
        var prefix = ReadPosition.PrefixOf(source);
        var id = prefix + (dataset.Checkpoint is "" ? spec.Name : dataset.Checkpoint);
        var position = new ReadPosition(id, ReadPosition.Stored(output, id), source.Version);
        if (dataset.Checkpoint is "" && output?.Transactions.ContainsKey(id) == false
            && output.Transactions.Keys.FirstOrDefault(key => key.StartsWith(prefix, StringComparison.Ordinal)) is { } other)
        {
            throw new StorageException($"Dataset '{output.Dataset}' already has rows of '{source.Dataset}' from a job with another name. "
                + $"To continue where that one stopped, set \"incremental\": \"{other[prefix.Length..]}\". "
                + $"To read all rows again, set \"incremental\": \"{spec.Name}\".");
        }

        // A concurrent run may have committed a later version than was read above.
        if (position.From > position.To) position = position with { To = position.From };
        try
        {
            var rows = position.From == ReadPosition.None ? DatasetCatalog.SnapshotOf(source)
                : DatasetCatalog.SnapshotOf(source, await AddedRows.SinceAsync(datasets.Store, datasets.Log, source, position.From, ct));
            return new OpenTable(datasets, rows, name) { Position = position };
        }
        catch (UntrackedRowsException e)
        {
            throw new StorageException(
                $"Cannot tell which rows of dataset '{source.Dataset}' are new: {e.Message}. To read all rows again, "
                + "give \"incremental\" a new name. If the job appends, delete its output first.", e);
        }
    }

    /// <summary>The actions that advance a job's positions in its output; none if they stay.</summary>
    /// <param name="plan">The job's plan.</param>
    /// <param name="output">The latest version of its output.</param>
    /// <param name="writesRows">Whether the commit changes rows.</param>
    /// <exception cref="WriteConflictException">Another run has committed since this one was planned.</exception>
    public static IReadOnlyList<DeltaTransaction> Advance(BatchPlan plan, DeltaSnapshot? output, bool writesRows)
    {
        if (!writesRows && plan.Positions.All(position => ReadPosition.Stored(output, position.AppId) >= position.To)) return [];
        return plan.Positions.Any(position => ReadPosition.Stored(output, position.AppId) != position.From)
            ? throw new WriteConflictException(plan.Output!.Dataset)
            : [.. plan.Positions.DistinctBy(p => p.AppId).Select(p => new DeltaTransaction { AppId = p.AppId, Version = p.To })];
    }
}
