using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Loads models to be used, and keeps the last few in memory.</summary>
public sealed class ModelRuntime(ModelStore models, IObjectStore store, SampleSourceBuilder sources, TrainingPrograms programs) : IDisposable
{
    private const int Kept = 8;

    private readonly Lock _gate = new();
    private readonly LinkedList<LoadedModel> _loaded = new();
    private readonly SemaphoreSlim _loading = new(1, 1);

    /// <summary>Loads a model; the promoted version, or the newest, where none is asked for.</summary>
    /// <exception cref="NotFoundException">There is none such.</exception>
    internal async Task<LoadedModel> LoadAsync(string name, int? version, CancellationToken cancellationToken)
    {
        var document = await models.OpenAsync(name, version, cancellationToken);
        var path = ModelFiles.Folder(document.Name, document.Version) + ModelFiles.Weights;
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

    // The version of the blob too: a deleted model's number may be given again.
    private LoadedModel? Find(ModelDocument document, string etag)
    {
        lock (_gate)
            return _loaded.FirstOrDefault(m => m.Document.Name == document.Name && m.Document.Version == document.Version && m.ETag == etag);
    }

    private async Task<LoadedModel> LoadAsync(ModelDocument document, string etag, CancellationToken cancellationToken)
    {
        var network = document.BuildNetwork(programs);
        var (weights, buffers) = await ModelWeights.ReadAsync(store, document, network, cancellationToken);
        var predictor = new Predictor(network, weights, buffers);
        var source = await sources.BuildAsync(document.Data with { Where = null }, document.Columns, [], document.Name, null, withLabel: false, cancellationToken);
        var model = new LoadedModel(document, etag, predictor, source);
        lock (_gate)
        {
            _loaded.AddFirst(model);
            // Not disposed: a request may be at work with it. Its memory goes with the last one.
            if (_loaded.Count > Kept)
                _loaded.RemoveLast();
        }
        return model;
    }

    /// <summary>What a model says of samples: scores of classes, or the quantity in its own unit.</summary>
    internal static Predictions Predict(LoadedModel model, Samples samples, CancellationToken cancellationToken)
    {
        var document = model.Document;
        var values = model.Predictor.Predict(new BatchMaker(document.Data, document.Scaling), samples, cancellationToken).SelectMany(batch => batch.Outputs);
        return Predictions.Of(document.Loss, document.Outputs, new float[samples.Count], [.. values], document.Scaling, 0);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var model in _loaded)
                model.Predictor.Dispose();
            _loaded.Clear();
        }
        _loading.Dispose();
    }
}
