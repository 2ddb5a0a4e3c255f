using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The work of requests that run in the background.</summary>
public sealed class OperationActivities(DatasetWriter writer, DatasetRemover remover, FileParts parts, ImportReceipts receipts)
{
    // In characters. Escaped, a body of this length still fits into an activity's output.
    private const int MaxBodyLength = 3_500;

    /// <summary>Assembles the file or deletes the dataset. Transient errors are thrown, so that it is retried.</summary>
    [Function(nameof(RunOperation))]
    public async Task<OperationResponse> RunOperation([ActivityTrigger] DatasetOperation operation, CancellationToken cancellationToken)
    {
        try
        {
            if (operation.Path is null)
            {
                await remover.RemoveAsync(operation.Dataset, cancellationToken);
                return new OperationResponse(StatusCodes.Status204NoContent);
            }

            var file = await ReceiverOf(operation).AssembleAsync(canImport: true, cancellationToken);
            var response = Of(Responses.Ok(file, StatusCodes.Status201Created));
            return response.Body!.Length <= MaxBodyLength ? response : Of(Responses.Ok(file with { Columns = null }, response.Status));
        }
        catch (NotFoundException) when (operation.Path is null)
        {
            return new OperationResponse(StatusCodes.Status204NoContent); // An earlier attempt has deleted it.
        }
        catch (Exception e)
            when (Responses.ProblemOf(e) is ContentResult { StatusCode: not StatusCodes.Status503ServiceUnavailable } result)
        {
            var problem = JsonSerializer.Deserialize<Problem>(result.Content!, Responses.Json)!;
            return Of(result.Content!.Length <= MaxBodyLength ? result
                : Responses.Problem(problem.Type, problem.Status, problem.Detail[..Math.Min(problem.Detail.Length, MaxBodyLength / 2)]));
        }
    }

    /// <summary>Removes the parts of a file that has been assembled.</summary>
    [Function(nameof(RemoveUploadParts))]
    public Task RemoveUploadParts([ActivityTrigger] DatasetOperation operation, CancellationToken cancellationToken) =>
        parts.RemoveAsync(operation.Dataset, ReceiverOf(operation).Sha256!, cancellationToken);

    private FileReceiver ReceiverOf(DatasetOperation operation) =>
        new(writer, parts, receipts, operation.Dataset, operation.Path!, new QueryCollection(QueryHelpers.ParseQuery(operation.Query)));

    private static OperationResponse Of(IActionResult result)
    {
        var content = (ContentResult)result;
        return new OperationResponse(content.StatusCode!.Value, content.ContentType, content.Content);
    }
}
