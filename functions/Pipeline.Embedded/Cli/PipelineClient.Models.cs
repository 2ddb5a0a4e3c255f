using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>A model and its versions.</summary>
    public Task<ModelView> GetModelAsync(string name, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, ModelPath(name, null), null, CliJson.Default.ModelView, cancellationToken);

    /// <summary>The definition of a model version: its <c>model.json</c>.</summary>
    public Task<JsonObject> GetModelVersionAsync(string name, int version, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, ModelPath(name, version), null, CliJson.Default.JsonObject, cancellationToken);

    /// <summary>Imports an ONNX file; returns the definition of the new version.</summary>
    public Task<JsonObject> ImportModelAsync(string name, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, $"{ModelPath(name, null)}/import", Json(request), CliJson.Default.JsonObject, cancellationToken);

    /// <summary>Makes a version the default.</summary>
    public Task PromoteModelAsync(string name, int version, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, $"{ModelPath(name, version)}/promote", null, cancellationToken);

    /// <summary>Deletes a version, or the whole model.</summary>
    public Task DeleteModelAsync(string name, int? version, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, ModelPath(name, version), null, cancellationToken);

    private string ModelPath(string name, int? version) =>
        string.Create(CultureInfo.InvariantCulture, $"api/models/{Segment(name, "model name")}{(version is null ? "" : "/")}{version}");
}
