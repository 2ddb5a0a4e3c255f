using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Brings what a task reads into its session: shares of tables, whole small tables, states of earlier stages.</summary>
public sealed class BatchInputs(IObjectStore store, FooterReader footers, ParquetFetcher fetcher, ShuffleStore shuffles)
{
    // Enough to hide the latency of a store behind the bandwidth of a host.
    private const int ParallelFetches = 8;

    /// <summary>Adds all that a task of a stage reads, or a part of the rows that it shares with others of its stage.</summary>
    /// <exception cref="LostShuffleException">What a task has dealt out is missing or damaged.</exception>
    internal async Task AddForAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, TaskPart part, CancellationToken cancellationToken)
    {
        var stage = plan.Stages[task.Stage];
        if (stage is ScanStage scan)
            await AddScanAsync(input, plan, scan, scan.Tasks[task.Index], part, cancellationToken);
        else if (plan.ReadsInPlace(task.Stage))
            await AddInPlaceAsync(input, plan, task, part, cancellationToken);
        else if (stage is ReduceStage)
            await AddPartitionAsync(input, plan, task, part, cancellationToken);
        await AddAsync(input, plan, new JobRun(task.JobId, task.Run), stage.Inputs, cancellationToken);
    }

    /// <summary>Adds a task's share of a table's files.</summary>
    public Task AddShareAsync(TaskInput input, BatchPlan plan, TableRead read, BatchTask share, TaskPart part, CancellationToken cancellationToken) =>
        AddTableAsync(
            input, plan.TableOf(read), share.Files, part, cancellationToken, isUnfiltered: read.Filter?.Statistics is null);

    /// <summary>Adds the share of a table's files that a task shuffles.</summary>
    internal async Task AddSplitAsync(TaskInput input, BatchPlan plan, JobRun run, TableRead read, BatchTask split, CancellationToken ct)
    {
        await AddShareAsync(input, plan, read, split, TaskPart.Whole, ct);
        await TaskRecords.WriteAsync(store, footers, plan, run, input, ct);
    }

    /// <summary>Adds the small tables that a task puts together: what some of the tasks before it have dealt out of each.</summary>
    /// <exception cref="LostShuffleException">What a task has dealt out is missing or damaged.</exception>
    internal async Task AddDealtAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, CancellationToken cancellationToken)
    {
        var of = plan.Stages[task.Stage].TaskCount;
        foreach (var (stage, table) in plan.OthersOf(task.Stage))
        {
            var dealers = plan.Stages[stage].TaskCount;
            var (first, end) = (dealers * task.Index / of, dealers * (task.Index + 1) / of);
            await AddSegmentsAsync(
                input, table, Writers(plan, task, stage, first, end - first), (_, _, _) => true, null, cancellationToken);
        }
    }

    /// <summary>Adds what a task of the second level of a shuffle reads.</summary>
    /// <exception cref="LostShuffleException">The output of a writer is missing or damaged.</exception>
    internal Task AddRelayedAsync(
        TaskInput input, BatchPlan plan, BatchTaskRef task, RelayTask relay, ShuffledTable table, CancellationToken ct) =>
        AddSegmentsAsync(
            input, table, Writers(plan, task, relay.Stage, relay.First, relay.Count), (segment, _, _) => segment.Number == relay.Partition,
            null, ct);

    private static List<BatchTaskRef> Writers(BatchPlan plan, BatchTaskRef reader, int stage, int first, int count) =>
        [.. Enumerable.Range(first, count).Select(i => plan.TaskOf(reader.JobId, reader.Run, stage, i))];

    // A task that runs in parts cuts only its split, as each part may match any row of the other tables.
    private async Task AddScanAsync(TaskInput input, BatchPlan plan, ScanStage scan, BatchTask split, TaskPart part, CancellationToken ct)
    {
        await AddShareAsync(input, plan, scan.Block.Large, split, part, ct);
        for (var index = 0; index < scan.Colocated?.Count; index++)
        {
            var table = await new ColocatedReader(this, plan, scan).FindAsync(index, split, ct);
            await AddTableAsync(input, table, table.Files, TaskPart.Whole, ct);
        }
    }

    // The task's share of the table that was not dealt out, and all of the others.
    private async Task AddInPlaceAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, TaskPart part, CancellationToken cancellationToken)
    {
        var (from, table) = (task.Stage - 1, plan.Stages[task.Stage - 1].Shuffle!.Table);
        var split = plan.Stages[from].Tasks[task.Index];
        if (plan.Graph[from] is ScanStage { Block: var scan } stage)
        {
            await AddScanAsync(input, plan, stage, split, part, cancellationToken);
            await AddAsync(input, plan, new JobRun(task.JobId, task.Run), [.. scan.Inputs.Except(plan.Stages[task.Stage].Inputs)],
                cancellationToken);
            input.Session.AddQuery(table.Names[0], scan.PartialSql);
        }
        else
        {
            var source = plan.Tables.First(t => t.Name == table.Read.Table) with { Name = table.Names[0], Read = table.Read.Columns };
            await AddTableAsync(input, source, split.Files, part, cancellationToken);
        }

        var collectors = Writers(plan, task, from, 0, plan.Stages[from].TaskCount);
        foreach (var (number, (_, other)) in plan.OthersOf(from).Index())
            await AddSegmentsAsync(input, other, collectors, (segment, _, _) => segment.Number == number, null, cancellationToken);
    }

    // The task's partitions of every table that was dealt out for its stage.
    private async Task AddPartitionAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, TaskPart part, CancellationToken cancellationToken)
    {
        var reader = plan.Stages[task.Stage];
        var shares = reader.Shares![task.Index].ToLookup(share => share.Partition);
        foreach (var (stage, table) in plan.ShufflesFor(task.Stage))
        {
            // Each writer has the number by which shares name it: its place among those that write a partition.
            List<(int Index, BatchTaskRef Item)> writers = reader.Relays is { } relays
                ? [.. shares.Select(share => share.Key % reader.Partitions).Distinct()
                    .SelectMany(partition => relays.TasksOf(stage, partition).Select(i => plan.RelayOf(task, i)).Index())]
                : [.. Writers(plan, task, stage, 0, plan.Stages[stage].TaskCount).Index()];
            await AddSegmentsAsync(
                input, table, writers.ConvertAll(writer => writer.Item),
                (segment, name, i) => shares[segment.Number].Any(share => share.Has(name, writers[i].Index)),
                part.Of == 1 ? null : table.PartOf(reader.Relays?.Partitions ?? reader.Partitions, part.Number, part.Of),
                cancellationToken);
        }
    }

    // What some tasks have dealt out of a table, under each of its names.
    private async Task AddSegmentsAsync(
        TaskInput input, ShuffledTable table, List<BatchTaskRef> dealers, Func<ShuffleSegment, string, int, bool> isRead, string? condition, CancellationToken cancellationToken)
    {
        var segments = new IReadOnlyList<(ShuffleSegment Segment, string File)>[dealers.Count];
        await ParallelAsync(segments.Length, async i =>
        {
            var index = await shuffles.ReadIndexAsync(dealers[i], cancellationToken);
            segments[i] = [.. index.Where(s => table.Names.Any(n => isRead(s, n, i))).Select(s => (s, input.Folder.File($"{dealers[i].Stage}-{dealers[i].Index}-{s.Offset}.parquet")))];
            foreach (var (segment, file) in segments[i])
            {
                await shuffles.FetchAsync(segment, file, cancellationToken);
                input.Count(segment);
            }
        }, cancellationToken);
        // In the order of the rows in the table.
        foreach (var name in table.Names)
        {
            var files = segments.SelectMany((of, i) => of.Where(s => isRead(s.Segment, name, i)).Select(s => s.File));
            input.Session.AddShuffled(name, table, [.. files], condition);
        }
    }

    /// <summary>Adds tables and the states of earlier stages, whole but for those of one block, of which a part of the groups will do.</summary>
    public async Task AddAsync(TaskInput input, BatchPlan plan, JobRun run, IReadOnlyList<string> names, CancellationToken cancellationToken, (ScanBlock Block, TaskPart Part)? some = null)
    {
        await AddWholeAsync(
            input, [.. plan.Tables.Where(table => names.Contains(table.Name, StringComparer.OrdinalIgnoreCase))], cancellationToken);
        await TaskRecords.WriteAsync(store, footers, plan, run, input, cancellationToken);
        foreach (var index in plan.StagesNamed(names))
        {
            var stage = plan.Graph[index];
            var levels = stage.Levels();
            var states = Enumerable.Range(0, levels[^1]).Select(i => new BatchTaskRef(run.JobId, run.Run, index, levels.Count - 1, i, stage.Title));
            Add(input, stage, await FetchStatesAsync(input, states, cancellationToken), some?.Block.Name == stage.Name ? some.Value.Part : TaskPart.Whole);
        }
    }

    /// <summary>Adds the states that a merge task makes one of, or a part of their groups.</summary>
    public async Task AddStatesAsync(TaskInput input, BatchPlan plan, BatchTaskRef task, TaskPart part, CancellationToken cancellationToken)
    {
        var stage = plan.Stages[task.Stage];
        var levels = stage.Levels();
        // Bundles leave fewer states for the planned merges.
        var (first, count) = stage.Unbundled is null
            ? (task.Index * stage.FanIn, Math.Min(stage.FanIn, levels[task.Level - 1] - (task.Index * stage.FanIn)))
            : TaskPacking.ShareOf(levels[task.Level - 1], task.Index, levels[task.Level]);
        var states = Enumerable.Range(first, count).Select(i => task with { Level = task.Level - 1, Index = i });
        Add(input, stage, await FetchStatesAsync(input, states, cancellationToken), part);
    }

    /// <summary>Adds the files of a result.</summary>
    public Task AddResultAsync(
        TaskInput input, string name, IReadOnlyList<ColumnSchema> columns, IReadOnlyList<string> files,
        CancellationToken cancellationToken) =>
        AddResultAsync(input, name, columns, JobFiles.Results, files, cancellationToken);

    /// <summary>The same for files in any container.</summary>
    internal async Task AddResultAsync(
        TaskInput input, string name, IReadOnlyList<ColumnSchema> columns, string container, IReadOnlyList<string> files,
        CancellationToken ct)
    {
        var local = await FetchAsync(container, files, input.Folder, ct);
        input.Session.AddTable(new TableSchema(name, ParquetCarrier.WithStoredNames(columns)), [.. local.Select(path => new ParquetFile(path))]);
    }

    /// <summary>Upserts the files of a result into a database.</summary>
    internal Task UpsertResultAsync(BatchPlan plan, DatabaseSink sink, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        return fetcher.Databases!.UpsertAsync(sink, plan.Written(), LocalAsync(), cancellationToken);

        // One at a time: the result may be larger than the disk.
        async IAsyncEnumerable<string> LocalAsync()
        {
            foreach (var file in files)
            {
                using var folder = TaskFolder.Create();
                yield return await FetchAsync(plan.Container(), file, folder, cancellationToken);
            }
        }
    }

    /// <summary>Joins the files of a result into the one of an export.</summary>
    internal async Task<(long Rows, ObjectInfo File)> ExportResultAsync(
        BatchPlan plan, BatchExport export, ExportLayout layout, IReadOnlyList<string> files, ConnectionExports exports,
        CancellationToken ct)
    {
        var (rows, bytes) = await MeasureAsync(plan.Container(), files, ct);
        var result = new JobOutput(
            [.. plan.Written().Select(c => new ResultColumn(c.Name, c.Type))], plan.Container(), files, files.Count, rows, bytes,
            new Dictionary<string, long>());
        await using var content = await new JobResultReader(store, footers, fetcher)
            .ExportAsync(result, export.Format, forExcel: false, null, layout, ct);
        return (rows, await exports.WriteAsync(export.File, content, ct));
    }

    /// <summary>Makes sure, once a task has read, that every file was all the time as it was planned on.</summary>
    /// <exception cref="ConditionFailedException">One was replaced; the message names it.</exception>
    public async Task EnsureUnchangedAsync(TaskInput input, CancellationToken cancellationToken)
    {
        foreach (var (slice, local) in input.Slices)
            await fetcher.EnsureUnchangedAsync(slice, local, cancellationToken);
    }

    /// <summary>How many rows and bytes some files of a result hold.</summary>
    public async Task<(long Rows, long Bytes)> MeasureAsync(string container, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        long rows = 0, bytes = 0;
        await ParallelAsync(files.Count, async i =>
        {
            var file = await store.FindAsync(container, files[i], cancellationToken)
                ?? throw new StorageException($"{container}/{files[i]} no longer exists, though a task wrote it. Submit the job again.");
            Interlocked.Add(ref rows, await CountRowsAsync(file, cancellationToken));
            Interlocked.Add(ref bytes, file.Length);
        }, cancellationToken);
        return (rows, bytes);
    }

    /// <summary>The footers of those of some files of a dataset that are still as they were planned on, by path.</summary>
    internal async Task<IReadOnlyDictionary<string, ParquetFooter>> ReadFootersAsync(
        IEnumerable<BatchFile> files, CancellationToken cancellationToken)
    {
        var distinct = files.DistinctBy(file => file.Path).ToList();
        var found = new ConcurrentDictionary<string, ParquetFooter>(StringComparer.Ordinal);
        await ParallelAsync(distinct.Count, async i =>
        {
            if (await store.FindAsync(DatasetFolders.Container, distinct[i].Path, cancellationToken) is { } file
                && file.Is(distinct[i].ETag))
                found[file.Path] = await footers.ReadAsync(file, cancellationToken);
        }, cancellationToken);
        return found;
    }

    /// <summary>The footer of a Parquet file of a dataset.</summary>
    /// <exception cref="ConditionFailedException">It was replaced; the message names it.</exception>
    internal Task<ParquetFooter> ReadFooterAsync(BatchFile file, CancellationToken ct) => fetcher.ReadFooterAsync(
        new ParquetSlice(DatasetFolders.Container, file.Path, file.ETag, [], []) { Cacheable = file.Cacheable }, ct);

    /// <summary>Files of a table with the row groups that its filter leaves of their <see cref="FileSlices"/>.</summary>
    /// <exception cref="ConditionFailedException">One was replaced; the message names it.</exception>
    internal async Task<IReadOnlyList<BatchFile>> ResolveAsync(BatchTable table, IReadOnlyList<BatchFile> files, CancellationToken ct)
    {
        if (files.All(file => file.Slices == 0)) return files;
        var resolved = files.ToArray();
        await ParallelAsync(files.Count, async i =>
        {
            if (files[i].Slices > 0) resolved[i] = await FileSlices.ResolveAsync(files[i], await ReadFooterAsync(files[i], ct), table, ct);
        }, ct);
        return [.. resolved.Where(file => file.RowGroups.Count > 0)];
    }

    /// <summary>The same for some splits of a scan.</summary>
    internal Task<IReadOnlyList<BatchFile>> ResolveAsync(
        BatchPlan plan, TableRead read, IEnumerable<BatchTask> splits, CancellationToken ct) =>
        ResolveAsync(plan.TableOf(read), [.. splits.SelectMany(split => split.Files)], ct);

    /// <summary>How many rows a Parquet file of a result or a state holds.</summary>
    public async Task<long> CountRowsAsync(ObjectInfo file, CancellationToken cancellationToken) => (await footers.ReadAsync(file, cancellationToken)).Rows;

    private static void Add(TaskInput input, BatchStage stage, IReadOnlyList<string> files, TaskPart part)
    {
        if (stage is BlockStage { Block: var block })
            input.Session.AddPartials(block, files, part.Of == 1 ? null : block.PartOf(part.Number, part.Of));
        else
            input.Session.AddDerived(((DeriveStage)stage).Table, files);
    }

    // A query over a star schema has many tables of one file. Those are fetched together, as the files of one table are.
    private async Task AddWholeAsync(TaskInput input, List<BatchTable> tables, CancellationToken ct)
    {
        var small = tables.FindAll(table => table.Files.Count <= 1);
        var fetched = new (TableSchema Schema, IReadOnlyList<ParquetFile> Files)[small.Count];
        await ParallelAsync(
            small.Count, async i => fetched[i] = await FetchTableAsync(input, small[i], small[i].Files, TaskPart.Whole, ct), ct);
        foreach (var (schema, files) in fetched) input.Session.AddTable(schema, files);
        foreach (var table in tables.Where(table => table.Files.Count > 1))
            await AddTableAsync(input, table, table.Files, TaskPart.Whole, ct);
    }

    private async Task AddTableAsync(
        TaskInput input, BatchTable table, IReadOnlyList<BatchFile> files, TaskPart part, CancellationToken ct, bool isUnfiltered = false)
    {
        var (schema, local) = await FetchTableAsync(input, table, files, part, ct, isUnfiltered);
        input.Session.AddTable(schema, local);
    }

    private async Task<(TableSchema Schema, IReadOnlyList<ParquetFile> Files)> FetchTableAsync(
        TaskInput input, BatchTable table, IReadOnlyList<BatchFile> files, TaskPart part, CancellationToken cancellationToken,
        bool isUnfiltered = false)
    {
        var read = table.Columns.IntersectBy(table.Read, c => c.Name, StringComparer.OrdinalIgnoreCase).ToList();
        var stored = read.Where(c => !table.PartitionColumns.Contains(c.Name, StringComparer.OrdinalIgnoreCase)).Select(c => c.StoredName).ToList();
        files = await ResolveAsync(table, files, cancellationToken);
        var local = new ParquetFile[files.Count];
        await ParallelAsync(files.Count, async i =>
        {
            var slice = new ParquetSlice(DatasetFolders.Container, files[i].Path, files[i].ETag, stored, files[i].RowGroups) { Deletes = files[i].Deletes };
            var share = slice with
            {
                Part = (part.Number, part.Of),
                Cacheable = input.UsesCache ? files[i].Cacheable : null,
                UsesCacheIfPresent = files[i].IsOfOwnTable,
            };
            var fetched = await fetcher.FetchAsync(share, input.Folder, cancellationToken);
            input.Slices.Enqueue((slice, fetched));
            input.Count(files[i], fetched);
            local[i] = fetched.ToFile(table.PartitionColumns, files[i].Partition) with { IsUnfiltered = isUnfiltered };
            if (table.Defaults is { } defaults) local[i] = LoadSchema.WithDefaults(local[i], read, defaults);
            if (files[i].Number is { } number)
                local[i] = local[i] with { Spans = await SpansAsync(number, files[i], fetched, read, cancellationToken) };
        }, cancellationToken);
        if (files is [var first, ..] && IDatabases.IsRange(first.ETag)) part = TaskPart.Whole; // The database has picked the rows.
        var partitionColumns = table.PartitionColumns.Where(p => read.Exists(c => string.Equals(c.Name, p, StringComparison.OrdinalIgnoreCase)));
        var schema = new TableSchema(table.Name, read) { PartitionColumns = [.. partitionColumns] };
        return (schema, part.Cut([.. local.Zip(files, (l, f) => (l, f.Rows))]));
    }

    private async Task<IReadOnlyList<RowSpan>> SpansAsync(
        int number, BatchFile file, LocalSlice local, List<ColumnSchema> read, CancellationToken cancellationToken)
    {
        var sources = read.Exists(column => column.Name == MetadataColumns.SourceFile)
            ? await RowOrigins.SourcesAsync(store, file.Path, file.HasParts, cancellationToken) : [];
        return RowOrigins.SpansOf(number, local, file.RowGroups, sources);
    }

    private async Task<IReadOnlyList<string>> FetchStatesAsync(TaskInput input, IEnumerable<BatchTaskRef> states, CancellationToken cancellationToken)
    {
        var local = await FetchAsync(JobFiles.Container, [.. states.Select(BatchFiles.State)], input.Folder, cancellationToken);
        foreach (var file in local)
            input.CountTaken((await FooterReader.ReadAsync(file, file, cancellationToken)).Rows, new FileInfo(file).Length);
        return local;
    }

    // Whole files of the app's own, which are read to the last byte anyway.
    private async Task<IReadOnlyList<string>> FetchAsync(string container, IReadOnlyList<string> paths, TaskFolder folder, CancellationToken cancellationToken)
    {
        var local = new string[paths.Count];
        await ParallelAsync(paths.Count, async i => local[i] = await FetchAsync(container, paths[i], folder, cancellationToken), cancellationToken);
        return local;
    }

    private async Task<string> FetchAsync(string container, string path, TaskFolder folder, CancellationToken cancellationToken)
    {
        if (store.LocalPath(container, path) is { } inPlace)
            return inPlace;
        var local = folder.File($"{Guid.NewGuid():n}.parquet");
        await using var from = await store.OpenReadAsync(container, path, cancellationToken);
        await using var to = File.Create(local);
        await from.CopyToAsync(to, cancellationToken);
        return local;
    }

    private static Task ParallelAsync(int count, Func<int, Task> work, CancellationToken cancellationToken) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = ParallelFetches, CancellationToken = cancellationToken }, async (i, _) => await work(i));
}
