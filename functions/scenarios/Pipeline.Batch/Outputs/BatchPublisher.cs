using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Writes a job's result as a dataset. All of it joins the dataset in one commit, when the job is done: until then nobody sees any of it.</summary>
public sealed class BatchPublisher(IObjectStore store, DatasetCatalog datasets, DatasetListing listing, TableCommitter tables, BatchInputs inputs, OutputFiles outputs, PartitionedOutput partitioned, FooterReader footers, TimeProvider time)
{
    internal IObjectStore Store => store;

    internal DatasetCatalog Datasets => datasets;

    internal DatasetListing Listing => listing;

    internal BatchInputs Inputs => inputs;

    /// <summary>Commits to datasets.</summary>
    internal TableCommitter Tables => tables;

    /// <summary>Applies the change sets of MERGE, UPDATE and DELETE.</summary>
    internal ChangePublisher Changes => field ??= new ChangePublisher(store, datasets, tables, new JobPlans(store), Checks);

    /// <summary>Runs the statements that define streams; null in an app without them.</summary>
    internal Lazy<IStreamStatements>? Streams { get; set; }

    /// <summary>Runs the statements that need no query.</summary>
    internal CatalogCommands Commands => field ??= new CatalogCommands(datasets, tables, Streams, Timings);

    /// <summary>Writes the schedules of tables. It is resolved late, because it needs the job kinds, which need this.</summary>
    internal Lazy<TableScheduleWriter> Schedules { get; set; } = new(() => throw new StorageException("This app has no schedules."));

    /// <summary>Applies SCHEDULE and FRESHNESS.</summary>
    internal TimingCommands Timings => field ??= new TimingCommands(datasets, Schedules);

    /// <summary>Runs OPTIMIZE.</summary>
    internal TableOptimizer Optimizer => field ??= new TableOptimizer(
        datasets, tables, new Compaction(datasets, tables, footers, new ParquetFetcher(store, footers), time), CompactionOptions);

    /// <summary>The sizes of the files that OPTIMIZE writes.</summary>
    internal CompactionOptions CompactionOptions { get; set; } = new();

    /// <summary>Runs the checks of outputs.</summary>
    internal OutputChecks Checks => field ??= new OutputChecks(datasets, tables, inputs, time);

    /// <summary>The publisher of a transaction's statement.</summary>
    internal BatchPublisher In(OpenTransaction? transaction)
    {
        if (transaction == datasets.Transaction) return this;
        var committer = tables.In(transaction);
        return new(store, committer.Datasets, committer.Datasets.Listing, committer, inputs, outputs, partitioned, footers, time)
        {
            Streams = Streams,
            Schedules = Schedules,
            CompactionOptions = CompactionOptions,
        };
    }

    /// <summary>Whether a job may write its output; checked before it starts, and again when it commits.</summary>
    /// <param name="output">What the spec says.</param>
    /// <param name="columns">The result's columns; null where they are not known.</param>
    /// <param name="jobId">The job; null before there is one.</param>
    /// <param name="faults">Takes what is wrong.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task CheckAsync(
        BatchOutputSpec output, IReadOnlyList<ColumnSchema>? columns, string? jobId, List<SpecFault> faults,
        CancellationToken cancellationToken) =>
        new OutputTarget(output, keepsCommit: false).CheckDatasetAsync(this, columns, jobId, faults, cancellationToken);

    /// <summary>Commits a result to the dataset, and closes it with the marker that tells others of new data. Done twice, it changes nothing.</summary>
    /// <exception cref="SpecException">The dataset has data of others, and the mode is to refuse then.</exception>
    public Task PublishAsync(
        BatchPlan plan, JobRun run, BatchOutputSpec output, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        var target = plan.Statement is { } statement
            ? OutputTarget.Of(output, statement) : new OutputTarget(output, keepsCommit: plan.Positions.Count > 0);
        return PublishAsync(plan, run, target, files, cancellationToken);
    }

    /// <summary>Writes a result's files to a table, and commits the change that the target makes of them.</summary>
    internal async Task PublishAsync(
        BatchPlan plan, JobRun run, OutputTarget target, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        var output = target.Output;
        var before = await listing.Log.FindAsync(output.Dataset, cancellationToken);
        if (!HasCommitted(before, run))
        {
            var partitionBy = output.PartitionBy.Count > 0 || output.Mode == BatchOutputSpec.Replace ? output.PartitionBy
                : before?.Metadata.PartitionColumns ?? await PartitionColumnsAsync(output, cancellationToken);
            var added = plan.HasNothingNew ? [] : await WriteAsync(plan, run, output, partitionBy, files, cancellationToken);
            if (target.KeepsCommit) added = await WithoutEmptyAsync(output, added, cancellationToken);
            var after = await CommitAsync(new OutputWrite(plan, run, partitionBy, added), target, null, cancellationToken);
            if (!target.Notifies(added, before, after)) return;
        }

        CommitTracker.MarkCommitted();
        await target.AfterCommitAsync(this, cancellationToken);
        await tables.NotifyAsync(output.Dataset, cancellationToken);
    }

    /// <summary>Commits files that are in a table's folder, unless the run has done that. Returns the latest version.</summary>
    /// <param name="write">The files.</param>
    /// <param name="target">The table.</param>
    /// <param name="resolved">Has the table as it was a moment ago; null to resolve it now.</param>
    /// <param name="ct">Cancels the commit.</param>
    internal async Task<DeltaSnapshot?> CommitAsync(OutputWrite write, OutputTarget target, RelationCatalog? resolved, CancellationToken ct)
    {
        try
        {
            var replacesAll = target.Output.Mode == BatchOutputSpec.Replace;
            return await tables.CommitAsync(target.Output.Dataset, ChangeAsync, ct, replacesAll, resolved);
        }
        catch (Exception e) when (e is SpecException or StorageException { IsTransient: false })
        {
            await target.AbandonAsync(this, write.Run.JobId, mayStillRun: false, ct);
            throw;
        }

        async Task<TableChange?> ChangeAsync(DeltaSnapshot? table)
        {
            var relations = resolved ?? datasets.Relations;
            var change = HasCommitted(table, write.Run) ? null : await target.ChangeAsync(this, relations, write, table, ct);
            if (change is not null && write.Plan.TargetLog?.KeyOf(write.Run) is { } key) change = change with { Id = key.Id, Key = key };
            return await Checks.GuardAsync(write.Plan, change, ct);
        }
    }

    /// <summary>Writes the rows of a small write's local file to its table's folder.</summary>
    internal async Task<List<DeltaAdd>> WriteAsync(SmallWrite write, string rows, CancellationToken ct)
    {
        var (plan, output) = (write.Plan, write.Plan.Output!);
        if ((await FooterReader.ReadAsync(rows, rows, ct)).Rows == 0) return [];
        if (output.PartitionBy.Count == 0) return [await write.Files.AddAsync(output.Dataset, write.NameOf(0), rows, [], ct)];

        using var folder = TaskFolder.Create();
        var target = folder.File("partitions");
        IReadOnlyList<WrittenFile> written;
        using (var session = TaskSessions.Open(plan.Options, folder, time, plan.Threads))
        {
            session.AddTable(new TableSchema("result", ParquetCarrier.WithStoredNames(plan.Written())), [new ParquetFile(rows)]);
            session.Confine(target + Path.DirectorySeparatorChar);
            var columns = DeltaTypes.StoredColumns(plan.Written());
            written = await OutputFiles.WritePartitionsAsync(
                session, "SELECT * FROM result", columns, target, output.Compression, output.PartitionBy, ct);
        }

        var added = new List<DeltaAdd>();
        foreach (var file in written.Where(file => file.Rows > 0).OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            var values = DeltaPartition.ValuesOf(file.Partition, output.PartitionBy);
            added.Add(await write.Files.AddAsync(output.Dataset, write.NameOf(added.Count), file.Path, values, ct));
        }

        return added;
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
            ? await tables.CommitAsync(output.Dataset, table =>
                table?.Files.Values.Where(f => BatchFiles.IsOf(jobId, f.Path)).ToList() is { Count: > 0 } mine
                ? new TableChange("DELETE") { Removed = mine } : null, cancellationToken)
            : await listing.Log.FindAsync(output.Dataset, cancellationToken);
        var (removed, uncommitted) = (new List<string>(), new List<ObjectInfo>());
        foreach (var file in await CopyPins.Of(store).ListOwnAsync(output.Dataset, null, cancellationToken))
        {
            if (!DatasetFolders.IsTableFile(file.Path) || !BatchFiles.IsOf(jobId, file.Path)) continue;
            var key = (DeltaPath.FromObject(output.Dataset, file.Path), (string?)null);
            if (table?.Files.ContainsKey(key) == true || (keepsCommit && table?.Removed.ContainsKey(key) == true)) continue;
            if (mayStillRun && table?.Removed.ContainsKey(key) != true) uncommitted.Add(file);
            else removed.Add(file.Path);
        }

        foreach (var path in removed.Concat(await tables.DiscardAsync(output.Dataset, uncommitted, cancellationToken)))
        {
            await store.DeleteAsync(DatasetFolders.Container, path, cancellationToken);
            if (output.Mode == BatchOutputSpec.Change)
                await store.DeleteAsync(DatasetFolders.Container, DatasetFolders.OriginsOf(output.Dataset, path), cancellationToken);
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
            return (BatchFiles.Published(output, run, i, PartitionFolders.Of(store, output.Dataset, values)),
                (Func<Stream>?)(() => PortableFile.OpenRead(f.Path)), values);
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

    private static bool HasCommitted(DeltaSnapshot? table, JobRun run)
    {
        var mine = $"{run.JobId}~{run.Run}-";
        return table is not null && table.Files.Keys.Concat(table.Removed.Keys)
            .Any(file => file.Path[(file.Path.LastIndexOf('/') + 1)..].StartsWith(mine, StringComparison.Ordinal));
    }
}
