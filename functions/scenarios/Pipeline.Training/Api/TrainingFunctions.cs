using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The HTTP API of trainings that run.</summary>
public sealed class TrainingFunctions(JobService jobs, TrainingHistory history)
{
    /// <summary>Returns the loss and metrics of each epoch, including while the job is running.</summary>
    [Function("GetTrainingEpochs")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(TrainingCurves))]
    public async Task<IActionResult> EpochsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/jobs/{id}/epochs")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) =>
            Responses.Ok(await history.ReadAsync(await jobs.GetAsync(client, id, "training", cancellationToken), cancellationToken));

    /// <summary>Changes the number of workers, starting at the next checkpoint. Returns 202.</summary>
    [Function("ResizeTraining")]
    [RequiresRole(Role.Submitter)]
    [Takes(typeof(WorkersRequest))]
    [Answers(202, typeof(WorkersAnswer))]
    [MayFail(ProblemTypes.Conflict)]
    public async Task<IActionResult> ResizeAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/jobs/{id}/workers")] HttpRequest request,
        string id,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken)), faults);
        var workers = reader.Integer("workers", 1, TrainingSpec.MostWorkers, required: true, about: "Number of workers from the next checkpoint on.");
        reader.End();
        if (faults.Count > 0)
            throw new SpecException(faults, ProblemTypes.InvalidRequest);
        await jobs.TellAsync(client, id, "training", TrainingOrchestrator.WorkersEvent, (int)workers!.Value, cancellationToken);
        return Responses.Ok(new WorkersAnswer(id, (int)workers.Value), StatusCodes.Status202Accepted);
    }
}
