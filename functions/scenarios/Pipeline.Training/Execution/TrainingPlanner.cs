using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Plans training jobs: checks the network's shapes and the columns, and shares the datasets' row groups out.</summary>
public sealed class TrainingPlanner(DatasetCatalog datasets, SampleSourceBuilder sources, PretrainedModels pretrained, TrainingPrograms programs)
{
    private const long RowsPerTask = 250_000;
    private const long BytesPerTask = 64 * 1024 * 1024;

    // Pictures unfold to many times what they are stored in.
    private const long SampleBytesPerTask = 64 * 1024 * 1024;

    // Numbers of a batch that a worker looks at in one go: a gigabyte.
    private const long MostInputs = 1 << 28;

    /// <summary>The bytes of samples beyond which workers stream them.</summary>
    internal long MaxLoadedBytes { get; set; } = SampleBytesPerTask;

    /// <summary>Plans validation by time or by group.</summary>
    internal HoldOutPlanner? HoldOuts { get; init; }

    /// <summary>Plans a job.</summary>
    /// <exception cref="SpecException">The spec does not fit the datasets, or the network does not fit together.</exception>
    public async Task<TrainingPlan> PlanAsync(TrainingSpec spec, CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        ParentModel? parent = null;
        try
        {
            (spec, parent) = await pretrained.ResolveAsync(spec, cancellationToken);
            spec = VisionModels.Complete(spec);
            // Default features are not known yet; any number of them tells whether the layers fit together.
            if (!spec.Model.IsEstimator)
            {
                var shape = spec.Data is { Image: null, Features: [] } ? [1] : spec.Data.InputShape();
                await pretrained.CheckWeightsAsync(spec, programs.Build(spec.Model, shape, spec.Outputs()), cancellationToken);
            }
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults);
        }
        catch (Exception e) when (e is TrainingException or TorchUnavailableException)
        {
            faults.Add(new SpecFault(spec.Model.Program is null ? "/model" : "/model/program",
                e is TrainingException { Advice: var advice } ? $"{e.Message} {advice}" : e.Message));
        }
        var warnings = new List<string>();
        (spec, var source, var training) = await OpenAsync(
            spec, spec.Data.Dataset, "/data/dataset", spec.Strategy.ShardBy, faults, warnings, cancellationToken);
        var (_, validationSource, validation) = spec.Data.ValidationDataset is { } other
            ? await OpenAsync(spec, other, "/data/validation/dataset", null, faults, warnings: null, cancellationToken)
            : (spec, null, []);
        if (faults.Count == 0 && spec.Data.HoldOut is { } holdOut)
            spec = spec with { Data = spec.Data with { ValidationWhere = await HoldOuts!.PlanAsync(spec, holdOut, cancellationToken) } };
        if (source is not null && spec.Data.ValidationWhere is not null)
        {
            validationSource = await sources.SplitAsync(source, spec.Data, forValidation: true, null, cancellationToken);
            source = await sources.SplitAsync(source, spec.Data, forValidation: false, spec.Strategy.ShardBy, cancellationToken);
            validation = training;
        }
        var width = spec.Data.InputShape().Aggregate(1L, (a, b) => a * b);
        var samples = spec.Strategy.Type == StrategySpec.Federated ? spec.BatchSize : DataIndex.SliceSize(spec, 0);
        if (width * samples > MostInputs)
            faults.Add(new SpecFault("/batchSize", $"{samples:N0} samples of {width:N0} values each are too many for one worker step. Use a batch size of {spec.BatchSize / samples * Math.Max(MostInputs / width, 1):N0} or less."));
        var trials = spec.Model.Algorithm == Algorithms.Best ? Candidates.Plan(spec) : Trials(spec, faults);
        spec = spec with { Trials = null };
        var rows = training.Sum(f => f.Rows);
        if (source is not null && spec.Data.Where is null && rows < spec.Workers && !spec.Model.IsEstimator)
            faults.Add(new SpecFault("/workers", $"Dataset '{spec.Data.Dataset}' has {rows} rows, too few for {spec.Workers} workers."));
        if (faults.Count > 0)
            throw new SpecException(faults);
        var stride = SampleReader.Empty(spec.Data).Stride;
        var isStreamed = Math.Max(rows, validation.Sum(file => file.Rows)) * stride > MaxLoadedBytes;
        IReadOnlyList<PrepareTask> tasks = [.. Pack(Parts(training), spec.Data, false), .. Pack(Parts(validation), spec.Data, true)];
        return new TrainingPlan(spec, source!, validationSource, tasks)
        {
            Parent = parent,
            Trials = trials,
            Warnings = warnings.Count > 0 ? warnings : null,
            IsStreamed = isStreamed,
        };

        List<DataFile> Parts(IEnumerable<DataFile> groups) =>
            [.. groups.SelectMany(one => Split(one, Math.Max(1, MaxLoadedBytes / stride)))];
    }

    // The first candidate stands for all, but for their networks.
    private List<Trial>? Trials(TrainingSpec first, List<SpecFault> faults)
    {
        var trials = new List<Trial>();
        foreach (var trial in first.Trials ?? [])
        {
            var model = trial.Spec.Model;
            if (model.From != first.Model.From)
                faults.Add(new SpecFault("/search/model", "All trials must start from the same model, or from scratch. Remove 'from'."));
            var spec = trial.Spec with
            {
                Data = first.Data,
                Model = model.From is null
                    ? model with { WeightsETag = first.Model.WeightsETag }
                    : first.Model with { Freeze = model.Freeze },
                Open = trial.Spec.Open | OpenFields.IsTrial,
            };
            try
            {
                // All trials share the shards of the first.
                if (faults.Count == 0 && (spec.Model.Architecture ?? first.Model.Architecture) is not null)
                    spec = VisionModels.Complete(spec) with { Slices = first.Slices };
                if (spec.BatchSize < spec.Slices && spec.Strategy.Type != StrategySpec.Federated)
                    faults.Add(new SpecFault("/search", $"A batch of {spec.BatchSize} is too small. Set options.slices lower."));
                if (faults.Count == 0)
                    programs.Build(spec.Model, spec.Data.InputShape(), spec.Outputs());
            }
            catch (SpecException e)
            {
                faults.AddRange(e.Faults.Select(fault => new SpecFault("/search/model", fault.Detail)));
            }
            trials.Add(trial with { Spec = spec });
        }
        return trials.Count == 0 ? null : trials;
    }

    private async Task<(TrainingSpec, SampleSource?, IReadOnlyList<DataFile>)> OpenAsync(
        TrainingSpec spec, string name, string pointer, string? shardBy, List<SpecFault> faults, List<string>? warnings,
        CancellationToken cancellationToken)
    {
        try
        {
            var dataset = await datasets.OpenAsync(name, cancellationToken);
            var table = dataset.Table(SampleSource.Table);
            if (dataset.Files is [{ Object.ETag: var version }, ..] && RowFileVersion.Is(version))
                warnings?.AddRange(RowFileVersion.Parse(version).Cells?.Warnings ?? []);
            // The training dataset decides the features; a validation dataset must have the same.
            if (warnings is not null)
                spec = spec with { Data = await new FeaturePlanner(sources, table, faults, warnings).PlanAsync(spec, cancellationToken) };
            var source = await sources.BuildAsync(spec.Data, table.Columns, dataset.PartitionColumns, name, shardBy, withLabel: true, cancellationToken);
            return (spec, source, Files(dataset, source));
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults.Where(f => !faults.Contains(f)));
        }
        catch (StorageException e) when (e is not (StorageFullException or { IsOutage: true }))
        {
            faults.Add(new SpecFault(pointer, e.Message));
        }
        return (spec, null, []);
    }

    // The row groups of a dataset, each as a file of its own.
    internal static IReadOnlyList<DataFile> Files(Dataset dataset, SampleSource source) =>
    [
        .. from file in dataset.Files
           from rowGroup in file.Footer.RowGroups.Index()
           let bytes = file.Footer.Columns.Zip(rowGroup.Item.Chunks).Where(c => source.Stored().Contains(c.First.Name, StringComparer.OrdinalIgnoreCase)).Sum(c => c.Second.CompressedBytes)
           select new DataFile(file.Object.Path, file.Object.ETag, [rowGroup.Index], rowGroup.Item.FirstRow, rowGroup.Item.Rows, bytes, file.Partition) { Deletes = file.Deletes },
    ];

    /// <summary>Cuts a row group whose samples would not fit a task. The rows of a text file or a database are only estimated.</summary>
    private static IEnumerable<DataFile> Split(DataFile whole, long maxRows)
    {
        var parts = (int)((whole.Rows + maxRows - 1) / maxRows);
        if (parts <= 1 || RowFileVersion.Is(whole.ETag) || IDatabases.IsRange(whole.ETag))
            return [whole];
        return from part in Enumerable.Range(0, parts)
               let offset = whole.Rows * part / parts
               select whole with { Offset = offset, FirstRow = whole.FirstRow + offset, Rows = (whole.Rows * (part + 1) / parts) - offset };
    }

    /// <summary>Packs row groups into tasks, in row order; neighbours of one file become one part of it.</summary>
    internal static IEnumerable<PrepareTask> Pack(IReadOnlyList<DataFile> groups, DataSpec data, bool forValidation)
    {
        var most = Math.Min(RowsPerTask, SampleBytesPerTask / SampleReader.Empty(data).Stride);
        var share = new List<DataFile>();
        long rows = 0, bytes = 0;
        foreach (var group in groups.Where(g => g.Rows > 0))
        {
            if (rows > 0 && (rows + group.Rows > most || bytes + group.Bytes > BytesPerTask))
            {
                yield return new PrepareTask([.. share], forValidation);
                share.Clear();
                (rows, bytes) = (0, 0);
            }
            (rows, bytes) = (rows + group.Rows, bytes + group.Bytes);
            if (share.Count > 0 && share[^1] is { } last && last.Path == group.Path && (last.Offset ?? group.Offset) is null)
                share[^1] = last with { RowGroups = [.. last.RowGroups, .. group.RowGroups], Rows = last.Rows + group.Rows, Bytes = last.Bytes + group.Bytes };
            else
                share.Add(group);
        }
        if (share.Count > 0)
            yield return new PrepareTask([.. share], forValidation);
    }
}
