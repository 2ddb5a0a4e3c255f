using System.Globalization;
using System.Text.Json;
using Pipeline.Training;

namespace Pipeline.Client;

public partial class PipelineClient
{
    /// <summary>Lists all models and their versions.</summary>
    public Task<ModelView[]> ListModelsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, "api/models", null, ClientJson.Default.ModelViewArray, cancellationToken);

    /// <summary>Gets a model's predictions for the given rows, in the same order.</summary>
    /// <param name="model">The model.</param>
    /// <param name="rows">Objects with a property for each feature; images are base64.</param>
    /// <param name="version">The model version; null for the version in use.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public Task<PredictionAnswer> PredictAsync<T>(string model, IEnumerable<T> rows, int? version = null, CancellationToken cancellationToken = default) => SendAsync(
        HttpMethod.Post,
        string.Create(CultureInfo.InvariantCulture, $"api/models/{Segment(model, "model name")}/predict{(version is null ? "" : $"?version={version}")}"),
        Json(JsonSerializer.SerializeToUtf8Bytes(new { rows }, s_rows)), ClientJson.Default.PredictionAnswer, cancellationToken);

    /// <summary>Writes a file of a model to a stream.</summary>
    /// <param name="model">The model.</param>
    /// <param name="version">The model version.</param>
    /// <param name="file">The file, for example <c>model.onnx</c>.</param>
    /// <param name="target">The stream to write to.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    public Task SaveModelFileAsync(string model, int version, string file, Stream target, CancellationToken cancellationToken = default) =>
        SaveAsync(string.Create(CultureInfo.InvariantCulture, $"api/models/{Segment(model, "model name")}/{version}/files/{Segment(file, "file name")}"), target, cancellationToken);
}
