using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>Completes specs that refer to something stored, before they are checked and accepted.</summary>
internal interface ISpecExpander
{
    /// <summary>The complete spec; null if the spec stays as it is. A job that is no workflow's step may become a workflow.</summary>
    Task<JsonObject?> ExpandAsync(JobSpec spec, bool isStep, CancellationToken ct);
}
