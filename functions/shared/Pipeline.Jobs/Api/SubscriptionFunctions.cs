using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The HTTP API of subscriptions.</summary>
public sealed class SubscriptionFunctions(JobService jobs, IObjectStore store)
{
    private readonly SubscriptionStore _subscriptions = new(jobs, store);

    /// <summary>Lists subscriptions with their triggers and last jobs.</summary>
    [Function("ListSubscriptions")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(SubscriptionList))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/subscriptions")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var (all, views) = (await _subscriptions.ListAsync(cancellationToken), new List<SubscriptionView>());
        foreach (var subscription in all)
        {
            if (await _subscriptions.IsVisibleAsync(subscription, cancellationToken))
                views.Add(await _subscriptions.ViewAsync(subscription, all, cancellationToken));
        }
        return Responses.Ok(new SubscriptionList(views));
    }

    /// <summary>Creates or replaces a subscription: its spec runs whenever a dataset that it reads changes. 201 or 200.</summary>
    [Function("PutSubscription")]
    [RequiresRole(Role.Submitter)]
    [Takes(Spec = "job")]
    [Answers(201, typeof(SubscriptionView))]
    [Answers(200, typeof(SubscriptionView))]
    [MayFail(ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> PutAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/subscriptions/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        var json = await Responses.ReadBodyAsync(request, SpecJson.MaxBytes, cancellationToken);
        var (view, isNew) = await _subscriptions.PutAsync(name, json, cancellationToken);
        return Responses.Ok(view, isNew ? StatusCodes.Status201Created : StatusCodes.Status200OK);
    }

    /// <summary>Deletes a subscription. Its jobs are retained.</summary>
    [Function("DeleteSubscription")]
    [DefersAudit]
    [RequiresRole(Role.Submitter)]
    [Answers(204)]
    public async Task<IActionResult> DeleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/subscriptions/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        await _subscriptions.DeleteAsync(name, cancellationToken);
        return new NoContentResult();
    }
}
