using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A table that the rows of a query are added to, or whose rows they replace: the <c>output</c> of a spec.</summary>
internal class OutputTarget(BatchOutputSpec spec, bool keepsCommit) : TableTarget(spec, keepsCommit)
{
    /// <summary>Whether subscribers are notified even if the table has not changed.</summary>
    public virtual bool AlwaysNotifies => false;

    public override IReadOnlyList<string> Description => Output.PartitionBy.Count == 0
        ? [$"writes dataset {Output.Dataset} ({Output.Mode})"]
        : [$"writes dataset {Output.Dataset}, partitioned by {string.Join(", ", Output.PartitionBy)} ({Output.Mode})"];

    /// <summary>The commit's name in the table's history.</summary>
    protected virtual string Operation => "WRITE";

    /// <summary>The target of a statement that writes the rows of its query.</summary>
    public static OutputTarget Of(BatchOutputSpec output, PlannedStatement statement) =>
        statement.Refresh is { } refresh ? new RefreshTarget(output, refresh) : new InsertTarget(output, statement);

    public override async Task<string[]> CommitAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        await publisher.PublishAsync(plan, run, this, plan.ResultFiles(run), ct);
        return [];
    }

    /// <summary>Whether subscribers are notified after a commit of some files, given the versions before and after it.</summary>
    public bool Notifies(IReadOnlyList<DeltaAdd> added, DeltaSnapshot? before, DeltaSnapshot? after) =>
        added.Count > 0 || after?.Version != before?.Version || AlwaysNotifies;

    /// <summary>The change to the table's latest version; null if there is nothing to commit.</summary>
    /// <remarks><see cref="TableCommitter"/> then pseudonymises the files and checks the retention, as for every writer.</remarks>
    /// <exception cref="SchemaMismatchException">The rows lack a pseudonymised column.</exception>
    public async Task<TableChange?> ChangeAsync(
        BatchPublisher publisher, RelationCatalog relations, OutputWrite write, DeltaSnapshot? table, CancellationToken ct)
    {
        if (!write.Plan.HasNothingNew)
            DatasetPseudonyms.CheckOutput(await relations.FindPseudonymsAsync(Output.Dataset, ct), Output.Dataset, write.Plan.Written());
        var change = await PlanChangeAsync(publisher, write, table, ct);
        if (table is null) return change;
        List<DeltaTransaction> records = [];
        if (write.Plan.Records is { } files)
        {
            List<FileRecord> ofTasks = files.AwaitsTasks ? [.. await TaskRecords.ReadAsync(publisher.Store, write.Run, ct)] : [];
            var isPseudonymised = files.AwaitsTasks && (await relations.FindPseudonymsAsync(Output.Dataset, ct)).Columns.Count > 0;
            var stored = isPseudonymised ? await publisher.Tables.Pseudonyms.ConcealAsync(ofTasks, ct) : ofTasks;
            var ledger = FileRecords.After(table, files.Removed, [.. files.Stored, .. stored]);
            TaskRecords.RejectDuplicates(table, ledger, ofTasks.Zip(stored));
            records = FileRecords.ReplaceAll(table, ledger);
        }
        else if (change is { Removed.Count: > 0 })
        {
            records = await FileRecords.AfterReplaceAsync(publisher.Store, table, change, ct);
        }

        if (records.Count == 0) return change;
        change ??= new TableChange(Operation);
        return change with { Transactions = [.. change.Transactions, .. records] };
    }

    /// <summary>Runs after the commit, before subscribers are notified.</summary>
    public virtual Task AfterCommitAsync(BatchPublisher publisher, CancellationToken ct) => Task.CompletedTask;

    /// <summary>Checks the name, the mode, the partitioning and the columns against the existing dataset.</summary>
    public async Task CheckDatasetAsync(
        BatchPublisher publisher, IReadOnlyList<ColumnSchema>? columns, string? jobId, List<SpecFault> faults, CancellationToken ct)
    {
        var output = Output;
        try
        {
            await publisher.Datasets.Names.EnsureIsAvailableAsync(output.Dataset, ct);
        }
        catch (StorageException e) when (!e.IsTransient && !e.IsOutage)
        {
            faults.Add(new SpecFault("/output/dataset", e.Message));
            return;
        }

        if (output.Mode == BatchOutputSpec.Replace) return;
        var files = await publisher.Listing.ReadAsync(output.Dataset, null, ct);
        var isOccupied = files.Any(file => !BatchFiles.IsOf(jobId, file.Path));
        if (!isOccupied && !KeepsSchema(await publisher.Listing.Log.FindAsync(output.Dataset, ct), output)) return;
        if (isOccupied && output.Mode == BatchOutputSpec.Fail)
        {
            faults.Add(Occupied(output));
            return;
        }

        try
        {
            var dataset = await publisher.Datasets.FindAsync(output.Dataset, ct);
            if (PartitionFault(output, dataset.PartitionColumns, columns) is { } fault)
                faults.Add(fault);
            if (columns is not null && !dataset.HasDeclaredTypes)
                TableRules.Merge(
                    output.Dataset, [.. dataset.Columns.Select(c => DeltaColumn.Of(c.Name, c.Type))],
                    ParquetCarrier.WithStoredNames(columns));
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            faults.Add(new SpecFault("/output/dataset", e.Message));
        }
    }

    protected override Task CheckTableAsync(BatchPublisher publisher, TargetCheck check, CancellationToken ct) =>
        CheckDatasetAsync(publisher, check.Columns, check.JobId, check.Errors, ct);

    /// <summary>Adds what a statement declares about the table to a change.</summary>
    protected virtual TableChange Describe(TableChange change) => change;

    protected virtual async Task<TableChange?> PlanChangeAsync(
        BatchPublisher publisher, OutputWrite write, DeltaSnapshot? table, CancellationToken ct)
    {
        var (plan, run, partitionBy, added) = write;
        var output = Output;
        var live = table?.Files.Values.ToList() ?? [];
        var positions = IncrementalTables.Advance(plan, table, writesRows: added.Count > 0);
        if (KeepsCommit && table is not null && added.Count + positions.Count == 0
            && (output.Mode != BatchOutputSpec.Replace || plan.Positions.Count > 0))
            return null;
        if (plan.HasNothingNew) return new TableChange("WRITE") { Transactions = positions };
        var others = live.Where(f => !IsRepeated(f)).ToList();
        if (output.Mode == BatchOutputSpec.Fail && others.Count > 0) throw new SpecException([Occupied(output)]);
        var keepsSchema = output.Mode != BatchOutputSpec.Replace && (others.Count > 0 || KeepsSchema(table, output));
        if (table is not null && keepsSchema && !table.Metadata.PartitionColumns.SequenceEqual(partitionBy))
            throw new SpecException([PartitionFault(output, table.Metadata.PartitionColumns, null) ?? Occupied(output)]);
        // What an earlier run of this job has written goes in any mode: a job that is started again does not double its rows.
        var whole = output.Mode == BatchOutputSpec.Replace || (!keepsSchema && !(KeepsCommit && table is not null));
        var values = added.Select(file => Partition(file.PartitionValues)).ToHashSet(StringComparer.Ordinal);
        if (plan.OutputRead is { } read)
            await read.CheckAsync(publisher.Listing.Log, table, output, IsReplaced, ct);
        var removed = whole ? live : [.. live.Where(f => IsRepeated(f) || IsReplaced(f.PartitionValues))];
        var replaced = removed.Select(file => IncrementalRead.KeyOf(partitionBy.Select(file.PartitionValues.GetValueOrDefault)));
        if (plan.ReplaceablePartitions is { } replaceable && replaced.Except(replaceable).Any())
            throw new SpecException([PartialReplace(output)]);
        if (table is not null && added.Count == 0 && output.Mode == BatchOutputSpec.ReplacePartitions)
            await EmptyPeriods.EnsureLeavesNoRowsAsync(plan, table, ct);
        // A job that reads its output may write the same rows again. Any other leaves nothing of what incremental jobs have written.
        var readsOutput = plan.Tables.Any(read => read.Dataset == output.Dataset);
        var invalidated = output.Mode == BatchOutputSpec.Replace && !readsOutput
            ? ReadPosition.AfterReplace(table, isEmpty: added.All(file => DeltaStatistics.Rows(file.Stats) == 0)) : [];
        var change = new TableChange(Operation)
        {
            Added = readsOutput && removed.Count > 0 ? [.. added.Select(RewriteMarks.AsRestatement)] : added,
            Removed = removed,
            Sources = plan.Sources,
            EndsSources = whole && plan.Sources is not null,
            Columns = ParquetCarrier.WithStoredNames(plan.Written()),
            PartitionBy = partitionBy,
            IsWhole = whole,
            DeclaresTypes = whole ? false : null,
            Transactions = [.. positions.UnionBy(invalidated, txn => txn.AppId)],
        };
        var reads = await OutputReads.RecordAsync(plan, table, change, ct);
        return Describe(change with { Transactions = [.. change.Transactions, .. reads] });

        // An incremental run does not write the rows of an earlier one again.
        bool IsRepeated(DeltaAdd file) => plan.Positions.Count == 0 && BatchFiles.IsOf(run.JobId, file.Path);

        bool IsReplaced(IReadOnlyDictionary<string, string?> partition) =>
            output.Mode == BatchOutputSpec.Replace
                || (output.Mode == BatchOutputSpec.ReplacePartitions && values.Contains(Partition(partition)));

        string Partition(IReadOnlyDictionary<string, string?> partition) =>
            string.Join('\0', partitionBy.Select(p => SqlText.LiteralOrNull(partition.GetValueOrDefault(p))));
    }

    // Whether a table has a schema of its own although no other writer's rows are in it: it is declared, or was emptied.
    private static bool KeepsSchema(DeltaSnapshot? table, BatchOutputSpec output) =>
        DeclaredTypes.AreOf(table) || (table is { HasSchema: true, Files.Count: 0 } && output.Mode != BatchOutputSpec.Fail);

    private static SpecFault PartialReplace(BatchOutputSpec output) => new("/output/mode",
        $"The new rows would replace a partition of '{output.Dataset}' that has rows of earlier runs, so nothing was written. "
            + "Remove \"incremental\" and select the partitions with a condition, or use the mode 'append' or a MERGE.");

    private static SpecFault Occupied(BatchOutputSpec output) => new("/output/dataset",
        $"The dataset '{output.Dataset}' already has data. "
            + $"Choose another name, or set output.mode to '{BatchOutputSpec.Append}' or '{BatchOutputSpec.Replace}'.");

    private static SpecFault? PartitionFault(BatchOutputSpec output, IReadOnlyList<string> known, IReadOnlyList<ColumnSchema>? columns)
    {
        if (output.PartitionBy.Count > 0 && !output.PartitionBy.SequenceEqual(known, StringComparer.OrdinalIgnoreCase))
        {
            var partitioning = known.Count == 0 ? "not partitioned" : $"partitioned by {string.Join(", ", known)}";
            return new SpecFault("/output/partitionBy", $"The dataset '{output.Dataset}' is {partitioning}. "
                + $"Use the same partitioning, or set output.mode to '{BatchOutputSpec.Replace}'.");
        }

        return columns is not null
            && known.FirstOrDefault(p => !columns.Any(c => string.Equals(c.Name, p, StringComparison.OrdinalIgnoreCase))) is { } missing
            ? new SpecFault("/output/dataset", $"The dataset '{output.Dataset}' is partitioned by {string.Join(", ", known)}, "
                + $"but the result has no column '{missing}'. Add it to the query.")
            : null;
    }
}

/// <summary>The files that a job has written to a table's folder, and is about to commit.</summary>
internal sealed record OutputWrite(BatchPlan Plan, JobRun Run, IReadOnlyList<string> PartitionBy, IReadOnlyList<DeltaAdd> Added);
