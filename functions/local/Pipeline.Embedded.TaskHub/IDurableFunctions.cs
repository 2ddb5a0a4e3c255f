using Microsoft.DurableTask;

namespace Pipeline.Embedded.Durable;

/// <summary>
/// The only way in which the task hub runs an app's functions. Names are found without regard to case.
/// </summary>
internal interface IDurableFunctions
{
    /// <summary>The orchestrators, for the text of an error that names an unknown one.</summary>
    IReadOnlyCollection<string> OrchestratorNames { get; }

    bool HasOrchestrator(string name);

    bool HasActivity(string name);

    bool HasEntity(string name);

    /// <summary>
    /// Runs the orchestrator function, through the app's middleware, with this context. The task is that of the function itself and
    /// carries its boxed result, or null if it has none.
    /// </summary>
    Task<object?> RunOrchestratorAsync(string name, TaskOrchestrationContext context);

    /// <summary>Runs an activity function; input and result are JSON texts.</summary>
    Task<string?> RunActivityAsync(string name, string instanceId, string? serializedInput, CancellationToken cancellationToken);

    /// <summary>
    /// Runs an entity function. Request and answer are the official host's messages, EntityBatchRequest and EntityBatchResult, as base64;
    /// the answer is empty if the function has not dispatched the operations.
    /// </summary>
    Task<string> RunEntityAsync(string name, string request);
}
