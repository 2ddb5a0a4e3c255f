using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Jobs that collect or erase what the app has of somebody. Their specs do not say who that is.</summary>
internal sealed class SubjectJobKind(SubjectVault vault) : IJobKind
{
    /// <summary>What specs call it.</summary>
    public const string Name = SubjectJobs.Kind;

    public const string Export = "export";
    public const string Forget = "forget";

    private static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Name,
            "Exports or erases the data stored about a person. Started by POST /api/subjects/export and /api/subjects/forget.");
        public static readonly SpecField<string?> Action = Table.Choice("action", [Export, Forget], "The action.", required: true);
        public static readonly SpecField<string?> Request = Table.Text("request",
            "The id of the stored request with the value to search for; deleted when the job ends.", required: true, maxLength: 100);
        public static readonly SpecField<IReadOnlyList<string>> Columns = Table.Texts("columns", "The columns that may contain the value.");
        public static readonly SpecField<IReadOnlyList<string>> References = Table.Texts("references", "A keyed hash of the value for each column.");
    }

    /// <inheritdoc/>
    public string Kind => Name;

    /// <inheritdoc/>
    public string Orchestrator => SubjectOrchestrator.Name;

    SpecTable IJobKind.Fields => Fields.Table;

    /// <summary>The spec of a job.</summary>
    public static byte[] Spec(SubjectRequest request) => JsonSerializer.SerializeToUtf8Bytes(
        new { kind = Name, name = $"{request.Action} {string.Join(", ", request.Columns)}".Cut(), action = request.Action, request = request.Id, columns = request.Columns, references = request.References }, StoredJson.Options);

    /// <summary>Reads a spec.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public static SubjectRequest Read(JobSpec spec)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var (action, request, columns, references) = (reader.Read(Fields.Action), reader.Read(Fields.Request), reader.Read(Fields.Columns), reader.Read(Fields.References));
        reader.End();
        if (request is not null && !Guid.TryParseExact(request, "n", out _))
            reader.Fault("request", "Must be a request id created by POST /api/subjects/forget or /export.");
        return faults.Count == 0 ? new SubjectRequest(request!, action!, columns, references) : throw new SpecException(faults);
    }

    /// <inheritdoc/>
    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        // Readers see the spec of a running job. A copy of it could change the action, or delete the request when it ends.
        SubjectJobs.Authorize(Kind);
        if (await vault.FindAsync(Read(spec).Id, cancellationToken) is null)
            throw new SpecException("/request",
                "The subject's identifier is deleted when a job ends. Submit a new request: "
                + "pipeline subject export or forget COLUMN=VALUE.");
    }

    /// <inheritdoc/>
    public Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken) =>
        Task.FromResult(new JobPlan(Kind, spec.Name, "Searches all stored data.", [new PlanStage("search", [], 1, 0, 0, 0, [])], [], []));

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by) => new(by, [], []) { IsPrivate = true };
}

/// <summary>What is asked of the app about somebody.</summary>
/// <param name="Id">Where the values are.</param>
/// <param name="Action"><c>export</c> or <c>forget</c>.</param>
/// <param name="Columns">The columns that may have them.</param>
/// <param name="References">For each of them the keyed hash of its value.</param>
internal sealed record SubjectRequest(string Id, string Action, IReadOnlyList<string> Columns, IReadOnlyList<string> References);

internal static class JobNames
{
    private const int Longest = 100;

    /// <summary>A text as long as names of jobs may be.</summary>
    public static string Cut(this string text) => text.Length <= Longest ? text : text[..(Longest - 1)] + "…";
}
