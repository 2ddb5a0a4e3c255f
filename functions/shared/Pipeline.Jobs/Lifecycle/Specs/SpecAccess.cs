using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>The spec of a schedule or a subscription.</summary>
/// <param name="Json">The spec.</param>
/// <param name="Owner">Its owner's name; null for none.</param>
/// <param name="Subjects">What it used when it was submitted. Its views may have been replaced since.</param>
internal sealed record StandingSpec(ReadOnlyMemory<byte> Json, string? Owner, IReadOnlyList<string>? Subjects);

/// <summary>Decides who sees and changes a schedule or a subscription. Its spec and errors may quote all that its jobs use.</summary>
internal sealed class SpecAccess(JobService jobs)
{
    /// <summary>What a spec uses now; null if that is unknown.</summary>
    public async Task<IReadOnlyList<string>?> FindSubjectsAsync(ReadOnlyMemory<byte> json, CancellationToken ct) =>
        (await FindUseAsync(json, ct))?.Subjects.ToList();

    public async Task<bool> IsVisibleAsync(StandingSpec spec, CancellationToken ct)
    {
        if (Caller.Current?.ToIdentity().Is(spec.Owner) != false || !await jobs.Access.RestrictsAsync(ct))
            return true;
        return await FindUseAsync(spec.Json, ct) is { } use
            ? await jobs.Access.MaySeeSpecAsync(use with { FormerSubjects = spec.Subjects ?? [] }, ct)
            : !await jobs.Access.GrantsApplyAsync(ct);
    }

    public async Task EnsureVisibleAsync(string what, StandingSpec spec, CancellationToken ct)
    {
        if (!await IsVisibleAsync(spec, ct))
            throw new DataPolicyException(DataAccess.Rule, $"To see {what}, you need SELECT on all that its jobs read and write.");
    }

    private async Task<DataUse?> FindUseAsync(ReadOnlyMemory<byte> json, CancellationToken ct)
    {
        try
        {
            var (spec, _) = await jobs.ExpandAsync(jobs.Read(json), ct);
            return spec.Kind == WorkflowSpec.Kind ? WorkflowGraph.Of(spec, jobs).Use("") : jobs.KindOf(spec).Use(spec, "");
        }
        catch (SpecException)
        {
            return null;
        }
    }
}
