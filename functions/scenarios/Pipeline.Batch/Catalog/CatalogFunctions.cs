using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The tables that queries can name, for tools that browse them.</summary>
public sealed class CatalogFunctions(DatasetCatalog datasets, DirectQueries queries, JobService jobs)
{
    private readonly CatalogReader _catalog = new(datasets, queries, jobs);

    /// <summary>Lists all datasets and views with their columns, constraints and comments.</summary>
    [Function("GetCatalog")]
    [RequiresRole(Role.Analyst)]
    [Query(SqlSession.IdField, "Adds the temporary tables of this session.")]
    [Query(QueryTransaction.Field, "Leaves out the tables that this transaction has dropped.")]
    [Query("table", "Lists only the dataset or view of this name.")]
    [Answers(200, typeof(IReadOnlyList<CatalogTable>))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/catalog")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var session = (string?)request.Query[SqlSession.IdField];
        if (session is not null && !SqlSession.IsId(session))
            throw new SpecException("", "'session' must be 32 hex digits.", ProblemTypes.InvalidRequest);
        var reader = await ReaderAsync(request, cancellationToken);
        return Responses.Ok(await reader.ListAsync(new SqlSession(Id: session), request.Query["table"], cancellationToken));
    }

    /// <summary>Arranges a table's delivered files by folder and day, with the gaps between them.</summary>
    [Function("GetDatasetDeliveries")]
    [RequiresRole(Role.Reader)]
    [Query("until", "The last day, such as 2026-11-30; by default the last that has a file. The response has up to 31 periods.")]
    [Answers(200, typeof(DeliveriesView))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> DeliveriesAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/deliveries")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        DateOnly? until = null;
        if ((string?)request.Query["until"] is { } text)
        {
            until = DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) ? day
                : throw new SpecException("", "'until' must be a day, such as 2026-11-30.", ProblemTypes.InvalidRequest);
        }
        var files = await new LoadHistory(datasets.ForStatement()).DeliveredAsync(name, cancellationToken);
        return Responses.Ok(DeliveryCalendar.Of(files, until));
    }

    /// <summary>Lists the SQL schemas.</summary>
    [Function("GetCatalogSchemas")]
    [RequiresRole(Role.Analyst)]
    [Query(QueryTransaction.Field, "Lists them as this transaction sees them.")]
    [Answers(200, typeof(IReadOnlyList<CatalogSchema>))]
    public async Task<IActionResult> ListSchemasAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/catalog/schemas")] HttpRequest request,
        CancellationToken cancellationToken) =>
        Responses.Ok(await (await ReaderAsync(request, cancellationToken)).SchemasAsync(cancellationToken));

    private async Task<CatalogReader> ReaderAsync(HttpRequest request, CancellationToken ct)
    {
        var id = (string?)request.Query[QueryTransaction.Field];
        if (id is not null && !TransactionId.IsValid(id))
            throw new SpecException("", "'transaction' must be 16 hex digits.", ProblemTypes.InvalidRequest);
        return _catalog.In(id is null ? null : (await QueryTransaction.OpenAsync(request.HttpContext, id, ct)).BeginReading());
    }
}
