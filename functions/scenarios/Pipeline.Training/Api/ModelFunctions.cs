using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Training;

/// <summary>The HTTP API of models.</summary>
public sealed class ModelFunctions(ModelStore models, PredictionService predictions)
{
    // A few hundred photographs, or ten thousand rows of numbers.
    private const int MostBytes = 32 * 1024 * 1024;

    /// <summary>Lists the models.</summary>
    [Function("ListModels")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(IReadOnlyList<ModelView>))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/models")] HttpRequest request,
        CancellationToken cancellationToken) => Responses.Ok(await models.ListAsync(cancellationToken));

    /// <summary>Returns a model and its versions.</summary>
    [Function("GetModel")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ModelView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/models/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.Ok(await models.GetAsync(name, cancellationToken));

    /// <summary>Returns the definition of a model version.</summary>
    [Function("GetModelVersion")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(ModelDocument))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> GetVersionAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/models/{name}/{version:int}")] HttpRequest request,
        string name,
        int version,
        CancellationToken cancellationToken) => Responses.Ok(await models.OpenAsync(name, version, cancellationToken));

    /// <summary>Downloads a file of a model version, such as <c>model.onnx</c>.</summary>
    [Function("GetModelFile")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Export)]
    [Answers(200, "application/octet-stream")]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> GetFileAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/models/{name}/{version:int}/files/{file}")] HttpRequest request,
        string name,
        int version,
        string file,
        CancellationToken cancellationToken) =>
        new FileStreamResult(await models.OpenFileAsync(name, version, file, cancellationToken), "application/octet-stream");

    /// <summary>Promotes a version, making it the default when no version is specified.</summary>
    /// <remarks>The caller needs ALL on the model, as its owner has.</remarks>
    [Function("PromoteModel")]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(ModelView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict)]
    public async Task<IActionResult> PromoteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/models/{name}/{version:int}/promote")] HttpRequest request,
        string name,
        int version,
        CancellationToken cancellationToken)
    {
        // A missing model is not found, rather than forbidden.
        await models.GetAsync(name, cancellationToken);
        await models.EnsureMayPromoteAsync(name, "", cancellationToken);
        return Responses.Ok(await models.PromoteAsync(name, version, cancellationToken));
    }

    /// <summary>Deletes a model and all its versions.</summary>
    [Function("DeleteModel")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/models/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await models.DeleteAsync(name, null, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Deletes a model version.</summary>
    [Function("DeleteModelVersion")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict)]
    public async Task<IActionResult> DeleteVersionAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/models/{name}/{version:int}")] HttpRequest request,
        string name,
        int version,
        CancellationToken cancellationToken)
    {
        await models.DeleteAsync(name, version, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Returns a model's predictions for one or more rows.</summary>
    [Function("Predict")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Takes(typeof(System.Text.Json.JsonElement))]
    [Query("version", "The model version. Default: the promoted version, or else the latest.", 0, int.MaxValue)]
    [Query("explain", "1 adds the features that moved each prediction most.", 0, 1)]
    [Answers(200, typeof(PredictionAnswer))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> PredictAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/models/{name}/predict")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var version = (int?)Responses.Number(request.Query, "version", 0, int.MaxValue);
        var explains = Responses.Number(request.Query, "explain", 0, 1) == 1;
        var body = SpecJson.Parse(await Responses.ReadBodyAsync(request, MostBytes, cancellationToken), MostBytes);
        return Responses.Ok(await predictions.PredictAsync(name, version, body, explains, cancellationToken));
    }
}
