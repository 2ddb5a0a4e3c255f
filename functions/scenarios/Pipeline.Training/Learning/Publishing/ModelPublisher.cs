using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Makes a model and a result of a training that has ended.</summary>
public sealed class ModelPublisher(TrainingWorkspace workspace, TrainingBlobs state, EpochRunner epochs, ResultPictures pictures, TrainingResults results, SampleSourceBuilder sources, JobSpecs specs, IObjectStore store, WarmWorkers warm, Postbox postbox, TimeProvider time)
{
    // A larger table tells nobody anything.
    private const int MostClasses = 100;

    /// <summary>Publishes the model and the result. Done twice, it is the same version.</summary>
    /// <param name="run">The run.</param>
    /// <param name="last">The last epoch.</param>
    /// <param name="cancellationToken">Stops it.</param>
    public async Task<PublishedModel> PublishAsync(JobRun run, int last, CancellationToken cancellationToken)
    {
        var job = await workspace.OpenAsync(run, cancellationToken);
        if (job.OptionalNetwork is { IsLarge: true } large)
        {
            warm.Clear(run.Whole);
            LargeArrays.MakeRoom(large);
        }
        var reports = await epochs.ReadReportsAsync(job, last, cancellationToken);
        var chosen = job.Spec.Stopping is null ? reports[^1] : reports.Single(report => report.Epoch == reports[^1].Best);
        using var trained = await TrainedModel.ReadAsync(job, chosen.Epoch, state, cancellationToken);
        var predictions = await epochs.ReadPredictionsAsync(job, chosen.Epoch, cancellationToken);

        var threshold = DecisionThreshold.Choose(job, predictions);
        // Another job may have taken the name since this one was submitted.
        var earlier = await new LabelGuard(store).CheckAsync(job.Spec, cancellationToken);
        var lineage = await LineageAsync(job, chosen, trained.Software, cancellationToken);
        var version = await ClaimAsync(job.Spec.Output, lineage, cancellationToken);
        var document = new ModelDocument(job.Spec.Output, version, job.Spec.Data, await ColumnsAsync(job, cancellationToken), job.Spec.Model, job.Spec.Loss, job.Spec.Outputs(), job.Index.Scaling);
        var assessment = await new ModelAssessor(pictures.Samples, store).AssessAsync(job, trained, chosen.Epoch, cancellationToken);
        document = document with { Profile = assessment.Profile, PredictionProfile = assessment.Predictions, Threshold = threshold };
        predictions = document.Decide(predictions);
        var charts = ResultPictures.Draw(job, reports, predictions);
        var mistakes = await Mistakes.FindAsync(job, predictions, pictures.Samples, cancellationToken);
        var images = mistakes is null ? charts : [.. charts, (Mistakes.SheetFile, mistakes.DrawSheet(namesFiles: false))];
        var ofJob = mistakes is null ? charts
            : [.. charts, (Mistakes.SheetFile, mistakes.DrawSheet(namesFiles: true)), (Mistakes.ListFile, mistakes.ToJson())];

        var folder = ModelFiles.Folder(document.Name, version);
        await WriteAsync(ModelFiles.Container, folder + document.WeightsFile, trained.ToWeights(document), cancellationToken);
        if (job.OptionalNetwork is { IsLarge: true })
            LargeArrays.Collect();
        var onnx = trained.ToOnnx(document);
        var hasOnnx = onnx is not null;
        if (hasOnnx)
            await WriteAsync(ModelFiles.Container, folder + ModelFiles.Onnx, onnx!, cancellationToken);
        var metrics = ModelReview.Add(
            new ModelMetrics(chosen, reports, ConfusionOf(job, predictions)) { Scores = assessment.Scores }, job, predictions,
            [.. LabelGuard.Warnings(job.Spec, earlier), .. assessment.Warnings]);
        metrics = metrics with { Importance = assessment.Importance, Settings = ModelSettings.Chosen(document, trained) };
        List<Task> writes = [WriteAsync(ModelFiles.Container, folder + ModelFiles.Metrics, Json(metrics), cancellationToken)];
        writes.Add(WriteAsync(ModelFiles.Container, folder + ModelFiles.Card, System.Text.Encoding.UTF8.GetBytes(
            ModelCard.Write(job, trained, document, lineage, metrics, images.Select(i => i.Name))), cancellationToken));
        var ofResult = JobFiles.Result(run.JobId);
        var artifacts = ofJob.ConvertAll(file => $"{JobFiles.Results}/{ofResult}{file.Name}");
        writes.AddRange(images.Select(file => WriteAsync(ModelFiles.Container, folder + file.Name, file.Content, cancellationToken)));
        writes.AddRange(ofJob.Select(file => WriteAsync(JobFiles.Results, ofResult + file.Name, file.Content, cancellationToken)));
        var result = results.WriteAsync(job, reports, cancellationToken);
        await Task.WhenAll([.. writes, result]);
        var (columns, path, rows, bytes) = await result;
        // The document is the last: a folder with it is a whole model.
        await WriteAsync(ModelFiles.Container, folder + ModelFiles.Document, Json(document), cancellationToken);
        artifacts.InsertRange(0, from file in hasOnnx ? [ModelFiles.Card, ModelFiles.Onnx] : new[] { ModelFiles.Card } select $"{ModelFiles.Container}/{folder}{file}");

        return new PublishedModel(document.Name, version, [.. columns.Select(c => new ResultColumn(c.Name, c.Type))], path, rows, bytes, artifacts);
    }

    private static ConfusionMatrix? ConfusionOf(TrainingJob job, Predictions predictions)
    {
        if (!job.Spec.Classifies() || predictions.Outputs > MostClasses)
            return null;
        var counts = Metrics.Confusion(predictions);
        return new ConfusionMatrix(job.Spec.Data.Label.Classes, [.. Enumerable.Range(0, predictions.Outputs).Select(row => (IReadOnlyList<int>)[.. Enumerable.Range(0, predictions.Outputs).Select(column => counts[row, column])])]);
    }

    // To be asked, a model needs less than to be trained: neither the label nor what rows were chosen by.
    private async Task<IReadOnlyList<ColumnSchema>> ColumnsAsync(TrainingJob job, CancellationToken cancellationToken)
    {
        var (data, source) = (job.Spec.Data with { Where = null }, job.Plan.Source);
        return (await sources.BuildAsync(data, source.Columns, source.PartitionColumns, data.Dataset, null, withLabel: false, cancellationToken)).ReadSchema().Columns;
    }

    /// <summary>Removes what a run that is over kept between its rounds.</summary>
    public async Task ForgetAsync(JobRun run, CancellationToken cancellationToken)
    {
        warm.Clear(run);
        postbox.Clear(run);
        await state.RemoveAsync(run.Folder, cancellationToken);
        await state.DeleteAsync(JobFiles.LastRun(run.JobId), cancellationToken);
    }

    private async Task<ModelLineage> LineageAsync(TrainingJob job, EpochReport chosen, string software, CancellationToken cancellationToken)
    {
        var spec = await specs.ReadAsync(job.Run.JobId, cancellationToken);
        var files = job.Plan.Tasks.Where(t => !t.ForValidation || job.Spec.Data.ValidationWhere is null)
            .SelectMany(t => t.Files).GroupBy(f => (f.Path, f.ETag))
            .Select(g => new ModelSourceFile($"{DatasetFolders.Container}/{g.Key.Path}", g.Key.ETag, g.Sum(f => f.Rows)));
        return new ModelLineage(
            job.Run.JobId, job.Run.Run, time.GetUtcNow(), chosen.Epoch, job.Index.TrainingCount(), job.Index.ValidationCount(), [.. files],
            $"{software}, .NET {Environment.Version}", spec.Document)
        {
            Parent = job.Plan.Parent?.ToString(),
        };
    }

    // The lineage is the claim on a version: whoever writes it first has it, and knows it again.
    internal async Task<int> ClaimAsync(string name, ModelLineage lineage, CancellationToken cancellationToken)
    {
        var spec = lineage.JobId is "" ? null : await store.FindAsync(JobFiles.Container, JobFiles.Spec(lineage.JobId), cancellationToken);
        var owner = await AccessContext.FindUserAsync(cancellationToken);
        lineage = lineage with { Owner = owner?.Name, ReadAt = lineage.ReadAt ?? spec?.LastModified };
        var taken = new SortedSet<int>();
        await foreach (var blob in store.ListAsync(ModelFiles.Container, $"{name}/", cancellationToken))
        {
            var parts = blob.Path.Split('/');
            if (parts.Length != 3 || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var version) || !taken.Add(version))
                continue;
            if (await ReadLineageAsync(name, version, cancellationToken) is { } other && other.JobId == lineage.JobId && other.JobRun == lineage.JobRun)
                return version;
        }
        // After the versions, as a deletion writes its tombstone first.
        taken.Add(await DeletedVersions.HighestAsync(store, name, cancellationToken));
        for (var version = taken.Max + 1; ; version++)
        {
            try
            {
                await store.WriteAsync(ModelFiles.Container, ModelFiles.Folder(name, version) + ModelFiles.Lineage, new MemoryStream(Json(lineage)), WriteCondition.IfAbsent, cancellationToken);
                return version;
            }
            catch (ConditionFailedException)
            {
                // Another job was first.
            }
        }
    }

    private async Task<ModelLineage?> ReadLineageAsync(string name, int version, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadJsonAsync<ModelLineage>(ModelFiles.Container, ModelFiles.Folder(name, version) + ModelFiles.Lineage, StoredJson.Options, cancellationToken);
        }
        catch (Exception e) when (e is ObjectNotFoundException or DamagedObjectException)
        {
            return null;
        }
    }

    private Task<ObjectInfo> WriteAsync(string container, string path, byte[] bytes, CancellationToken cancellationToken) =>
        store.WriteAsync(container, path, new MemoryStream(bytes), WriteCondition.None, cancellationToken);

    private static byte[] Json<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, ModelStore.Json);
}
