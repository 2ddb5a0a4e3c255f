using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Receives the local files of command jobs.</summary>
public sealed class SnapshotFunctions(IServiceProvider services)
{
    private const string Route = "api/command-files";
    private const string AboutPrivate = "1: in the caller's own area.";

    private SnapshotStore Snapshots => services.GetRequiredService<SnapshotStore>();

    /// <summary>Returns what the command line must know before it sends a command job's files.</summary>
    [Function("GetSnapshotSettings")]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(SnapshotSettings))]
    public Task<IActionResult> GetAsync([HttpTrigger(AuthorizationLevel.Function, "get", Route = Route)] HttpRequest request)
    {
        var acceptsPasses = services.GetRequiredService<InPlaceAccess>().PassFolder is not null;
        var platform = services.GetRequiredService<AppPlatform>().Name;
        var labels = TaskPlacement.LabelsOf(services.GetService<IConfiguration>());
        return Task.FromResult<IActionResult>(
            Responses.Ok(new SnapshotSettings(Caller.Current?.Name, SnapshotStore.PrivateArea, acceptsPasses, platform, labels)));
    }

    /// <summary>Stores the list of a command job's local files, and returns which of their chunks the app lacks.</summary>
    [Function("AddSnapshot")]
    [RequiresRole(Role.Submitter)]
    [Takes("application/octet-stream")]
    [Query("private", AboutPrivate, 0, 1, 0)]
    [Answers(200, typeof(SnapshotReceipt))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.StorageFull)]
    public async Task<IActionResult> AddAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = Route)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var json = await Responses.ReadBodyAsync(request, Manifest.MaxBytes, cancellationToken);
        var receipt = await Snapshots.AddAsync(AreaOf(request), json, cancellationToken);
        // 'plan' runs without a task hub.
        if (client is not null)
            await services.GetRequiredService<SnapshotRetention>().SweepIfDueAsync(client, cancellationToken);
        return Responses.Ok(receipt);
    }

    /// <summary>Stores a chunk of a command job's local files under its checksum.</summary>
    [Function("AddSnapshotChunk")]
    [RequiresRole(Role.Submitter)]
    [NotAudited("The list of the files is recorded.")]
    [Takes("application/octet-stream")]
    [Query("private", AboutPrivate, 0, 1, 0)]
    [Answers(204)]
    [MayFail(ProblemTypes.StorageFull)]
    public async Task<IActionResult> AddChunkAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = Route)] HttpRequest request, CancellationToken cancellationToken)
    {
        var content = await Responses.ReadBodyAsync(request, Manifest.ChunkBytes, cancellationToken);
        await Snapshots.AddChunkAsync(AreaOf(request), content, cancellationToken);
        return new NoContentResult();
    }

    private static string AreaOf(HttpRequest request) =>
        Responses.Number(request.Query, "private", 0, 1) == 1 ? SnapshotStore.PrivateArea : SnapshotStore.SharedArea;
}

/// <summary>How a caller sends files to an app.</summary>
/// <param name="User">The caller's name.</param>
/// <param name="PrivateArea">The name of the caller's own area. Reserving it as a copy makes the jobs that use it private.</param>
/// <param name="AcceptsPasses">Whether the app runs jobs in place for a user who can write to its folder.</param>
/// <param name="Platform">Linux, macOS or Windows. An app that does not report it runs programs only on Linux.</param>
/// <param name="Labels">The labels of the instance that responds. A job that requires others runs elsewhere.</param>
internal sealed record SnapshotSettings(
    string? User, string PrivateArea, bool AcceptsPasses, string? Platform = null, IReadOnlyList<string>? Labels = null)
{
    /// <summary>Whether that instance could run a job that requires some labels.</summary>
    public bool HasLabels(IEnumerable<string> required) => Labels is null || TaskPlacement.Satisfies(Labels, required);
}

/// <summary>A stored list of files.</summary>
/// <param name="Snapshot">Its name, for a spec.</param>
/// <param name="Missing">The checksums of the chunks that must still be sent.</param>
internal sealed record SnapshotReceipt(string Snapshot, IReadOnlyList<string> Missing);
