using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Jobs that collect or erase what the app has of somebody. Their specs do not say who that is.</summary>
internal sealed class SubjectJobKind(SubjectVault vault) : IJobKind
{
    /// <summary>What specs call it.</summary>
    public const string Name = "subject";

    public const string Export = "export";
    public const string Forget = "forget";

    private static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields(Name, "Collects or erases what is kept of a person. POST /api/subjects/export and /api/subjects/forget start it.");
        public static readonly SpecField<string?> Action = Table.Choice("action", [Export, Forget], "What to do.", required: true);
        public static readonly SpecField<string?> Request = Table.Text("request", "Where the value is that is looked for; it is deleted when the job ends.", required: true, maxLength: 100);
        public static readonly SpecField<IReadOnlyList<string>> Columns = Table.Texts("columns", "The columns that may have it.");
        public static readonly SpecField<IReadOnlyList<string>> References = Table.Texts("references", "For each of them a keyed hash of the value.");
    }

    /// <inheritdoc/>
    public string Kind => Name;

    /// <inheritdoc/>
    public string Orchestrator => SubjectOrchestrator.Name;

    SpecTable IJobKind.Fields => Fields.Table;

    /// <summary>The spec of a job.</summary>
    public static byte[] Spec(SubjectRequest request) => JsonSerializer.SerializeToUtf8Bytes(
        new { kind = Name, name = $"{request.Action} {string.Join(", ", request.Columns)}".Cut(), action = request.Action, request = request.Id, columns = request.Columns, references = request.References }, Responses.Json);

    /// <summary>Reads a spec.</summary>
    /// <exception cref="SpecException">It is not valid.</exception>
    public static SubjectRequest Read(JobSpec spec)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults);
        var (action, request, columns, references) = (reader.Read(Fields.Action), reader.Read(Fields.Request), reader.Read(Fields.Columns), reader.Read(Fields.References));
        reader.End();
        if (request is not null && !Guid.TryParseExact(request, "n", out _)) reader.Fault("request", "It must be one that POST /api/subjects/forget or /export has made.");
        return faults.Count == 0 ? new SubjectRequest(request!, action!, columns, references) : throw new SpecException(faults);
    }

    /// <inheritdoc/>
    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        if (await vault.FindAsync(Read(spec).Id, cancellationToken) is null)
            throw new SpecException("/request", "Whom to look for is deleted when a job ends. Ask anew: pipeline subject export or forget COLUMN=VALUE.");
    }

    /// <inheritdoc/>
    public Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken) =>
        Task.FromResult(new JobPlan(Kind, spec.Name, "All that is kept is searched.", [new PlanStage("search", [], 1, 0, 0, 0, [])], [], []));

    /// <inheritdoc/>
    public DataUse Use(JobSpec spec, string by) => new(by, [], []);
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
