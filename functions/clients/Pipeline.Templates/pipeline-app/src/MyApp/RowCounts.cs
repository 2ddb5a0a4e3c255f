using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Api;
using Pipeline.Storage;

namespace MyApp;

/// <summary>An HTTP function: GET /api/rows/NAME describes a dataset.</summary>
public sealed class RowCounts(DatasetCatalog datasets)
{
    [Function("CountRows")]
    [RequiresRole(Role.Reader)]
    public async Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/rows/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
        Responses.Ok(await datasets.DescribeAsync(name, cancellationToken));
}
