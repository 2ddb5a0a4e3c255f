using System.Diagnostics.CodeAnalysis;
using DurableTask.Core;
using DurableTask.Core.Exceptions;
using Microsoft.DurableTask;
using TaskFailedException = Microsoft.DurableTask.TaskFailedException;

namespace Pipeline.Embedded.Durable;

/// <summary>Failures as the official engine throws them: with one of its own exceptions within, which carries the details.</summary>
internal static class EngineFailures
{
    /// <summary>What an orchestrator gets for a task that has failed.</summary>
    public static TaskFailedException Of(string name, int taskId, TaskFailureDetails details) =>
        new(name, taskId, new DurableTask.Core.Exceptions.TaskFailedException(details.ErrorMessage) { FailureDetails = Details(details) });

    /// <summary>An orchestrator did something else on replay than its history says that it did.</summary>
    public static NonDeterministicOrchestrationException NonDeterministic(string message) => new(message)
    {
        FailureDetails = new FailureDetails(typeof(NonDeterministicOrchestrationException).FullName!, message, null, null, isNonRetriable: true),
    };

    /// <summary>An instance of that id is running, or has a status that the start forbids.</summary>
    public static OrchestrationAlreadyExistsException AlreadyExists(string instanceId) =>
        new($"An Orchestration instance with the ID {instanceId} already exists.");

    [return: NotNullIfNotNull(nameof(details))]
    private static FailureDetails? Details(TaskFailureDetails? details) => details is null
        ? null
        : new FailureDetails(details.ErrorType, details.ErrorMessage, details.StackTrace, Details(details.InnerFailure), isNonRetriable: false);
}
