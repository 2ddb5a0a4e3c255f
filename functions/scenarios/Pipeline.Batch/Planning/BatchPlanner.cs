using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Plans batch jobs: reads what the datasets hold from their footers, has the query split, prunes what its filters rule out,
/// and packs the rest into tasks.</summary>
public sealed class BatchPlanner(DatasetCatalog datasets, QueryPlanner queries, BatchScoring scoring, BatchPublisher publisher)
{
    /// <summary>Runs the queries that a plan depends on, such as that for the values of a PIVOT.</summary>
    internal PlanningQueries? Reader { get; init; }

    /// <summary>Gives the rows of information_schema. It is resolved late, because it plans the queries of views.</summary>
    internal Lazy<CatalogReader>? Catalog { get; init; }

    /// <summary>Counts the slots of a cluster, by which large inputs are split.</summary>
    internal ClusterSlots? Slots { get; init; }

    internal FunctionRunner Functions { get; init; } = FunctionRunner.None;

    internal Topology Topology { get; init; } = Topology.Distributed;

    /// <summary>The disk of an instance; null if it is not known.</summary>
    internal TaskDisk? Disk { get; init; }

    /// <summary>The memory of this instance; null if it is not known.</summary>
    internal InstanceMemory? Memory { get; init; }

    /// <inheritdoc cref="RelayLayout.MaxDirectPartitions"/>
    internal int MaxDirectPartitions { get; set; } = RelayLayout.MaxDirectPartitions;

    /// <summary>The app's datasets.</summary>
    internal DatasetCatalog Datasets => datasets;

    internal BatchPublisher Publisher => publisher;

    /// <summary>Checks a document that somebody sent, by planning its job.</summary>
    /// <exception cref="SpecException">The document, the datasets that it names or its query are faulty; all faults at once.</exception>
    public async Task<BatchPlan> CheckAsync(JobSpec spec, CancellationToken cancellationToken) =>
        await PlanAsync(await LowerAsync(spec, cancellationToken), null, cancellationToken);

    /// <summary>The first half of that, which tells what the job's rows depend on.</summary>
    internal Task<LoweredJob> LowerAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var read = spec.Find<BatchSpec>() ?? BatchSpec.Read(spec, faults);
        return LowerAsync(read, spec.CatalogOf(datasets), null, faults, cancellationToken);
    }

    /// <summary>Plans a job that is to run.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="jobId">The job.</param>
    /// <param name="cancellationToken">Stops planning.</param>
    /// <exception cref="SpecException">The spec no longer fits the datasets.</exception>
    public Task<BatchPlan> PlanAsync(BatchSpec spec, string jobId, CancellationToken cancellationToken) =>
        PlanAsync(spec, datasets.ForStatement(), jobId, cancellationToken);

    /// <summary>The same with the job's own catalog.</summary>
    internal async Task<BatchPlan> PlanAsync(BatchSpec spec, DatasetCatalog catalog, string jobId, CancellationToken cancellationToken) =>
        await PlanAsync(await LowerAsync(spec, catalog, jobId, [], cancellationToken), jobId, cancellationToken);

    private async Task<LoweredJob> LowerAsync(
        BatchSpec spec, DatasetCatalog catalog, string? jobId, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        if (jobId is null && spec.Handler.WhyOperator(spec) is { } reason) await Operators.EnsureAsync(reason, cancellationToken);
        if (spec.IsErased)
            throw new SpecException("/query", "An erasure has removed the values from this SQL, so it cannot run. Submit a new job.");
        var lowering = new QueryLowering(catalog, publisher.Tables.In(catalog.Transaction), queries, Reader, jobId is not null)
        {
            Catalog = Catalog is null ? null : new(() => Catalog.Value.In(catalog.Transaction)),
            Streams = publisher.Streams,
            Schedules = publisher.Schedules,
        };
        var openedAt = catalog.Time.GetUtcNow();
        // A query that names tables can be checked against them only if all of them are there.
        var open = await OpenAsync(lowering, spec, faults, cancellationToken);
        if (spec.Query.Length > 0 && faults.Exists(f => f.Pointer.StartsWith("/tables", StringComparison.Ordinal)))
        {
            await ParseAsync(spec, faults, cancellationToken);
            spec = spec with { Query = "" };
        }

        var lowered = spec.Query.Length == 0 ? new LoweredQuery(spec, open, null, e => e.Message)
            : await lowering.LowerAsync(spec, open, faults, cancellationToken);
        return new LoweredJob(lowered, open, faults) { Relations = catalog.Relations, OpenedAt = openedAt };
    }

    /// <summary>The second half. Without a job's id, it only checks.</summary>
    internal async Task<BatchPlan> PlanAsync(LoweredJob job, string? jobId, CancellationToken cancellationToken)
    {
        var (lowered, open, faults) = job;
        var spec = lowered.Spec;
        var tables = lowered.Tables;
        if (spec.Options.TaskSize is null && BatchScoring.TaskSizeFor(spec, tables) is { } taskSize)
            lowered = lowered with { Spec = spec = spec with { Options = spec.Options with { TaskSize = taskSize } } };
        if (Slots is not null && spec.Options.TaskSize is null && Largest(spec, tables) is not null)
            lowered = lowered with { Spec = spec = spec with { Slots = await Slots.CountAsync(cancellationToken) } };
        if (!tables.Any(table => table.IsLocal))
        {
            var options = spec.Options with { DiskBytes = Disk?.Bytes, InstanceBytes = Memory?.MaxLease };
            lowered = lowered with { Spec = spec = spec with { Options = options } };
        }

        if (spec.Apply is { Distribution: { Tasks: 0 } groups })
        {
            groups = groups with { Tasks = await CountSlotsAsync(spec.Options, cancellationToken) };
            lowered = lowered with { Spec = spec = spec with { Apply = spec.Apply with { Distribution = groups } } };
        }

        var planner = QueryShortcuts.Of(job) is { } shortcuts ? queries.With(shortcuts) : queries;
        if (job.SkipsPruning) planner = queries.WithoutPruning;
        if (spec.Apply is not null) planner = queries.With(spec.Apply.Distribution with { Fields = Functions.FieldsOf(spec.Apply) });
        var oneTask = OneTaskCost.Of(job, Shares(spec, tables));
        var meter = new TableMeter(tables, Shares(spec, tables)) { MayUseThreads = spec.Apply is null, OneTask = oneTask };
        var query = spec.Query.Length == 0 ? null : await QueryAsync(planner, lowered, meter, faults, cancellationToken);
        var score = query is not null && spec.Score is { } model ? await scoring.PlanAsync(model, query.Result, faults, cancellationToken) : null;
        // Without the model, nobody can tell a wrong column from one of the model's.
        var lacksModel = spec.Score is not null && score is null;
        IReadOnlyList<ColumnSchema>? columns = query is null || lacksModel ? null : score?.ApplyTo(query.Result) ?? query.Result;
        var apply = query is null ? null : PlanApply(spec.Apply, query.Result, faults);
        if (spec.Apply is not null) columns = apply?.Columns;
        var check = new TargetCheck(columns, jobId, spec.Checks, open, faults);
        await JobTarget.Of(lowered).CheckAsync(publisher.In(job.Relations.Transaction), check, cancellationToken);
        if (faults.Count > 0)
            throw new SpecException([.. faults.Select(spec.Place).Select(InStatement)]);
        var reads = tables.Select(table => table.Incremental).OfType<IncrementalRead>().ToList();
        var hasNothingNew = reads.Count > 0 && reads.TrueForAll(read => read.IsEmpty);
        long? completeAt = null;
        if (query!.Limit is not null)
            (query, completeAt) = await QueryShortcuts.ReadFirstAsync(query, tables, job.FirstRowGroups!.Value, cancellationToken);
        var plan = hasNothingNew ? EmptyPlan(spec, query, score)
            : await PlanAsync(spec, tables, query, score, cancellationToken, MaxDirectPartitions);
        if (!job.IsOnlyDescribed && query.Limit is null && !tables.Any(table => table.IsLocal)) Disk?.EnsureFits(plan, query);
        if (oneTask is not null) plan = await PreferOneTaskAsync(plan, oneTask, spec, tables, query, cancellationToken);
        if (!tables.Any(table => table.IsLocal)) plan = RemoteBundles.AddTo(plan, Shares(spec, tables).ParallelTasks, Disk);
        PseudonymGenerations.Check(plan, tables, query.Reads);
        return StatementStages.AddTo(plan, lowered) with
        {
            Apply = apply,
            CompleteAt = completeAt,
            IsDeterministic = query.IsDeterministic,
            Checks = spec.Checks,
            Export = spec.Export,
            TargetLog = await TargetLog.FindAsync(job.Relations, lowered, cancellationToken),
            Sources = await OutputSources.FindAsync(job, plan),
            Reads = await OutputReads.FindAsync(job, query, plan, cancellationToken),
            Notes = lowered.Statement?.Refresh is { } refresh
                ? [$"Refresh: {refresh.Mode}, because {refresh.Reason}.", .. plan.Notes] : plan.Notes,
            Positions =
            [
                .. reads.SelectMany(read => read.Claims.Prepend(read.Position)),
                .. tables.SelectMany(table => table.Load?.Positions ?? []),
            ],
            Records = tables.FirstOrDefault(table => table.Load is not null)?.Load!.Records,
            ReplaceablePartitions = IncrementalTables.ReplaceablePartitions(plan.Output, tables),
        };

        SpecFault InStatement(SpecFault fault) =>
            spec.Statement is not null && fault.Pointer.StartsWith("/output/", StringComparison.Ordinal)
                ? fault with { Pointer = "/query" } : fault;
    }

    private static async Task<BatchPlan> PreferOneTaskAsync(
        BatchPlan plan, OneTaskCost cost, BatchSpec spec, IReadOnlyList<OpenTable> tables, QueryPlan query, CancellationToken ct)
    {
        if (cost.FindTimeLimit(await BytesAsync(tables, query.Reads, ct), plan.Graph) is not { } limit) return plan;
        var isSplittable = plan.Stages.Count > 0 || (query.Reason == QueryPlanner.TooSmall && Largest(spec, tables) is not null);
        if (!isSplittable) return plan with { AttemptLimit = limit };
        var reason = $"that is expected to be faster than stages. If it takes longer than {Duration.Format(limit)}, it is split.";
        var whole = await PlanAsync(spec, tables, query with { Split = null, Reason = reason }, score: null, ct, isAttempt: true);
        return whole with { AttemptLimit = limit };
    }

    private PlannedApply? PlanApply(ApplySpec? spec, IReadOnlyList<ColumnSchema> rows, List<SpecFault> faults) => spec switch
    {
        FunctionSpec function => Functions.Plan(function, rows, faults),
        DistributeSpec files => PlannedFiles.Of(files, rows),
        _ => null,
    };

    // Bytes say nothing about the cost of a user's function, so even a small input is worth a task in every slot.
    private async Task<int> CountSlotsAsync(BatchOptions options, CancellationToken ct)
    {
        var max = Math.Min(options.ParallelTasks, MaxDirectPartitions);
        if (Topology.IsSingleProcess) return Math.Min(max, Environment.ProcessorCount);
        return Slots is not null && await Slots.CountAsync(ct) is { } slots ? Math.Clamp(slots, 1, max) : max;
    }

    // The query does not run: over no rows, an aggregate still has a result, and a MERGE finds no target row in its source.
    private static BatchPlan EmptyPlan(BatchSpec spec, QueryPlan query, BatchScore? score) => new(
        [], [], SqlText.EmptySelect(ParquetCarrier.WithStoredNames(query.Result)), [], false, query.Result,
        spec.Output! with { Mode = BatchOutputSpec.Append, PartitionBy = [], IsResult = false }, spec.Options,
        ["No incremental table has new rows, so the output stays as it is."], score)
    {
        HasNothingNew = true,
    };

    /// <summary>The stages and files of a query that has been planned.</summary>
    internal static async Task<BatchPlan> PlanAsync(
        BatchSpec spec, IReadOnlyList<OpenTable> tables, QueryPlan query, BatchScore? score, CancellationToken cancellationToken,
        int maxDirectPartitions = RelayLayout.MaxDirectPartitions, bool isAttempt = false)
    {
        var notes = new List<string>();
        var split = query.Split;
        var stages = split is null ? []
            : await new StagePlanner(tables, Shares(spec, tables), split, query.Reads, maxDirectPartitions)
            {
                Distribution = spec.Apply?.Distribution,
            }.PlanAsync(cancellationToken);
        if (split is null)
        {
            notes.Add($"The query runs as one task: {query.Reason}");
        }
        else if (spec is { Options.ShufflePartitions: null, Apply: null } && stages.All(s => s.TaskCount <= 1)
            && await BytesAsync(tables, query.Reads, cancellationToken) < TaskPacking.SmallestShare)
        {
            notes.Add($"The query can be split, but reads less than {ByteSize.Format(TaskPacking.SmallestShare)}: one task is faster.");
            (split, stages) = (null, []);
        }

        var read = new List<BatchTable>();
        foreach (var table in tables)
        {
            var shared = split is null ? null : Shared(split, table.Schema.Name);
            if (query.Reads.FirstOrDefault(r => Same(r.Table, table.Schema.Name)) is { } reads)
                read.Add(await ReadAsync(table, shared is null ? reads : reads with { Columns = shared }, shared is not null, cancellationToken));
            else if (!tables.Any(variant => Same(variant.VariantOf ?? "", table.Schema.Name))
                && !Same(spec.Statement?.Target ?? "", table.Schema.Name)
                && spec.Checks?.Parents.Values.Contains(table.Dataset.Name) != true)
                notes.Add($"The query does not read table '{table.Schema.Name}'.");
            if (table.Incremental?.Position is { } at)
                notes.Add(at.From < 0 ? $"Table '{table.Schema.Name}' is incremental. This first run reads all its rows."
                    : $"Table '{table.Schema.Name}' has the rows added after version {at.From}, up to version {at.To}.");
        }

        if (spec.Output?.Mode == BatchOutputSpec.ReplacePartitions && tables.Any(table => table.Incremental is not null))
            notes.Add("Warning: a run is rejected if its new rows would replace rows that the source still has, as late rows would. "
                + "For such data, use a materialized view.");
        var bottlenecks = split is not null ? query.Bottlenecks
            : isAttempt || (tables.Any(t => t.IsLocal) && query.Reason == QueryPlanner.TooSmall) ? []
            : [new Bottleneck(read.Sum(table => table.Files.Sum(file => file.Bytes)), "the query is not split")];
        notes.AddRange(bottlenecks.Where(b => b.Bytes > spec.Options.MemoryPerTask / 2).DistinctBy(b => b.Reason).Select(b =>
            $"Warning: one task gets about {ByteSize.Format(b.Bytes)} of Parquet, because {b.Reason}. It has "
            + $"{ByteSize.Format(spec.Options.MemoryPerTask)} of memory (memoryPerTask) and may fail on an instance with little disk. "
            + "Filter or aggregate earlier, or add a key to the join or window."));
        if (FlexPlan.NoteOnTimeout(spec.Options.TaskTimeout, "Lower taskSize") is { } tooLong)
            notes.Add(tooLong);
        var statesAreResult = split is { PartialsAreResult: true } || stages is [.., SortStage];
        if (statesAreResult && spec.Output is { PartitionBy.Count: > 0 })
        {
            var partitions = TaskPacking.Partitions(stages.Sum(s => s.Tasks.Sum(t => t.Bytes)), Shares(spec, tables));
            stages.Add(spec.Options.ShufflePartitions is null && partitions > maxDirectPartitions
                ? new WriteStage(partitions) { Kind = StageKind.SharedWrite }
                : new WriteStage(Math.Min(partitions, TaskPacking.MostPartitions)));
        }

        return new BatchPlan(
            read,
            stages,
            split?.FinalSql ?? query.Sql,
            split?.FinalInputs ?? [.. query.Reads.Select(r => r.Table)],
            statesAreResult,
            query.Result,
            spec.Output,
            spec.Options,
            notes,
            score)
        {
            Threads = stages.Count == 0 && tables.Any(t => t.IsLocal) ? Shares(spec, tables).ParallelTasks : 1,
            Sink = spec.Sink,
            OutputRead = OutputRead.Of(spec, tables, query.Reads),
        };
    }

    private static async Task<long> BytesAsync(IReadOnlyList<OpenTable> tables, IReadOnlyList<TableRead> reads, CancellationToken ct)
    {
        var bytes = 0L;
        foreach (var read in reads)
            bytes += (await tables.First(table => Same(table.Schema.Name, read.Table)).PruneAsync(read, ct)).Sum(file => file.Bytes);
        return bytes;
    }

    // Tasks beyond a machine's cores or a cluster's slots take time without saving any.
    private static BatchOptions Shares(BatchSpec spec, IReadOnlyList<OpenTable> tables) =>
        (tables.Any(t => t.IsLocal) ? Environment.ProcessorCount : spec.Slots) is { } slots
            ? spec.Options with { ParallelTasks = Math.Min(spec.Options.ParallelTasks, slots) } : spec.Options;

    // Who submits a job hears at once why a table cannot be opened; a job that runs tries again where that may help.
    private async Task<List<OpenTable>> OpenAsync(
        QueryLowering lowering, BatchSpec spec, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        string[] target = spec is { Statement: not null, Output.Dataset: var written } ? [written] : [];
        await lowering.Datasets.Relations.ResolveAsync([.. spec.Tables.Select(table => table.Value.Name)], target, cancellationToken);
        try
        {
            var read = spec.Tables.Where(table => !table.Value.IsPast && spec.Handler.ReadsRowsOf(table.Key));
            await new StatementSnapshot(lowering.Datasets).EnsureAsync(read.Select(table => table.Value.Name), cancellationToken);
        }
        catch (StorageException e) when (lowering.IsForJob ? !e.IsTransient : !e.IsOutage)
        {
            faults.Add(SpecFault.From("/query", e));
        }

        var tables = new List<OpenTable>();
        foreach (var (name, dataset) in spec.Tables)
        {
            try
            {
                tables.Add(await (spec.Handler.OpenAsync(lowering, spec, name, dataset, cancellationToken)
                    ?? OpenAsync(lowering.Datasets, spec, name, dataset, cancellationToken)));
            }
            catch (DatasetNotFoundException) when (spec.Handler.MayLack(name))
            {
                // The statement creates it, or says itself that it is missing.
            }
            catch (StorageException e) when (lowering.IsForJob ? !e.IsTransient : !e.IsOutage)
            {
                faults.Add(SpecFault.From(BatchSpec.TablePointer(name), e));
            }
        }
        return tables;
    }

    private async Task<OpenTable> OpenAsync(
        DatasetCatalog catalog, BatchSpec spec, string name, DatasetVersion dataset, CancellationToken ct)
    {
        if (dataset.Checkpoint is not null) return await IncrementalTables.OpenAsync(catalog, spec, name, dataset, ct);
        if (Catalog is null || !InformationSchema.Contains(dataset.Name)) return await OpenTable.OpenAsync(catalog, dataset, name, ct);
        var definition = await InformationSchema.DefineAsync(dataset.Name, Catalog.Value.In(catalog.Transaction), ct);
        return OpenTable.OfView(catalog, dataset.Name, name, definition);
    }

    // Splitting pays when there is something to share; otherwise its steps only cost time. Null: not worth it.
    private static string? Largest(BatchSpec spec, IReadOnlyList<OpenTable> tables)
    {
        var (largest, bytes) = tables.Select(t => (t.Schema.Name, t.Bytes)).DefaultIfEmpty().MaxBy(t => t.Bytes);
        return spec.Options.ShufflePartitions is not null || bytes > (spec.Options.TaskSize ?? (tables.Any(t => t.IsLocal) ? TaskPacking.LargestOnOneMachine : TaskPacking.SmallestShare)) ? largest : null;
    }

    private static async Task ParseAsync(BatchSpec spec, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        if (spec.Handler.OutlineOf(spec) is not { } sql) return;
        try
        {
            await QueryPlanner.FillAsync(sql, spec.Parameters, cancellationToken);
        }
        catch (SqlException e)
        {
            faults.Add(SpecFault.From("/query", e, spec.Statement is null ? e.Message : QueryLowering.Explain(e, spec.Query, sql)));
        }
    }

    private async Task<QueryPlan?> QueryAsync(
        QueryPlanner planner, LoweredQuery lowered, TableMeter meter, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        var (spec, tables) = (lowered.Spec, lowered.Tables);
        try
        {
            return await (spec.Statement is null ? planner : planner.ForGenerated).PlanAsync(
                spec.Query, [.. tables.Select(t => t.Schema)], Largest(spec, tables), cancellationToken,
                async reads => await meter.MeasureAsync(reads, cancellationToken) with
                {
                    MaxDirectPartitions = MaxDirectPartitions,
                    OutputPartitions = spec.Output?.PartitionBy ?? [],
                });
        }
        catch (SqlException e)
        {
            faults.Add(SpecFault.From("/query", e, lowered.Explain(e)));
            return null;
        }
    }

    // What stages read of a table whose rows their tasks share out; null where a step reads all of it.
    private static List<string>? Shared(SplitQuery split, string table) =>
        split.Blocks.SelectMany(b => b.Inputs).Concat(split.Derived.SelectMany(d => d.Inputs)).Concat(split.FinalInputs).Contains(table, StringComparer.OrdinalIgnoreCase) ? null
            : [.. split.Blocks.SelectMany(b => (b.Colocated ?? []).Select(other => other.Read).Prepend(b.Large))
                .Where(r => Same(r.Table, table)).SelectMany(r => r.Columns).Distinct(StringComparer.OrdinalIgnoreCase)];

    private static async Task<BatchTable> ReadAsync(OpenTable table, TableRead read, bool partitioned, CancellationToken cancellationToken)
    {
        var dataset = table.Dataset;
        read = read with { Columns = await table.NeverNoneAsync(read.Columns, cancellationToken) };
        var files = await table.PruneAsync(read, cancellationToken);
        return new BatchTable(
            table.Schema.Name,
            dataset.Name,
            partitioned,
            table.Schema.Columns,
            dataset.PartitionColumns,
            read.Columns,
            files,
            dataset.Files.Count,
            table.RowGroups,
            table.Bytes)
        {
            Filter = read.Filter?.Statistics is not null && files.Any(file => file.Slices > 0) ? read.Filter : null,
            Defaults = table.Load?.Defaults,
        };
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
