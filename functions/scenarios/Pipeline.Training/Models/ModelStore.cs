using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Finds, promotes and deletes models.</summary>
public sealed class ModelStore(IObjectStore store, IEnumerable<IModelUsers> users)
{
    /// <summary>How a model's documents are written: to be read by people too.</summary>
    internal static JsonSerializerOptions Json { get; } = new(StoredJson.Options) { WriteIndented = true };

    /// <summary>All models, by name.</summary>
    public async Task<IReadOnlyList<ModelView>> ListAsync(CancellationToken cancellationToken)
    {
        var models = new List<ModelView>();
        var all = await FindAsync("", cancellationToken);
        foreach (var (name, versions) in await DataAccess.Of(store).FilterAsync(all, model => DataUse.Model(model.Key), cancellationToken))
            models.Add(await ViewAsync(name, versions, cancellationToken));
        return models;
    }

    /// <summary>One model.</summary>
    /// <exception cref="NotFoundException">There is none of that name.</exception>
    public async Task<ModelView> GetAsync(string name, CancellationToken cancellationToken)
    {
        var model = await ViewAsync(name, await VersionsAsync(name, cancellationToken), cancellationToken);
        var versions = new List<ModelVersionView>();
        foreach (var version in model.Versions)
        {
            versions.Add(version with
            {
                Features = await FeaturesAsync(name, version.Version, cancellationToken),
                Evaluations = await new ModelEvaluations(store).ListAsync(name, version.Version, cancellationToken),
            });
        }
        return model with { Versions = versions };
    }

    /// <summary>The numbers of a model's versions, ascending; empty if there is no such model.</summary>
    internal async Task<IReadOnlyList<int>> ListVersionsAsync(string name, CancellationToken ct) =>
        (await FindAsync($"{name}/", ct)).TryGetValue(name, out var versions) ? [.. versions.Keys] : [];

    private async Task<IReadOnlyList<string>?> FeaturesAsync(string name, int version, CancellationToken ct)
    {
        try
        {
            if (await ReadAsync<ModelDocument>(ModelFiles.Folder(name, version) + ModelFiles.Document, ct) is not { Data: { } data })
                return null;
            return data.Image is { } image ? [image.Column] : FeatureGroup.AllOf(data).ConvertAll(group => group.Name);
        }
        catch (StorageException e) when (e is DataPolicyException or { InnerException: DamagedObjectException })
        {
            return null; // The other versions can still be shown and used.
        }
    }

    /// <summary>The document of a version; of the promoted one, or the newest, where none is asked for.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    public async Task<ModelDocument> OpenAsync(string name, int? version, CancellationToken cancellationToken)
    {
        var versions = await VersionsAsync(name, cancellationToken);
        var wanted = version ?? await PromotedAsync(name, cancellationToken) ?? versions.Keys.Max();
        if (!versions.ContainsKey(wanted))
            throw Missing(name, wanted, versions.Keys);
        return (await ReadAsync<ModelDocument>(ModelFiles.Folder(name, wanted) + ModelFiles.Document, cancellationToken))!;
    }

    /// <summary>Opens a file of a version.</summary>
    /// <exception cref="NotFoundException">There is none such.</exception>
    public async Task<Stream> OpenFileAsync(string name, int version, string file, CancellationToken cancellationToken)
    {
        var versions = await VersionsAsync(name, cancellationToken);
        if (!versions.TryGetValue(version, out var files))
            throw Missing(name, version, versions.Keys);
        var path = ModelFiles.Folder(name, version) + file;
        if (files.Contains(path, StringComparer.Ordinal))
            return await store.OpenReadAsync(ModelFiles.Container, path, cancellationToken);
        // Versions that were made before there was such a file get it when it is asked for.
        return file == ModelFiles.Onnx
            ? new MemoryStream(await OnnxAsync(await OpenAsync(name, version, cancellationToken), cancellationToken))
            : throw new NotFoundException($"Version {version} of model '{name}' has no file '{file}'.{NearestName.Hint(file, files.Select(f => f[(f.LastIndexOf('/') + 1)..]))}");
    }

    private async Task<byte[]> OnnxAsync(ModelDocument document, CancellationToken cancellationToken)
    {
        if (document.Model.Program is { } program)
            throw new NotFoundException($"Version {document.Version} of model '{document.Name}' has no file '{ModelFiles.Onnx}': it was trained with the program '{program}', which has no ONNX export.");
        if (document.Model.IsEstimator)
            return OnnxModel.Write(document, await ModelWeights.ReadEstimatorAsync(store, document, cancellationToken));
        var network = NetworkBuilder.Build(document.Model, document.Data.InputShape(), document.Outputs);
        var (weights, buffers) = await ModelWeights.ReadAsync(store, document, network, cancellationToken);
        return OnnxModel.Write(document, network, weights, buffers);
    }

    /// <summary>Has a version used where none is asked for.</summary>
    /// <exception cref="NotFoundException">There is none such.</exception>
    public async Task<ModelView> PromoteAsync(string name, int version, CancellationToken cancellationToken)
    {
        var versions = await VersionsAsync(name, cancellationToken);
        if (!versions.ContainsKey(version))
            throw Missing(name, version, versions.Keys);
        var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new PromotedVersion(version), Json));
        await store.WriteAsync(ModelFiles.Container, ModelFiles.Promoted(name), json, WriteCondition.None, cancellationToken);
        return await ViewAsync(name, versions, cancellationToken);
    }

    /// <summary>Checks that the current user has ALL on a model.</summary>
    /// <exception cref="SpecException">They have not.</exception>
    internal async Task EnsureMayPromoteAsync(string name, string pointer, CancellationToken ct)
    {
        if (!await DataAccess.Of(store).ManagesAsync(DataUse.Model(name), ct))
            throw new SpecException(pointer, $"Promoting model '{name}' needs ALL on it, or the role Operator.", ProblemTypes.Forbidden);
    }

    /// <summary>Promotes a version, unless another than <paramref name="expected"/> is promoted by now.</summary>
    /// <exception cref="NotFoundException">The version was deleted.</exception>
    internal async Task<bool> TryPromoteAsync(string name, int version, int? expected, CancellationToken ct)
    {
        await OpenAsync(name, version, ct);
        var path = ModelFiles.Promoted(name);
        var current = await store.FindJsonAsync<PromotedVersion>(ModelFiles.Container, path, StoredJson.Options, ct);
        if (current?.Value.Version != expected)
            return current?.Value.Version == version;
        try
        {
            using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(new PromotedVersion(version), Json));
            var condition = current is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
            await store.WriteAsync(ModelFiles.Container, path, json, condition, ct);
            return true;
        }
        catch (ConditionFailedException)
        {
            return await PromotedAsync(name, ct) == version;
        }
    }

    /// <summary>Deletes a version, or the whole model. A promoted version must be the last one, or another must be promoted before.</summary>
    /// <exception cref="NotFoundException">There is none such.</exception>
    /// <exception cref="ConflictException">It is promoted while there are others, or a stream goes on with it.</exception>
    public async Task DeleteAsync(string name, int? version, CancellationToken cancellationToken)
    {
        var versions = await VersionsAsync(name, cancellationToken);
        await DataAccess.Of(store).BeforeDeleteAsync(DataUse.Model(name), cancellationToken);
        if (version is { } one)
        {
            if (!versions.TryGetValue(one, out var files))
                throw Missing(name, one, versions.Keys);
            var isPromoted = await PromotedAsync(name, cancellationToken) == one;
            if (isPromoted && versions.Count > 1)
                throw new ConflictException($"Version {one} of model '{name}' is promoted, so it is in use. Promote another version first.");
            await EnsureUnusedAsync(name, one, cancellationToken);
            if (one == versions.Keys.Max())
                await DeletedVersions.AddAsync(store, name, one, cancellationToken);
            await DeleteAsync(name, one, files, cancellationToken);
            if (!isPromoted)
                return;
        }
        else
        {
            await EnsureUnusedAsync(name, null, cancellationToken);
            await DeletedVersions.AddAsync(store, name, versions.Keys.Max(), cancellationToken);
            foreach (var (number, files) in versions)
                await DeleteAsync(name, number, files, cancellationToken);
        }
        await store.DeleteAsync(ModelFiles.Container, ModelFiles.Promoted(name), cancellationToken);
    }

    private async Task EnsureUnusedAsync(string name, int? version, CancellationToken cancellationToken)
    {
        foreach (var room in users)
        {
            if (await room.FindAsync(name, version, cancellationToken) is { Count: > 0 } found)
                throw new ConflictException($"{(version is null ? "Model" : $"Version {version} of model")} '{name}' is in use by "
                    + $"{string.Join(", ", found)}. Delete these first, or switch them to another model.");
        }
    }

    // The document goes first: without it, what is left is no model.
    private async Task DeleteAsync(string name, int version, IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        foreach (var file in files.OrderByDescending(f => f.EndsWith(ModelFiles.Document, StringComparison.Ordinal)))
            await store.DeleteAsync(ModelFiles.Container, file, cancellationToken);
        await new ModelEvaluations(store).DeleteAsync(name, version, cancellationToken);
    }

    private async Task<SortedDictionary<int, List<string>>> VersionsAsync(string name, CancellationToken cancellationToken)
    {
        if (ModelName.Fault(name) is null && (await FindAsync($"{name}/", cancellationToken)).TryGetValue(name, out var versions))
            return versions;
        var names = (await FindAsync("", cancellationToken)).Keys;
        throw new NotFoundException($"There is no model '{name}'.{(names.Count == 0 ? " There are none yet: run a training job." : NearestName.Hint(name, names))}");
    }

    private async Task<SortedDictionary<string, SortedDictionary<int, List<string>>>> FindAsync(string prefix, CancellationToken cancellationToken)
    {
        var models = new SortedDictionary<string, SortedDictionary<int, List<string>>>(StringComparer.Ordinal);
        await foreach (var blob in store.ListSortedAsync(ModelFiles.Container, prefix, cancellationToken))
        {
            var parts = blob.Path.Split('/');
            if (parts.Length != 3 || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var version))
                continue;
            if (!models.TryGetValue(parts[0], out var versions))
                models[parts[0]] = versions = [];
            if (!versions.TryGetValue(version, out var files))
                versions[version] = files = [];
            files.Add(blob.Path);
        }
        // A folder without the document is a model that is being made, or was deleted halfway.
        foreach (var (name, versions) in models.ToList())
        {
            foreach (var (version, _) in versions.Where(v => !v.Value.Exists(f => f.EndsWith($"/{ModelFiles.Document}", StringComparison.Ordinal))).ToList())
                versions.Remove(version);
            if (versions.Count == 0)
                models.Remove(name);
        }
        return models;
    }

    private async Task<ModelView> ViewAsync(string name, SortedDictionary<int, List<string>> versions, CancellationToken cancellationToken)
    {
        var views = new List<ModelVersionView>();
        string? creator = null;
        foreach (var (version, files) in versions.Reverse())
        {
            var folder = ModelFiles.Folder(name, version);
            if (await ReadAsync<ModelMetrics>(folder + ModelFiles.Metrics, cancellationToken) is { } metrics && await ReadAsync<ModelLineage>(folder + ModelFiles.Lineage, cancellationToken) is { } lineage)
            {
                creator = lineage.Owner; // The oldest version comes last.
                views.Add(new ModelVersionView(version, lineage.CreatedAt, lineage.JobId, metrics.Final.Loss, metrics.Final.Metrics,
                    [.. files.Select(f => $"{ModelFiles.Container}/{f}")])
                {
                    Baseline = metrics.Baseline,
                    Warnings = metrics.Warnings,
                    Scores = metrics.Scores,
                    Label = ModelSettings.LabelOf(lineage),
                    Settings = ModelSettings.Read(lineage, metrics),
                    Importance = metrics.Importance?.Columns,
                    ImportanceMetric = metrics.Importance?.Metric,
                });
            }
        }
        return new ModelView(name, await PromotedAsync(name, cancellationToken), views)
        {
            Owner = await DataAccess.Of(store).OwnerOfAsync(DataUse.Model(name), creator, cancellationToken),
        };
    }

    internal async Task<int?> PromotedAsync(string name, CancellationToken cancellationToken) =>
        (await ReadAsync<PromotedVersion>(ModelFiles.Promoted(name), cancellationToken))?.Version;

    private async Task<T?> ReadAsync<T>(string path, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await store.ReadJsonAsync<T>(ModelFiles.Container, path, StoredJson.Options, cancellationToken);
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
        catch (DamagedObjectException e)
        {
            throw new StorageException($"{ModelFiles.Container}/{path} is corrupt. Train the model again, or delete this version.", e);
        }
    }

    private static NotFoundException Missing(string name, int version, IEnumerable<int> versions) =>
        new($"Model '{name}' has no version {version}. Available versions: {string.Join(", ", versions)}.");
}
