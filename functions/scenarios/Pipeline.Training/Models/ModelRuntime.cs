using BitFaster.Caching.Lru;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Loads models to be used, and keeps the last few in memory.</summary>
public sealed class ModelRuntime(ModelStore models, IObjectStore store, SampleSourceBuilder sources, TrainingPrograms programs) : IDisposable
{
    // The key has the ETag of the weights, as a deleted model's version number may be reused. An evicted model is not disposed, because
    // a request may still use it.
    private readonly ClassicLru<(string Name, int Version, string ETag), LoadedModel> _loaded = new(capacity: 8);
    private readonly SemaphoreSlim _loading = new(1, 1);

    /// <summary>Loads a model; the promoted version, or the newest, where none is asked for.</summary>
    /// <exception cref="NotFoundException">There is none such.</exception>
    internal async Task<LoadedModel> LoadAsync(string name, int? version, CancellationToken cancellationToken)
    {
        var document = await models.OpenAsync(name, version, cancellationToken);
        var path = ModelFiles.Folder(document.Name, document.Version) + document.WeightsFile;
        var blob = await store.FindAsync(ModelFiles.Container, path, cancellationToken) ?? throw new NotFoundException($"{ModelFiles.Container}/{path} is missing.");
        if (Find(document, blob.ETag) is { } known)
            return known;
        // The tasks of a job begin together: one loads the model, and the others wait for it.
        await _loading.WaitAsync(cancellationToken);
        try
        {
            return Find(document, blob.ETag) ?? await LoadAsync(document, blob.ETag, cancellationToken);
        }
        finally
        {
            _loading.Release();
        }
    }

    private LoadedModel? Find(ModelDocument document, string etag) =>
        _loaded.TryGet((document.Name, document.Version, etag), out var model) ? model : null;

    private async Task<LoadedModel> LoadAsync(ModelDocument document, string etag, CancellationToken cancellationToken)
    {
        if (document.Imported)
            return await LoadImportedAsync(document, etag, cancellationToken);
        document = ModelColumns.Widen(document);
        var source = await sources.BuildAsync(document.Data with { Where = null }, document.Columns, [], document.Name, null, withLabel: false, cancellationToken);
        var model = new LoadedModel(document, etag, null, source);
        model = document.Model.IsEstimator
            ? model with { Estimator = await ModelWeights.ReadEstimatorAsync(store, document, cancellationToken) }
            : model with { Predictor = await LoadNetworkAsync(document, cancellationToken) };
        _loaded.AddOrUpdate((document.Name, document.Version, etag), model);
        return model;
    }

    private async Task<Predictor> LoadNetworkAsync(ModelDocument document, CancellationToken cancellationToken)
    {
        var network = document.BuildNetwork(programs);
        var (weights, buffers) = await ModelWeights.ReadAsync(store, document, network, cancellationToken);
        return new Predictor(network, weights, buffers);
    }

    private async Task<LoadedModel> LoadImportedAsync(ModelDocument document, string etag, CancellationToken ct)
    {
        var path = ModelFiles.Folder(document.Name, document.Version) + ModelFiles.Onnx;
        var source = await sources.BuildAsync(document.Data, document.Columns, [], document.Name, null, withLabel: false, ct);
        try
        {
            var graph = new ImportedGraph(await store.ReadAllAsync(ModelFiles.Container, path, ct));
            var model = new LoadedModel(document, etag, null, source) { Imported = new(graph, document.Data) };
            _loaded.AddOrUpdate((document.Name, document.Version, etag), model);
            return model;
        }
        catch (InvalidDataException e)
        {
            throw new TrainingException($"{ModelFiles.Container}/{path}: {e.Message}", "Delete this version and import it again.");
        }
    }

    /// <summary>What a model says of samples: scores of classes, or the quantity in its own unit.</summary>
    internal static Predictions Predict(LoadedModel model, Samples samples, CancellationToken cancellationToken)
    {
        if (model.Imported is { } imported)
            return imported.Predict(samples, cancellationToken);
        if (model.Estimator is { } estimator)
            return estimator.Predict(samples, cancellationToken);
        var document = model.Document;
        var batches = new BatchMaker(document.Data, document.Scaling);
        if (model.FeatureCount > 0)
            return new(model.FeatureCount, new float[samples.Count], model.Predictor!.Features(batches, samples, cancellationToken), 0);
        var values = model.Predictor!.Predict(batches, samples, cancellationToken).SelectMany(batch => batch.Outputs);
        return Predictions.Of(document.Loss, document.Outputs, new float[samples.Count], [.. values], document.Scaling, 0);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var (_, model) in _loaded)
        {
            model.Predictor?.Dispose();
            model.Imported?.Dispose();
        }
        _loaded.Clear();
        _loading.Dispose();
    }
}
