using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Finds a spec's inputs and lists its tasks.</summary>
internal sealed class CommandPlanner(
    IObjectStore store, DatasetCatalog datasets, IModelFiles models, JobPlans plans, SnapshotStore snapshots, InPlaceAccess inPlace)
{
    /// <summary>The dataset whose folder a glob may refer to.</summary>
    public static string? DatasetOf(string glob) =>
        new FileGlob(glob).Folder.Split('/')[0] is var first && ObjectName.IsSegment(first) ? first : null;

    /// <param name="spec">The spec.</param>
    /// <param name="ct">Cancels it.</param>
    /// <param name="awaitsFiles">Whether earlier steps have yet to run, so that a glob need not match.</param>
    /// <exception cref="SpecException">Inputs are missing; all at once.</exception>
    public async Task<CommandPlan> PlanAsync(CommandSpec spec, CancellationToken ct, bool awaitsFiles = false)
    {
        var context = await inPlace.AuthorizeAsync(spec, ct);
        var upstream = new UpstreamFiles(store, plans);
        foreach (var job in spec.FilesFrom)
            await upstream.AddAsync(job, ct);
        var local = spec.Snapshot is null ? [] : await snapshots.ListAsync(spec.Snapshot, ct);
        var warnings = new List<string>();
        var available = upstream.Overlay(local.Concat(await ListBundlesAsync(spec, ct)), spec, warnings);
        var inputs = CommandJobKind.InputsOf(spec);
        IFileFinder finder = context is null ? new StoredFileFinder(store, available, inputs) : new InPlaceFileFinder(context.Folder);

        var search = new Search(finder, awaitsFiles);
        var plan = await AddFilesAsync(await ListTasksAsync(spec, search, ct), search, ct);
        if (search.Errors.Count > 0)
            throw new SpecException(search.Errors);
        var shared = WithImplicit(plan, ImplicitFiles(spec, available, upstream));
        var named = shared.Where(file => !file.IsImplicit).Select(file => file.Identity);
        return plan with
        {
            Shared = shared,
            Key = CommandPlan.Hash(new
            {
                Shared = named,
                spec.Env,
                Artifacts = spec.NamedOutputs,
                spec.Output,
                spec.Gang,
                context?.Folder,
                Travels = spec.SendFolder || spec.ReturnChanges ? new { spec.SendFolder, spec.ReturnChanges } : null,
            }),
            ProgramVersion = VersionOfProgram(spec, context),
            Sources = [.. inputs.Where(input => !DataUse.IsResult(input)).Union(upstream.Sources)],
            ResultSources = [.. upstream.ResultSources.Union(plan.Result?.Sources ?? [])],
            Warnings = warnings,
        };
    }

    // What the tasks get although no glob names it.
    private static IEnumerable<InputFile> ImplicitFiles(CommandSpec spec, FileIndex available, UpstreamFiles upstream)
    {
        if (spec.SendFolder)
            return available.All;
        var checkpoint = spec.Gang?.Checkpoint is { } path ? available.Find(path) : [];
        return spec is { Files.Count: 0, Each.File: null } ? checkpoint.Concat(upstream.Files) : checkpoint;
    }

    private static List<InputFile> WithImplicit(CommandPlan plan, IEnumerable<InputFile> unnamed)
    {
        var own = plan.Tasks.SelectMany(task => task.Files).Select(file => file.Path).ToHashSet();
        var outputs = plan.Spec.NamedOutputs.Select(glob => new FileGlob(plan.Widen(glob))).ToList();
        var named = plan.Shared.Select(file => file with
        {
            IsExecutable = file.IsExecutable || file.Path == plan.Spec.ProgramFile,
            // An argument may name what the last run has written.
            IsImplicit = file.Chunks is not null && outputs.Exists(glob => glob.IsMatch(file.Path)),
        });
        var others = unnamed.Where(file => !own.Contains(file.Path) && !IsInTable(file)).Select(file => file with { IsImplicit = true });
        return [.. named.Concat(others).DistinctBy(file => file.Path)];

        bool IsInTable(InputFile file) => file.Path.Split('/') is ["tables", var name, ..] && plan.Columns.ContainsKey(name);
    }

    // Null if the job brings its program along, or if this instance does not have it.
    private static string? VersionOfProgram(CommandSpec spec, UserContext? context)
    {
        if (spec.ProgramFile is { } file)
            return context is null ? null : LocalFiles.VersionOf(Path.Combine(context.Folder, file));
        try
        {
            using var scope = new ProcessScope(spec.Env) { BaseEnvironment = context?.Environment };
            return LocalFiles.VersionOf(scope.Find(spec.Command[0]));
        }
        catch (CommandException)
        {
            return null;
        }
    }

    // A glob with a task's placeholders names files of that task.
    private static async Task<CommandPlan> AddFilesAsync(CommandPlan plan, Search search, CancellationToken ct)
    {
        var shared = new List<InputFile>();
        var tasks = plan.Tasks.ToList();
        foreach (var (index, glob) in plan.Spec.SharedFiles.Index())
        {
            var pointer = index < plan.Spec.Files.Count ? $"/files/{index}" : "/command/0";
            var common = CommandPlan.Fill(glob, plan.Spec);
            if (plan.Widen(glob) == common)
            {
                shared.AddRange(await search.FindAsync(common, pointer, ct));
                continue;
            }
            for (var task = 0; task < tasks.Count && search.Errors.Count < NameList.MaxNames; task++)
            {
                var files = await search.FindAsync(plan.Fill(glob, task), pointer, ct);
                tasks[task] = tasks[task] with { Files = [.. tasks[task].Files.UnionBy(files, file => file.Path)] };
            }
        }
        return plan with { Shared = [.. shared, .. plan.Shared], Tasks = tasks };
    }

    private async Task<CommandPlan> ListTasksAsync(CommandSpec spec, Search search, CancellationToken ct)
    {
        var faults = search.Errors;
        var shared = new List<InputFile>();
        var columns = new Dictionary<string, IReadOnlyList<ColumnSchema>>();
        List<IReadOnlyList<CommandTask>> axes = [];
        if (spec.Each.File is { } each)
        {
            var files = await search.FindAsync(CommandPlan.Fill(each, spec), "/each/file", ct);
            axes.Add([.. files.Select(file => new CommandTask(file.Path, Placeholders.OfFile(file.Path, spec), [file]))]);
        }
        DistributedResult? result = null;
        if (spec.Each.Result is { } job)
        {
            (result, var shares) = await new ResultTasks(store).ListAsync(job, ct);
            axes.Add(shares);
        }
        foreach (var (name, dataset) in spec.Tables)
        {
            if (await FindTableAsync(name, dataset, faults, ct) is not { } table)
                continue;
            columns[name] = [.. table.Table(name).Columns.Where(column => !table.PartitionColumns.Contains(column.Name))];
            if (name != spec.Each.Partition)
                shared.AddRange(PartitionsOf(name, table).SelectMany(partition => partition.Files));
            else if (table is { PartitionColumns.Count: > 0, Files.Count: > 0 })
                axes.Add([.. PartitionsOf(name, table)]);
            else
                faults.Add(new SpecFault("/each/partition", $"Dataset '{dataset.Name}' has no partitions."));
        }
        if (spec.Model is { } model && await FindModelAsync(model, faults, ct) is { } onnx)
            shared.Add(InputFile.Of("model/model.onnx", onnx));
        axes.AddRange(spec.Each.Values.Select(list => (IReadOnlyList<CommandTask>)[.. list.Value.Select(value =>
            new CommandTask($"{list.Key}={value}", new Dictionary<string, string> { [list.Key] = value }, []))]));
        axes.Add([.. Enumerable.Repeat(new CommandTask("", new Dictionary<string, string>(), []), spec.Each.Count ?? 1)]);
        if (axes.Aggregate(1.0, (count, axis) => count * axis.Count) is > CommandFields.MaxTasks and var tasks)
            faults.Add(new SpecFault("/each", $"There are {tasks:N0} tasks; the limit is {CommandFields.MaxTasks:N0}. Split the job."));
        return new CommandPlan(spec, shared, faults.Count > 0 ? [] : axes.OrderBy(axis => axis.Count > 0).Aggregate(Combine), columns)
        {
            Result = result,
        };
    }

    private static IReadOnlyList<CommandTask> Combine(IReadOnlyList<CommandTask> left, IReadOnlyList<CommandTask> right) =>
    [
        .. from a in left
           from b in right
           select new CommandTask(
               $"{a.Input} {b.Input}".Trim(), a.Values.UnionBy(b.Values, pair => pair.Key).ToDictionary(), [.. a.Files, .. b.Files]),
    ];

    private static IEnumerable<CommandTask> PartitionsOf(string name, DatasetSnapshot table) =>
        from file in table.Files
        group file by string.Join('/', table.PartitionColumns.Zip(file.Partition, HivePartition.Format)) into partition
        orderby partition.Key
        let folder = FileGlob.Normalize($"tables/{name}/{partition.Key}")
        let values = table.PartitionColumns.Zip(partition.First().Partition, (column, value) => KeyValuePair.Create(column, value ?? ""))
        select new CommandTask(partition.Key, values.Append(new("partition", folder)).DistinctBy(pair => pair.Key).ToDictionary(),
        [
            .. partition.Select((file, i) =>
                InputFile.Of($"{folder}/part-{CommandFiles.Number(i)}.parquet", file.Object) with { Table = name, Deletes = file.Deletes }),
        ]);

    private async Task<List<InputFile>> ListBundlesAsync(CommandSpec spec, CancellationToken ct)
    {
        var files = new List<InputFile>();
        foreach (var (index, path) in spec.Bundles.Index())
        {
            try
            {
                var bundle = await store.FindAsync(DatasetFolders.Container, path, ct)
                    ?? throw new InvalidDataException("It does not exist. Submit the spec from its folder again.");
                files.AddRange(await Bundle.ListAsync(store, bundle, ct));
            }
            catch (Exception e) when (e is InvalidDataException or InvalidObjectNameException)
            {
                throw new SpecException($"/bundles/{index}", $"Cannot read the bundle '{path}'. {e.Message}");
            }
        }
        return files;
    }

    private async Task<DatasetSnapshot?> FindTableAsync(string name, DatasetVersion dataset, List<SpecFault> faults, CancellationToken ct)
    {
        try
        {
            return ConnectedName.Is(dataset.Name)
                ? throw new StorageException($"'{dataset.Name}' is behind a connection. Copy it into a dataset first.")
                : await datasets.FindAsync(dataset, ct);
        }
        catch (StorageException e) when (e is { IsTransient: false } and not DataPolicyException)
        {
            faults.Add(new SpecFault($"/tables/{SpecReader.Escape(name)}", e.Message));
            return null;
        }
    }

    private async Task<ObjectInfo?> FindModelAsync(string model, List<SpecFault> faults, CancellationToken ct)
    {
        try
        {
            return await models.FindOnnxAsync(model, ct);
        }
        catch (NotFoundException e)
        {
            faults.Add(new SpecFault("/model", e.Message));
            return null;
        }
    }

    private sealed class Search(IFileFinder finder, bool awaitsFiles)
    {
        public List<SpecFault> Errors { get; } = [];

        public async Task<List<InputFile>> FindAsync(string pattern, string pointer, CancellationToken ct)
        {
            var error = FileGlob.Fault(pattern);
            var files = error is null ? await finder.FindAsync(pattern, ct) : [];
            if (files.Count == 0 && !awaitsFiles)
                Errors.Add(new SpecFault(pointer, error ?? $"No file matches '{pattern}', {finder.Where}."));
            return files;
        }
    }
}
