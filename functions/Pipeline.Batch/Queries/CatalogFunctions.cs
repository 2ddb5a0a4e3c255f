using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The tables that queries can name, for tools that browse them.</summary>
public sealed class CatalogFunctions(DatasetCatalog datasets, DirectQueries queries, JobService jobs)
{
    private const int ParallelReads = 8;

    /// <summary>Lists all datasets and views with their columns.</summary>
    [Function("GetCatalog")]
    [RequiresRole(Role.Analyst)]
    [Answers(200, typeof(IReadOnlyList<CatalogTable>))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/catalog")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var views = await ViewFiles.ListAsync(datasets.Store, cancellationToken).ToListAsync(cancellationToken);
        var tables = (await datasets.ListAsync(cancellationToken)).Select(table => new CatalogTable(table.Name, "table", [], table.Bytes))
            .Concat(views.Select(name => new CatalogTable(name, "view", [], 0))).OrderBy(t => t.Name, StringComparer.Ordinal).ToArray();
        await Parallel.ForAsync(
            0, tables.Length, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellationToken },
            async (i, ct) => tables[i] = await DescribeAsync(tables[i], ct));
        return Responses.Ok(tables);
    }

    private async Task<CatalogTable> DescribeAsync(CatalogTable table, CancellationToken ct)
    {
        try
        {
            if (table.Kind == "view")
            {
                table = table with { Query = (await ViewFiles.FindAsync(datasets.Store, table.Name, ct))?.Query };
                var json = await QuerySpec.MakeAsync($"FROM {SqlText.Name(table.Name)}", "query", [], datasetOf: null, ct);
                var (spec, _) = await jobs.ExpandAsync(jobs.Read(json), ct, isStep: true);
                return table with { Columns = await queries.DescribeAsync(spec, ct) };
            }

            var columns = (await datasets.FindAsync(table.Name, ct)).Columns;
            table = table with { Columns = [.. columns.Select(column => new ResultColumn(column.Name, column.Type))] };
            return ViewState.Of(await datasets.Log.FindAsync(table.Name, ct)) is { } view
                ? table with { Kind = "materialized view", Query = view.Query } : table;
        }
        catch (Exception e) when (e is SpecException or SqlException or StorageException { IsUnavailable: false })
        {
            // One table must not hide the others.
            return table with { Fault = e.Message };
        }
    }
}
