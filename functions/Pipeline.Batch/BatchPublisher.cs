using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Writes a job's result as a dataset. All of it joins the dataset in one commit, when the job is done: until then nobody sees any of it.</summary>
public sealed class BatchPublisher(IObjectStore store, DatasetCatalog datasets, DatasetListing listing, TableCommitter tables, BatchInputs inputs, OutputFiles outputs, PartitionedOutput partitioned, FooterReader footers, TimeProvider time)
{
    /// <summary>Commits to datasets.</summary>
    internal TableCommitter Tables => tables;

    /// <summary>Applies the change sets of MERGE, UPDATE and DELETE.</summary>
    internal ChangePublisher Changes => field ??= new ChangePublisher(store, datasets, tables, new JobPlans(store), Checks);

    /// <summary>Runs the statements that need no query.</summary>
    internal CatalogCommands Commands => field ??= new CatalogCommands(datasets, tables);

    /// <summary>Writes the files of COPY TO.</summary>
    internal ConnectionExports Exports => field ??= new ConnectionExports(datasets);

    /// <summary>Runs OPTIMIZE.</summary>
    internal TableOptimizer Optimizer => field ??= new TableOptimizer(
        datasets, tables, new Compaction(datasets, tables, footers, new ParquetFetcher(store, footers), time), CompactionOptions);

    /// <summary>The sizes of the files that OPTIMIZE writes.</summary>
    internal CompactionOptions CompactionOptions { get; set; } = new();

    /// <summary>Runs the checks of outputs.</summary>
    internal OutputChecks Checks => field ??= new OutputChecks(datasets, inputs, time);

    /// <summary>Whether a job may write its output; checked before it starts, and again when it commits.</summary>
    /// <param name="output">What the spec says.</param>
    /// <param name="columns">The result's columns; null where they are not known.</param>
    /// <param name="jobId">The job; null before there is one.</param>
    /// <param name="faults">Takes what is wrong.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task CheckAsync(BatchOutputSpec output, IReadOnlyList<ColumnSchema>? columns, string? jobId, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        try
        {
            await datasets.Names.EnsureIsAvailableAsync(output.Dataset, cancellationToken);
        }
        catch (StorageException e) when (!e.MayHeal && !e.IsOutage)
        {
            faults.Add(new SpecFault("/output/dataset", e.Message));
            return;
        }

        if (output.Mode == BatchOutputSpec.Replace) return;
        var files = await listing.ReadAsync(output.Dataset, null, cancellationToken);
        var isOccupied = files.Any(file => !IsOf(jobId, file.Path));
        if (!isOccupied && !KeepsSchema(await listing.Log.FindAsync(output.Dataset, cancellationToken), output)) return;
        if (isOccupied && output.Mode == BatchOutputSpec.Fail)
        {
            faults.Add(Occupied(output));
            return;
        }

        try
        {
            var dataset = await datasets.FindAsync(output.Dataset, cancellationToken);
            if (PartitionFault(output, dataset.PartitionColumns, columns) is { } fault)
                faults.Add(fault);
            if (columns is not null && !dataset.HasDeclaredTypes)
                TableRules.Merge(output.Dataset, [.. dataset.Columns.Select(c => DeltaColumn.Of(c.Name, c.Type))], ParquetCarrier.WithStoredNames(columns));
        }
        catch (StorageException e) when (!e.MayHeal)
        {
            faults.Add(new SpecFault("/output/dataset", e.Message));
        }
    }

    /// <summary>Commits a result to the dataset, and closes it with the marker that tells others of new data. Done twice, it changes nothing.</summary>
    /// <exception cref="SpecException">The dataset has data of others, and the mode is to refuse then.</exception>
    public async Task PublishAsync(BatchPlan plan, JobRun run, BatchOutputSpec output, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        var mine = $"{run.JobId}~{run.Run}-";
        var before = await listing.Log.FindAsync(output.Dataset, cancellationToken);
        if (before is null || !Knows(before, mine))
        {
            var partitionBy = output.PartitionBy.Count > 0 || output.Mode == BatchOutputSpec.Replace ? output.PartitionBy
                : before?.Metadata.PartitionColumns ?? await PartitionColumnsAsync(output, cancellationToken);
            var added = plan.HasNothingNew ? [] : await WriteAsync(plan, run, output, partitionBy, files, cancellationToken);
            if (plan.KeepsCommit) added = await WithoutEmptyAsync(output, added, cancellationToken);
            try
            {
                var after = await tables.CommitAsync(
                    output.Dataset,
                    async table => await Checks.GuardAsync(
                        plan, await ChangeAsync(plan, run, output, partitionBy, added, table, cancellationToken), cancellationToken),
                    cancellationToken, replacesAll: output.Mode == BatchOutputSpec.Replace);
                if (added.Count == 0 && after?.Version == before?.Version && plan.Statement?.Refresh is null) return;
            }
            catch (Exception e) when (e is SpecException or StorageException { MayHeal: false })
            {
                await RemoveAsync(output, run.JobId, plan.KeepsCommit, cancellationToken);
                throw;
            }
        }

        if (plan.Statement?.Refresh is { ErasesHistory: true }
            && await listing.Log.FindAsync(output.Dataset, cancellationToken) is { } view)
            await listing.Upkeep.ForgetPastAsync(view, cancellationToken);
        await store.WriteAsync(DatasetFolders.Container, $"{output.Dataset}/{DatasetFolders.SuccessMarker}", Stream.Null, WriteCondition.None, cancellationToken);
    }

    /// <summary>Removes what a job that did not end has written to a dataset. Where it had replaced data by the time, the new data stays: without it
    /// there would be none.</summary>
    public Task RemoveAsync(BatchOutputSpec output, string jobId, CancellationToken cancellationToken) =>
        RemoveAsync(output, jobId, keepsCommit: false, cancellationToken);

    /// <summary>The same, but a commit may stand: to undo it would leave the positions of incremental tables behind.</summary>
    /// <remarks>If the job <paramref name="mayStillRun"/>, the log first bars it from committing what is deleted.</remarks>
    internal async Task RemoveAsync(
        BatchOutputSpec output, string jobId, bool keepsCommit, CancellationToken cancellationToken, bool mayStillRun = false)
    {
        var table = !keepsCommit && output.Mode is BatchOutputSpec.Append or BatchOutputSpec.Fail
            ? await tables.CommitAsync(output.Dataset, table => table?.Files.Values.Where(f => IsOf(jobId, f.Path)).ToList() is { Count: > 0 } mine
                ? new TableChange("DELETE") { Removed = mine } : null, cancellationToken)
            : await listing.Log.FindAsync(output.Dataset, cancellationToken);
        var (removed, uncommitted) = (new List<string>(), new List<ObjectInfo>());
        await foreach (var file in store.ListAsync(DatasetFolders.Container, $"{output.Dataset}/", cancellationToken))
        {
            if (!DatasetFolders.IsTableFile(file.Path) || !IsOf(jobId, file.Path)) continue;
            var key = (DeltaPath.FromObject(output.Dataset, file.Path), (string?)null);
            if (table?.Files.ContainsKey(key) == true || (keepsCommit && table?.Removed.ContainsKey(key) == true)) continue;
            if (mayStillRun && table?.Removed.ContainsKey(key) != true) uncommitted.Add(file);
            else removed.Add(file.Path);
        }

        foreach (var path in removed.Concat(await tables.DiscardAsync(output.Dataset, uncommitted, cancellationToken)))
        {
            await store.DeleteAsync(DatasetFolders.Container, path, cancellationToken);
            if (output.Mode == BatchOutputSpec.Change)
                await store.DeleteAsync(DatasetFolders.Container, FileOrigin.ListOf(output.Dataset, path), cancellationToken);
        }
    }

    // A frequent job that finds nothing new would fill its output with empty files.
    private async Task<IReadOnlyList<DeltaAdd>> WithoutEmptyAsync(BatchOutputSpec output, IReadOnlyList<DeltaAdd> added,
        CancellationToken ct)
    {
        var isEmpty = added.ToLookup(file => DeltaStatistics.Rows(file.Stats) == 0);
        foreach (var file in isEmpty[true])
            await store.DeleteAsync(DatasetFolders.Container, DeltaPath.ToObject(output.Dataset, file.Path), ct);
        return [.. isEmpty[false]];
    }

    private async Task<TableChange?> ChangeAsync(
        BatchPlan plan, JobRun run, BatchOutputSpec output, IReadOnlyList<string> partitionBy, IReadOnlyList<DeltaAdd> added,
        DeltaSnapshot? table,
        CancellationToken cancellationToken)
    {
        if (table is not null && Knows(table, $"{run.JobId}~{run.Run}-")) return null; // An earlier attempt has committed.
        if (!plan.HasNothingNew) await tables.Pseudonyms.CheckOutputAsync(output.Dataset, plan.Written(), cancellationToken);
        if (plan.Statement?.Refresh is { } refresh)
            return await refresh.ChangeAsync(listing.Log, plan, run, added, table, cancellationToken);
        // An INSERT would bring back a column that was dropped or renamed meanwhile, or the table itself.
        if (plan is { Statement: not null, HasNothingNew: false } && output.Mode == BatchOutputSpec.Append
            && plan.ResultColumns.Select(column => column.Name).Except(table?.Columns.Select(column => column.Name) ?? []).Any())
            throw new WriteConflictException(output.Dataset);
        // Another CREATE TABLE has come first.
        if (plan.Statement?.Definition is { } defined && table is not null && output.Mode == BatchOutputSpec.Fail
            && !defined.IsSameAs(TableDefinition.Of(table)))
            throw new WriteConflictException(output.Dataset);
        var live = table?.Files.Values.ToList() ?? [];
        var positions = IncrementalTables.Advance(plan, table, writesRows: added.Count > 0);
        if (plan.KeepsCommit && table is not null && added.Count + positions.Count == 0
            && (output.Mode != BatchOutputSpec.Replace || plan.Positions.Count > 0))
            return null;
        if (plan.HasNothingNew) return new TableChange("WRITE") { Transactions = positions };
        var others = live.Where(f => !IsRepeated(f)).ToList();
        if (output.Mode == BatchOutputSpec.Fail && others.Count > 0) throw new SpecException([Occupied(output)]);
        var keepsSchema = output.Mode != BatchOutputSpec.Replace && (others.Count > 0 || KeepsSchema(table, output));
        if (table is not null && keepsSchema && !table.Metadata.PartitionColumns.SequenceEqual(partitionBy))
            throw new SpecException([PartitionFault(output, table.Metadata.PartitionColumns, null) ?? Occupied(output)]);
        // What an earlier run of this job has written goes in any mode: a job that is started again does not double its rows.
        var whole = output.Mode == BatchOutputSpec.Replace || (!keepsSchema && !(plan.KeepsCommit && table is not null));
        var values = added.Select(file => Partition(file.PartitionValues)).ToHashSet(StringComparer.Ordinal);
        if (plan.OutputRead is { } read)
            await read.CheckAsync(listing.Log, table, output, IsReplaced, cancellationToken);
        var removed = whole ? live : [.. live.Where(f => IsRepeated(f) || IsReplaced(f.PartitionValues))];
        var replaced = removed.Select(file => IncrementalRead.KeyOf(partitionBy.Select(file.PartitionValues.GetValueOrDefault)));
        if (plan.ReplaceablePartitions is { } replaceable && replaced.Except(replaceable).Any())
            throw new SpecException([PartialReplace(output)]);
        // A job that reads its output may write the same rows again. Any other leaves nothing of what incremental jobs have written.
        var readsOutput = plan.Tables.Any(read => read.Dataset == output.Dataset);
        var invalidated = output.Mode == BatchOutputSpec.Replace && !readsOutput
            ? ReadPosition.AfterReplace(table, isEmpty: added.All(file => DeltaStatistics.Rows(file.Stats) == 0)) : [];
        return new TableChange(plan.Statement?.Operation ?? "WRITE")
        {
            Added = readsOutput && removed.Count > 0 ? [.. added.Select(AddedRows.AsRestatement)] : added,
            Removed = removed,
            Sources = plan.Sources,
            Columns = ParquetCarrier.WithStoredNames(plan.Written()),
            PartitionBy = partitionBy,
            ClusterBy = plan.Statement?.ClusterBy,
            Definition = plan.Statement?.Definition,
            IsWhole = whole,
            DeclaresTypes = whole ? plan.Statement?.DeclaresTypes ?? false : null,
            Transactions = [.. positions.UnionBy(invalidated, txn => txn.AppId)],
        };

        // An incremental run does not write the rows of an earlier one again.
        bool IsRepeated(DeltaAdd file) => plan.Positions.Count == 0 && IsOf(run.JobId, file.Path);

        bool IsReplaced(IReadOnlyDictionary<string, string?> partition) =>
            output.Mode == BatchOutputSpec.Replace
                || (output.Mode == BatchOutputSpec.ReplacePartitions && values.Contains(Partition(partition)));

        string Partition(IReadOnlyDictionary<string, string?> partition) =>
            string.Join('\0', partitionBy.Select(p => SqlText.LiteralOrNull(partition.GetValueOrDefault(p))));
    }

    // Whether a table has a schema of its own although no other writer's rows are in it: it is declared, or was emptied.
    private static bool KeepsSchema(DeltaSnapshot? table, BatchOutputSpec output) =>
        DeclaredTypes.AreOf(table) || (table is { HasSchema: true, Files.Count: 0 } && output.Mode != BatchOutputSpec.Fail);

    private async Task<IReadOnlyList<string>> PartitionColumnsAsync(BatchOutputSpec output, CancellationToken cancellationToken) =>
        output.Mode == BatchOutputSpec.Fail || (await listing.ReadFolderAsync(output.Dataset, null, cancellationToken)).Count == 0
            ? [] : (await datasets.FindAsync(output.Dataset, cancellationToken)).PartitionColumns;

    private async Task<IReadOnlyList<DeltaAdd>> WriteAsync(
        BatchPlan plan, JobRun run, BatchOutputSpec output, IReadOnlyList<string> partitionBy, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        if (output.IsResult)
            return await outputs.AddAsync(output, [.. files.Select(f => (f, (Func<Stream>?)null, new Dictionary<string, string?>()))], cancellationToken);
        if (plan.Graph is [.., WriteStage])
            return await partitioned.AddedAsync(plan, run, cancellationToken);
        var stored = DeltaTypes.StoredColumns(plan.Written());
        if (partitionBy.Count == 0 && await AreOfAsync(files, stored, cancellationToken))
            return await outputs.AddAsync(output, [.. files.Select((f, i) => (BatchFiles.Published(output, run, i),
                (Func<Stream>?)(() => store.OpenReadAsync(JobFiles.Results, f, cancellationToken).GetAwaiter().GetResult()), new Dictionary<string, string?>()))], cancellationToken);

        using var folder = TaskFolder.Create();
        var target = folder.File(partitionBy.Count == 0 ? "rows.parquet" : "partitions");
        IReadOnlyList<WrittenFile> written;
        using (var session = TaskSessions.Open(plan.Options, folder, time, plan.Threads))
        {
            await inputs.AddResultAsync(new TaskInput(session, folder), "result", plan.Written(), files, cancellationToken);
            session.Confine(partitionBy.Count == 0 ? target : target + Path.DirectorySeparatorChar);
            written = partitionBy.Count == 0
                ? await session.WriteAsync("SELECT * FROM result", stored, target, output.Compression, [], cancellationToken)
                : await OutputFiles.WritePartitionsAsync(session, "SELECT * FROM result", stored, target, output.Compression, partitionBy, cancellationToken);
        }

        return await outputs.AddAsync(output, [.. written.OrderBy(f => f.Path, StringComparer.Ordinal).Select((f, i) =>
        {
            var values = DeltaPartition.ValuesOf(f.Partition, partitionBy);
            return (BatchFiles.Published(output, run, i, DeltaPartition.FolderOf(values)),
                (Func<Stream>?)(() => File.OpenRead(f.Path)), values);
        })], cancellationToken);
    }

    // Files of another type than the table's are read here, but not by every other program.
    private async Task<bool> AreOfAsync(IReadOnlyList<string> files, IReadOnlyList<ColumnSchema> stored, CancellationToken cancellationToken)
    {
        foreach (var path in files)
        {
            if (await store.FindAsync(JobFiles.Results, path, cancellationToken) is not { } file
                || !(await footers.ReadAsync(file, cancellationToken)).Columns.Select(c => DuckDbType.Parse(c.Type).Name).SequenceEqual(stored.Select(c => DuckDbType.Parse(c.Type).Name)))
                return false;
        }

        return true;
    }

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
            return new SpecFault("/output/partitionBy", $"The dataset '{output.Dataset}' is {(known.Count == 0 ? "not partitioned" : $"partitioned by {string.Join(", ", known)}")}. "
                + $"Use the same partitioning, or set output.mode to '{BatchOutputSpec.Replace}'.");
        }

        return columns is not null && known.FirstOrDefault(p => !columns.Any(c => string.Equals(c.Name, p, StringComparison.OrdinalIgnoreCase))) is { } missing
            ? new SpecFault("/output/dataset", $"The dataset '{output.Dataset}' is partitioned by {string.Join(", ", known)}, but the result has no column '{missing}'. Add it to the query.")
            : null;
    }

    // Also files of the names that jobs gave before datasets had logs.
    private static bool IsOf(string? jobId, string path) => jobId is not null
        && path[(path.LastIndexOf('/') + 1)..] is var name && (name.StartsWith($"{jobId}~", StringComparison.Ordinal) || name.StartsWith($"{jobId}.", StringComparison.Ordinal));

    private static bool Knows(DeltaSnapshot table, string mine) => table.Files.Keys.Concat(table.Removed.Keys).Any(k => k.Path[(k.Path.LastIndexOf('/') + 1)..].StartsWith(mine, StringComparison.Ordinal));
}
