using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Models as ONNX files, for jobs whose programs read or write one.</summary>
internal interface IModelFiles
{
    /// <summary>What is wrong with a model's name; null if nothing is.</summary>
    string? FaultOfName(string name);

    /// <summary>The file of a model's version in use, or of <c>NAME/VERSION</c>.</summary>
    /// <exception cref="NotFoundException">There is none.</exception>
    Task<ObjectInfo> FindOnnxAsync(string model, CancellationToken cancellationToken);

    /// <summary>Makes a version of a file in the container of jobs. Done twice for a run, it is the same version.</summary>
    /// <exception cref="SpecException">The file cannot be used.</exception>
    Task<int> ImportAsync(
        string name, string path, IReadOnlyList<string>? features, IReadOnlyList<string>? classes, ImageSteps? image, JobRun run,
        CancellationToken cancellationToken);
}
