using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Simulation.Imaging;
using Pipeline.Simulation.Output;
using Pipeline.Simulation.Spec;
using Pipeline.Storage;

namespace Pipeline.Simulation.Running;

/// <summary>Makes of the hosts' outputs what people look at: fields, images, figures, and at the end the result.</summary>
internal sealed class Publisher(IObjectStore store, CheckpointStore checkpoints, Lazy<JobDatasets> datasets)
{
    public async Task<PublishReport> PublishAsync(SimulationSpec spec, PublishTask task, CancellationToken cancellationToken)
    {
        string? shown = null;
        foreach (var superstep in Outputs(spec, task))
        {
            var row = await TryPublishAsync(spec, task, superstep, cancellationToken) ?? throw new InvalidDataException(
                $"The output of superstep {superstep} from a host is missing or corrupt "
                    + $"(jobs/{SimulationFiles.Output(task.JobId, task.Run, superstep)}).");
            shown = Shown(row) ?? shown;
        }
        if (task.Checkpoint > 0)
        {
            var note = new CheckpointStore.CheckpointNote(task.Run, spec.Program, task.Checkpoint, spec.InnerSteps)
            {
                Shortfall = (task.Checkpoint * spec.InnerSteps) - spec.StepOf(task.Checkpoint),
                Sources = spec.Sources,
            };
            await checkpoints.AnnounceAsync(task.JobId, note, cancellationToken);
        }
        await RemoveAsync(task, cancellationToken);
        return new PublishReport(shown, task.Done ? await FinishAsync(spec, task, cancellationToken) : null);
    }

    /// <summary>Publishes outputs while the hosts compute, up to the first that not all of them have written yet.</summary>
    public async Task<PublishedOutputs> PublishAvailableAsync(SimulationSpec spec, PublishTask task, CancellationToken cancellationToken)
    {
        var published = new PublishedOutputs(task.From, null);
        foreach (var superstep in Outputs(spec, task))
        {
            if (await TryPublishAsync(spec, task, superstep, cancellationToken) is not { } row)
                break;
            published = new PublishedOutputs(superstep, Shown(row));
        }
        return published;
    }

    public async Task<string?> FindFrameAsync(string job, int number, CancellationToken cancellationToken)
    {
        if (await LastRun.FindAsync(store, job, cancellationToken) is not { } run)
            return null;
        var path = SimulationFiles.Frame(job, run, number);
        return await store.FindAsync(JobFiles.Results, path, cancellationToken) is null ? null : path;
    }

    private static IEnumerable<long> Outputs(SimulationSpec spec, PublishTask task)
    {
        if (task.From == task.Start)
            yield return task.Start;
        var every = spec.Outputs.Every;
        for (var superstep = (task.From / every + 1) * every; superstep <= task.To; superstep += every)
        {
            if (superstep < task.To || !task.Done)
                yield return superstep;
        }
        if (task.Done && task.To > task.Start)
            yield return task.To;
    }

    // Returns null if a host's part is missing or corrupt. The parts are deleted last, so without them the metrics may already be there.
    private async Task<FigureRow?> TryPublishAsync(
        SimulationSpec spec, PublishTask task, long superstep, CancellationToken cancellationToken)
    {
        var figuresPath = SimulationFiles.Figures(task.JobId, task.Run, superstep);
        var paths = Enumerable.Range(0, task.Hosts ?? spec.Hosts)
            .Select(host => SimulationFiles.Output(task.JobId, task.Run, superstep, host, task.Hosts)).ToList();
        Snapshot snapshot;
        try
        {
            var output = await StoredSnapshot.OpenAsync(store, paths, cancellationToken);
            await WriteFieldsAsync(spec, task, output, cancellationToken);
            snapshot = output.Header;
        }
        catch (LostException)
        {
            var json = await store.TryReadAsync(figuresPath, cancellationToken);
            return json is null ? null : JsonSerializer.Deserialize<FigureRow>(json, StoredJson.Options);
        }
        var figures = Diagnostics.Combine([.. snapshot.Figures.Values]);
        var row = new FigureRow(spec.StepOf(superstep), snapshot.Time, [.. figures.Select(f => f.Key)], [.. figures.Select(f => f.Value)]);
        await store.WriteAsync(figuresPath, JsonSerializer.SerializeToUtf8Bytes(row, StoredJson.Options), cancellationToken);
        await Task.WhenAll(paths.Select(path => store.DeleteAsync(JobFiles.Container, path, cancellationToken)));
        return row;
    }

    private static string? Shown(FigureRow row) => row.Names.Count == 0 ? null
        : string.Join(" · ", row.Names.Zip(row.Values).Take(4).Select(f => string.Create(CultureInfo.InvariantCulture, $"{f.First} {f.Second:g6}")));

    private async Task WriteFieldsAsync(SimulationSpec spec, PublishTask task, StoredSnapshot output, CancellationToken ct)
    {
        var step = spec.StepOf(output.Header.Superstep);
        if (spec.Outputs.Fields)
            await WriteParquetAsync(JobFiles.Results, SimulationFiles.Field(task.JobId, task.Run, output.Header.Superstep), null);
        if (spec.Outputs.Dataset is not null && !IsInherited(spec, task, step))
            await WriteParquetAsync(
                JobFiles.Container, SimulationFiles.DatasetPart(task.JobId, task.Run, step), spec.Outputs.Run ?? task.JobId);
        if (spec.Outputs.NetCdf)
            await new NetCdfOutput(store, task.JobId, task.Run).AddAsync(spec, output, step, ct);
        if (spec.Outputs.Images && spec.Plan.Frame is { } style)
            await new FramePublisher(store, spec, task, style).WriteAsync(output, ct);

        Task WriteParquetAsync(string container, string path, string? label) =>
            store.StreamAsync(container, path, stream => FieldFile.WriteAsync(stream, output, step, spec.Plan, label, ct), ct);
    }

    // The first output of a continued run is the last of the job before, which a table must not get twice.
    private static bool IsInherited(SimulationSpec spec, PublishTask task, long step) => task.Start > 0 && step == spec.StepOf(task.Start);

    private async Task RemoveAsync(PublishTask task, CancellationToken cancellationToken)
    {
        var (job, run) = (task.JobId, task.Run);
        // Those of earlier attempts too, which come before.
        await store.RemoveAsync(SimulationFiles.Messages(job, run), SimulationFiles.Messages(job, run, task.Attempt, task.Checkpoint), cancellationToken);
        // At the end the last checkpoint stays, for jobs that go on from it. Until then so does the one that the run started from, which
        // serves if two others should be damaged.
        await store.RemoveAsync(SimulationFiles.Checkpoints(job, run), SimulationFiles.Checkpoint(job, run, task.Done ? task.Checkpoint : task.Previous), cancellationToken,
            task.Done ? null : SimulationFiles.Checkpoint(job, run, task.Start));
    }

    // The receipt outlives the staged files, for a retry.
    private async Task<long> CommitFieldsAsync(SimulationSpec spec, PublishTask task, List<FigureRow> outputs, CancellationToken ct)
    {
        var (job, run, target) = (task.JobId, task.Run, spec.Outputs.Dataset!);
        if (await store.TryReadAsync(SimulationFiles.DatasetReceipt(job, run), ct) is not { } receipt)
        {
            var files = outputs.FindAll(output => !IsInherited(spec, task, output.Step))
                .ConvertAll(output => new StagedRows(SimulationFiles.DatasetPart(job, run, output.Step)));
            DataSource[] sources = [.. spec.Sources.Select(source => new DataSource(source))];
            receipt = JsonSerializer.SerializeToUtf8Bytes(
                await datasets.Value.CommitAsync(new JobRun(job, run), target, files, sources, ct));
            await SuccessMarkers.WriteAsync(store, target.Name, ct);
            await store.WriteAsync(SimulationFiles.DatasetReceipt(job, run), receipt, ct);
        }
        await store.RemoveAsync(SimulationFiles.DatasetParts(job, run), null, ct);
        return JsonSerializer.Deserialize<long>(receipt);
    }

    private async Task<JobOutput> FinishAsync(SimulationSpec spec, PublishTask task, CancellationToken cancellationToken)
    {
        var (job, run) = (task.JobId, task.Run);
        var rows = new List<FigureRow>();
        await foreach (var blob in store.ListSortedAsync(JobFiles.Container, SimulationFiles.Figures(job, run), cancellationToken))
            rows.Add(JsonSerializer.Deserialize<FigureRow>((await store.TryReadAsync(blob.Path, cancellationToken))!, StoredJson.Options)!);
        using var file = await FigureFile.WriteAsync(rows, cancellationToken);
        var written = await store.WriteAsync(JobFiles.Results, SimulationFiles.Diagnostics(job, run), file, WriteCondition.None, cancellationToken);
        var artifacts = new List<string>();
        if (spec.Outputs.Images)
        {
            await new FramePublisher(store, spec, task, spec.Plan.Frame!).FinishAsync(cancellationToken);
            using var animation = await Animation.WriteAsync(store, SimulationFiles.Frames(job, run), cancellationToken);
            await store.WriteAsync(JobFiles.Results, SimulationFiles.Animation(job, run), animation, WriteCondition.None, cancellationToken);
            artifacts.Add($"{JobFiles.Results}/{SimulationFiles.Animation(job, run)}");
            artifacts.Add($"{JobFiles.Results}/{SimulationFiles.Frames(job, run)}");
        }
        if (spec.Outputs.Fields)
        {
            artifacts.Add($"{JobFiles.Results}/{SimulationFiles.Field(job, run, task.To)}");
            artifacts.Add($"{JobFiles.Results}/{SimulationFiles.Fields(job, run)}");
        }
        if (spec.Outputs.NetCdf)
        {
            await new NetCdfOutput(store, job, run).FinishAsync([.. rows.Select(row => row.Step)], cancellationToken);
            artifacts.Add($"{JobFiles.Results}/{SimulationFiles.NetCdf(job, run)}");
        }
        var names = rows.Count == 0 ? [] : rows[0].Names;
        List<ResultColumn> columns = [new("step", "BIGINT"), new("time", "DOUBLE"), .. names.Select(n => new ResultColumn(n, "DOUBLE"))];
        var rowCount = rows.Count;
        if (spec.Plan.Solution is { } name)
        {
            var values = (await checkpoints.ReadAsync(job, run, task.To, cancellationToken)).Assemble<double>(name)!.Value.Data;
            using var content = await SolutionFile.WriteAsync(name, values, rows[^1], cancellationToken);
            var other = await store.WriteAsync(
                JobFiles.Results, SimulationFiles.Solution(job, run), content, WriteCondition.None, cancellationToken);
            // A spec that sets an output interval asks for the history as its result.
            if (spec.Outputs.HasDefaultInterval)
            {
                (written, other, rowCount) = (other, written, values.Length);
                columns.AddRange([new("index", "BIGINT"), new(name, "DOUBLE")]);
            }
            artifacts.Add($"{JobFiles.Results}/{other.Path}");
        }
        var statistics = new Dictionary<string, long>();
        if (spec.Outputs.Dataset is not null)
            statistics["rowsWritten"] = await CommitFieldsAsync(spec, task, rows, cancellationToken);
        // Tried again after a failure, this must find the figures: they and the last checkpoint stay.
        foreach (var folder in new[] { SimulationFiles.Outputs(job, run), SimulationFiles.Messages(job, run), SimulationFiles.Stopped(job, run) })
            await store.RemoveAsync(folder, null, cancellationToken);
        await store.RemoveAsync(SimulationFiles.Started(job, run), null, cancellationToken);
        await store.DeleteAsync(JobFiles.Container, LiveProgress.PathOf(new JobRun(job, run)), cancellationToken);
        return new JobOutput(columns, JobFiles.Results, [written.Path], 1, rowCount, written.Length, statistics,
            artifacts.Count == 0 ? null : artifacts);
    }
}
