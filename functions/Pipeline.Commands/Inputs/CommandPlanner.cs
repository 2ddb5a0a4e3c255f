using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Finds a spec's inputs and lists its tasks.</summary>
internal sealed class CommandPlanner(IObjectStore store, DatasetCatalog datasets, IModelFiles models)
{
    /// <summary>The dataset whose folder a glob may refer to.</summary>
    public static string? DatasetOf(string glob) =>
        new FileGlob(glob).Folder.Split('/')[0] is var first && ObjectName.IsSegment(first) ? first : null;

    /// <exception cref="SpecException">Inputs are missing; all at once.</exception>
    public async Task<CommandPlan> PlanAsync(CommandSpec spec, CancellationToken ct)
    {
        var (faults, shared, bundled) = (new List<SpecFault>(), new List<InputFile>(), await ListBundlesAsync(spec, ct));
        var columns = new Dictionary<string, IReadOnlyList<ColumnSchema>>();
        List<IReadOnlyList<CommandTask>> axes = [];
        foreach (var (index, glob) in spec.SharedFiles.Index())
            shared.AddRange(await FindAsync(glob, index < spec.Files.Count ? $"/files/{index}" : "/command/0", bundled, faults, ct));
        if (spec.Each.File is { } each)
        {
            var files = await FindAsync(each, "/each/file", bundled, faults, ct);
            axes.Add([.. files.Select(file => new CommandTask(file.Path, Placeholders.OfFile(file.Path), [file]))]);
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
        if (faults.Count > 0)
            throw new SpecException(faults);

        shared = [.. shared.DistinctBy(file => file.Path).Select(f => f.Path == spec.ProgramFile ? f with { IsExecutable = true } : f)];
        return new CommandPlan(spec, shared, axes.Aggregate(Combine), columns)
        {
            Key = CommandPlan.Hash(new { shared, spec.Env, spec.Artifacts, spec.Output, spec.Gang }),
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
        return [.. files.DistinctBy(file => file.Path).OrderBy(file => file.Path, StringComparer.Ordinal)];
    }

    // A table's folder also holds the files of its earlier versions, so those are not matched.
    private async Task<List<InputFile>> FindAsync(
        string pattern, string pointer, List<InputFile> bundled, List<SpecFault> faults, CancellationToken ct)
    {
        var glob = new FileGlob(pattern);
        var first = glob.Prefix is [var name, ..] ? name : "";
        var files = bundled.FindAll(file => file.Path.StartsWith(first, StringComparison.Ordinal) && glob.IsMatch(file.Path));
        if (files.Count == 0 && DatasetOf(pattern) is { } dataset)
        {
            files = await store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct)
                .Where(blob => DatasetFolders.IsFileByName(blob.Path) && !DatasetFolders.IsHiddenFile(blob.Path) && glob.IsMatch(blob.Path))
                .Select(blob => InputFile.Of(blob.Path, blob)).ToListAsync(ct);
        }
        if (files.Count == 0)
            faults.Add(new SpecFault(pointer, $"No file matches '{pattern}', neither beside the spec nor in a dataset's folder."));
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
        catch (StorageException e) when (e is { MayHeal: false } and not DataPolicyException)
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
}
