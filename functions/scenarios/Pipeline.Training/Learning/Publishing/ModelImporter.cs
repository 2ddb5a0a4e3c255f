using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Stores an ONNX file as a new version of a model.</summary>
internal sealed class ModelImporter(ModelPublisher publisher, IObjectStore store, TimeProvider time)
{
    private const string ImageColumn = "image";

    /// <inheritdoc cref="ModelLineage.Sources"/>
    public IReadOnlyList<string>? Sources { get; init; }

    /// <summary>Whether the job that wrote the file may have read earlier versions of those.</summary>
    public bool TravelsInTime { get; init; }

    /// <exception cref="SpecException">The file cannot be used, or the features or classes do not fit it.</exception>
    public async Task<ModelDocument> ImportAsync(string name, ModelImport request, CancellationToken ct, JobRun? run = null)
    {
        if (ModelName.Fault(name) is { } fault)
            throw Invalid("", fault);
        if (request.Onnx is not { Length: > 0 and <= ModelImport.MaxBytes })
            throw Invalid("/onnx", $"Must be an ONNX file of at most {ByteSize.Format(ModelImport.MaxBytes)}, in base64.");
        ModelDocument document;
        ImportedGraph graph;
        try
        {
            graph = new ImportedGraph(request.Onnx);
            document = Describe(name, graph, request);
            using var loaded = new OnnxPredictor(graph, document.Data);
        }
        catch (InvalidDataException e)
        {
            throw Invalid("/onnx", e.Message);
        }

        var spec = JsonSerializer.SerializeToElement(new { request.Features, request.Classes }, StoredJson.Options);
        var lineage = new ModelLineage(
            run?.JobId ?? "", run?.Run ?? Guid.NewGuid().ToString("n"), time.GetUtcNow(), 0, 0, 0, [], graph.Software, spec);
        lineage = lineage with { Sources = Sources, ReadAt = TravelsInTime ? DateTimeOffset.MinValue : null };
        document = document with { Version = await publisher.ClaimAsync(name, lineage, ct) };
        var metrics = new ModelMetrics(new EpochReport(0, 0, 0, new Dictionary<string, double>(), 0, 0, 0, 0, 0, 0, false), []);
        await WriteAsync(ModelFiles.Onnx, request.Onnx);
        await WriteAsync(ModelFiles.Metrics, JsonSerializer.SerializeToUtf8Bytes(metrics, ModelStore.Json));
        // Last, because it makes the version visible.
        await WriteAsync(ModelFiles.Document, JsonSerializer.SerializeToUtf8Bytes(document, ModelStore.Json));
        return document;

        Task WriteAsync(string file, byte[] content) => store.WriteAsync(
            ModelFiles.Container, ModelFiles.Folder(name, document.Version) + file, new MemoryStream(content), WriteCondition.None, ct);
    }

    private static ModelDocument Describe(string name, ImportedGraph graph, ModelImport request)
    {
        var columns = Columns(graph, request.Features);
        var classes = Classes(graph, request.Classes);
        var isText = !classes.All(c => int.TryParse(c, CultureInfo.InvariantCulture, out var number)
            && number.ToString(CultureInfo.InvariantCulture) == c);
        var image = Image(graph.Inputs[0], columns[0].Name, request);
        // With a fill value, a missing number is read as NaN instead of being refused.
        var features = columns.Where(_ => image is null).Select(column => new FeatureSpec(column.Name, null)
        {
            Categories = column.Type == "VARCHAR" ? [] : null,
            Fill = column.Type == "DOUBLE" && graph.Imputes ? 0 : null,
        });
        var data = new DataSpec(name, [.. features], image, new LabelSpec(graph.Scores.Name, classes, isText), null, null, 0, false);
        var loss = classes.Count > 0 ? "cross-entropy" : "mse";
        return new ModelDocument(name, 0, data, columns, new ModelSpec([]), loss, Math.Max(1, classes.Count), Scaling.None)
        {
            Imported = true,
        };
    }

    private static ImageSpec? Image(OnnxTensor input, string column, ModelImport request)
    {
        if (!input.IsImage)
            return request.Image is null ? null
                : throw Invalid("/image", $"The input {input} is not an image. Remove the options for images.");
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(JsonSerializer.SerializeToElement(request.Image ?? []), faults);
        var image = input.ToImage(column) with { Preprocessing = ImagePreprocessing.Read(reader) };
        reader.End();
        foreach (var (field, detail) in image.Preprocessing.FindFaults(image))
            reader.Fault(field, detail);
        return faults is [var first, ..] ? throw Invalid($"/image{first.Pointer}", first.Detail) : image;
    }

    private static List<ColumnSchema> Columns(ImportedGraph graph, IReadOnlyList<string>? features)
    {
        var isImage = graph.Inputs[0].IsImage;
        if (!isImage && graph.Inputs.Sum(input => (long)input.Width) > DataSpec.MaxFeatures)
            throw new InvalidDataException($"The model has more than {DataSpec.MaxFeatures:N0} features.");
        List<string> types = isImage ? ["BLOB"] : [.. graph.Inputs.SelectMany(input => Enumerable.Repeat(input.SqlType, input.Width))];
        features ??= isImage ? [ImageColumn] : types.Count == graph.Inputs.Count ? [.. graph.Inputs.Select(input => input.Name)] : [];
        if (features.Count != types.Count)
        {
            throw Invalid("/features", $"The model reads {types.Count} columns through {string.Join(", ", graph.Inputs.Take(5))}, but "
                + $"{features.Count} are named. Set 'features' (--features) to their names, in the order that it was trained with.");
        }
        CheckNames(features, "/features", StringComparer.OrdinalIgnoreCase);
        return [.. features.Zip(types, (feature, type) => new ColumnSchema(feature, type))];
    }

    private static IReadOnlyList<string> Classes(ImportedGraph graph, IReadOnlyList<string>? names)
    {
        var count = graph.Labels?.Count ?? graph.Scores.Width;
        if (graph.Label is not null && graph.Labels is null && count < 2)
            throw new InvalidDataException($"The output {graph.Label} is not a class. Only classifiers and regressions are supported.");
        if (count > LabelSpec.MaxClasses)
            throw new InvalidDataException($"The model has more than {LabelSpec.MaxClasses:N0} outputs.");
        if (names is null)
            return graph.Labels ?? [.. Enumerable.Range(0, count > 1 ? count : 0).Select(i => i.ToString(CultureInfo.InvariantCulture))];
        // A single output can be the score of the second of two classes.
        var expected = count == 1 && graph.Labels is null ? 2 : count;
        if (names.Count is < 2 or > LabelSpec.MaxClasses || (expected > 0 && names.Count != expected))
            throw Invalid("/classes", $"The model has {Math.Max(2, expected)} classes, but {names.Count} are named.");
        CheckNames(names, "/classes", StringComparer.Ordinal);
        return names;
    }

    private static void CheckNames(IReadOnlyList<string> names, string pointer, StringComparer comparer)
    {
        if (names.Any(name => string.IsNullOrWhiteSpace(name) || name.Length > 255 || name.Any(char.IsControl)))
            throw Invalid(pointer, "Each name must have 1 to 255 characters, and no control characters.");
        if (names.GroupBy(name => name, comparer).FirstOrDefault(group => group.Count() > 1) is { } duplicate)
            throw Invalid(pointer, $"'{duplicate.Key}' is named twice.");
    }

    private static SpecException Invalid(string pointer, string detail) => new(pointer, detail, ProblemTypes.InvalidRequest);
}
