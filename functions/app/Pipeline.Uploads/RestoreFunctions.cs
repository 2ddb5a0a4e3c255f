using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Restores earlier versions of datasets.</summary>
public sealed class RestoreFunctions(IObjectStore store, DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>Makes an earlier version of a dataset the latest, by a new commit. The versions in between stay readable.</summary>
    /// <remarks>The caller needs ALL on the dataset, as its owner has.</remarks>
    [Function("RestoreDataset")]
    [RequiresRole(Role.Submitter)]
    [Query("version", "The version to restore.", 0, int.MaxValue, Required = true)]
    [Answers(200, typeof(DatasetView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> RestoreAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/datasets/{name}/restore")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var version = Responses.Number(request.Query, "version", 0) ?? throw new SpecException(
            "", "Add ?version=N. The dataset's history lists its versions.", ProblemTypes.InvalidRequest);
        if (!await datasets.Access.ManagesAsync(DataUse.Dataset(name), cancellationToken))
            throw new SpecException("", $"Restoring '{name}' needs ALL on it, or the operator role.", ProblemTypes.Forbidden);
        var notices = ReadWarnings.Collect();
        var table = await new TableRestore(store, datasets, tables).RestoreAsync(new DatasetVersion(name, version), cancellationToken);
        return await CommitResponse.CreateAsync(table, NotifyAndDescribeAsync, notices: notices.All);

        async Task<DatasetView> NotifyAndDescribeAsync()
        {
            if (table is not null && request.HttpContext.RequestServices?.GetService<IRowReviewer>() is { } reviewer)
                await reviewer.ReviewAsync(table, cancellationToken);
            await SuccessMarkers.WriteAsync(store, name, cancellationToken);
            return await datasets.DescribeAsync(name, cancellationToken);
        }
    }
}
