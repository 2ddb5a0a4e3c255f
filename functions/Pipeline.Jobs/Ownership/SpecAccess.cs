using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Decides who sees and changes a schedule or a subscription. Its spec and errors may quote all that its jobs use.</summary>
internal sealed class SpecAccess(JobService jobs)
{
    public async Task<bool> IsVisibleAsync(ReadOnlyMemory<byte> json, string? owner, CancellationToken ct)
    {
        if (Caller.Current?.ToIdentity().Is(owner) != false || !await jobs.Access.RestrictsAsync(ct))
            return true;
        try
        {
            var (spec, _) = await jobs.ExpandAsync(jobs.Read(json), ct);
            var use = jobs.KindOf(spec).Use(spec, "");
            return await jobs.Access.MaySeeSpecAsync(spec.Kind == WorkflowSpec.Kind ? WorkflowGraph.Of(spec, jobs).Use("") : use, ct);
        }
        catch (SpecException)
        {
            return !await jobs.Access.GrantsApplyAsync(ct); // What it quotes is unknown.
        }
    }

    public async Task EnsureVisibleAsync(string what, ReadOnlyMemory<byte> json, string? owner, CancellationToken ct)
    {
        if (!await IsVisibleAsync(json, owner, ct))
            throw new DataPolicyException(DataAccess.Rule, $"To see {what}, you need SELECT on all that its jobs read and write.");
    }
}
