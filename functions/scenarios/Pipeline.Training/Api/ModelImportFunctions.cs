using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The HTTP API that imports models.</summary>
public sealed class ModelImportFunctions(ModelPublisher publisher, IObjectStore store, TimeProvider time)
{
    private const int MaxRequestBytes = ModelImport.MaxBytes / 3 * 4 + (4 << 20);

    /// <summary>Imports an ONNX file as a new version of a model.</summary>
    [Function("ImportModel")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(ModelImport))]
    [Answers(200, typeof(ModelDocument))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> ImportAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/models/{name}/import")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var body = Parse(await Responses.ReadBodyAsync(request, MaxRequestBytes, cancellationToken));
        return Responses.Ok(await new ModelImporter(publisher, store, time).ImportAsync(name, body, cancellationToken));
    }

    private static ModelImport Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<ModelImport>(json.Span, Responses.Json) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new SpecException("",
                "Send a JSON object with 'onnx' (the file in base64), and optionally 'features', 'classes' and 'image'.",
                ProblemTypes.InvalidRequest);
        }
    }
}
