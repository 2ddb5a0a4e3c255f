using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <inheritdoc/>
internal sealed class OnnxModelFiles(IServiceProvider services, IObjectStore store, TimeProvider time) : IModelFiles
{
    public string? FaultOfName(string name) => ModelName.Fault(name);

    public async Task<ObjectInfo> FindOnnxAsync(string model, CancellationToken cancellationToken)
    {
        var (name, version) = ModelName.Split(model);
        var document = await services.GetRequiredService<ModelStore>().OpenAsync(name, version, cancellationToken);
        return await store.FindAsync(ModelFiles.Container, ModelFiles.Folder(name, document.Version) + ModelFiles.Onnx, cancellationToken)
            ?? throw new NotFoundException($"Model '{name}/{document.Version}' has no ONNX file. Train or import it again.");
    }

    public async Task<int> ImportAsync(
        string name, string path, IReadOnlyList<string>? features, IReadOnlyList<string>? classes, ImageSteps? image, JobRun run,
        CancellationToken cancellationToken)
    {
        if ((await store.FindAsync(JobFiles.Container, path, cancellationToken))?.Length > ModelImport.MaxBytes)
            throw new SpecException("/output/files", $"A model's ONNX file may have at most {ByteSize.Format(ModelImport.MaxBytes)}.");
        var request = new ModelImport(await store.ReadAllAsync(JobFiles.Container, path, cancellationToken), features, classes)
        {
            Image = image?.ToJson(),
        };
        var use = await services.GetRequiredService<JobService>().FindUseAsync(run.JobId, cancellationToken);
        var importer = new ModelImporter(services.GetRequiredService<ModelPublisher>(), store, time)
        {
            Sources = use?.Inputs.Where(input => !DataUse.IsResult(input)).ToList(),
            TravelsInTime = use?.TravelsInTime == true,
        };
        return (await importer.ImportAsync(name, request, cancellationToken, run)).Version;
    }
}
