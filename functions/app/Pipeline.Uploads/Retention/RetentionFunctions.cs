using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The HTTP API of how long datasets keep their rows.</summary>
public sealed class RetentionFunctions(DatasetRetention retention)
{
    private const int MaxBytes = 64 * 1024;

    private static readonly TimeSpan s_longest = TimeSpan.FromDays(36_500);

    /// <summary>Shows a dataset's retention period.</summary>
    [Function("GetDatasetRetention")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(RetentionView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/retention")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(View(await retention.FindAsync(name, cancellationToken)
                ?? throw new NotFoundException($"The dataset '{name}' has no retention period: its rows never expire.")));

    /// <summary>Sets a dataset's retention period, based on a time column: <c>{"column": "time", "keep": "365d"}</c>.</summary>
    [Function("PutDatasetRetention")]
    [RequiresRole(Role.Operator)]
    [Takes(typeof(RetentionView))]
    [Answers(200, typeof(RetentionView))]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/retention")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var wanted = Read(await Responses.ReadBodyAsync(request, MaxBytes, cancellationToken));
        await retention.SetAsync(name, wanted, cancellationToken);
        return Responses.Ok(View(wanted));
    }

    /// <summary>Removes a dataset's retention period, so its rows never expire.</summary>
    [Function("DeleteDatasetRetention")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}/retention")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await retention.SetAsync(name, null, cancellationToken);
        return new NoContentResult();
    }

    private static RowRetention Read(ReadOnlyMemory<byte> json)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(json, MaxBytes), faults);
        var column = reader.Text("column", required: true, about: "The column that holds each row's time.");
        var keep = reader.Time("keep", TimeSpan.FromDays(1), s_longest, "How long a row is retained after that time, such as 365d.");
        if (keep is null && faults.Count == 0)
            reader.Fault("keep", "Specify the retention period, such as 365d.");
        reader.End();
        return faults.Count == 0 ? new RowRetention(column!, keep!.Value) : throw new SpecException(faults);
    }

    private static RetentionView View(RowRetention retention) => new(retention.Column, Duration.Format(retention.Keep));
}

/// <summary>A dataset's retention period.</summary>
/// <param name="Column">The column that holds each row's time.</param>
/// <param name="Keep">How long a row is retained after that time, such as <c>365d</c>.</param>
internal sealed record RetentionView(string Column, string Keep);
