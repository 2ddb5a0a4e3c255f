using Microsoft.DurableTask;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>The shim's context, but with an input that the orchestrator may read as any type, as in the Functions worker.</summary>
internal sealed class JsonInputContext(TaskOrchestrationContext inner, string? input, ILoggerFactory loggers) : TaskOrchestrationContext
{
    public override TaskName Name => inner.Name;

    public override string InstanceId => inner.InstanceId;

    public override ParentOrchestrationInstance? Parent => inner.Parent;

    public override DateTime CurrentUtcDateTime => inner.CurrentUtcDateTime;

    public override bool IsReplaying => inner.IsReplaying;

    public override string Version => inner.Version;

    protected override ILoggerFactory LoggerFactory => loggers;

    public override T GetInput<T>() => PayloadCodec.Converter.Deserialize<T>(input)!;

    public override Task<TResult> CallActivityAsync<TResult>(TaskName name, object? input = null, TaskOptions? options = null) =>
        inner.CallActivityAsync<TResult>(name, input, WithoutRetryOfCrashes(options));

    public override Task<TResult> CallSubOrchestratorAsync<TResult>(
        TaskName orchestratorName, object? input = null, TaskOptions? options = null) =>
        inner.CallSubOrchestratorAsync<TResult>(orchestratorName, input, options);

    public override Task CreateTimer(DateTime fireAt, CancellationToken cancellationToken) => inner.CreateTimer(fireAt, cancellationToken);

    public override Task<T> WaitForExternalEvent<T>(string eventName, CancellationToken cancellationToken = default) =>
        inner.WaitForExternalEvent<T>(eventName, cancellationToken);

    public override void SendEvent(string instanceId, string eventName, object payload) => inner.SendEvent(instanceId, eventName, payload);

    public override void SetCustomStatus(object? customStatus) => inner.SetCustomStatus(customStatus);

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true) =>
        inner.ContinueAsNew(newInput, preserveUnprocessedEvents);

    public override void ContinueAsNew(ContinueAsNewOptions options) => inner.ContinueAsNew(options);

    public override Guid NewGuid() => inner.NewGuid();

    // A retry is a new message, which would kill members again.
    private static TaskOptions? WithoutRetryOfCrashes(TaskOptions? options) => options?.Retry?.Policy is not { } policy ? options
        : options with
        {
            Retry = new RetryPolicy(
                policy.MaxNumberOfAttempts, policy.FirstRetryInterval, policy.BackoffCoefficient, policy.MaxRetryInterval,
                policy.RetryTimeout)
            {
                HandleFailure = failure => failure.ErrorType != JobOrchestration.CrashError && Handles(policy, failure),
            },
        };

#pragma warning disable CS0618 // Only this obsolete property reads the handler that HandleFailure sets.
    private static bool Handles(RetryPolicy policy, TaskFailureDetails failure) =>
        policy.Handle(new DurableTask.Core.Exceptions.TaskFailedException { FailureDetails = ToEngine(failure) });
#pragma warning restore CS0618

    private static DurableTask.Core.FailureDetails? ToEngine(TaskFailureDetails? failure) => failure is null ? null
        : new(failure.ErrorType, failure.ErrorMessage, failure.StackTrace, ToEngine(failure.InnerFailure), isNonRetriable: false);
}
