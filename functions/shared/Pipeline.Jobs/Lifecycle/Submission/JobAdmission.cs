using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Checks a spec against the policies, the caller's role and the data. The audit log gets the outcome of all three.</summary>
internal sealed class JobAdmission(IJobKind kind, JobSpec spec, IDataPolicy policy, DataAccess access)
{
    /// <summary>Validates the spec, and returns what it does with data.</summary>
    /// <exception cref="SpecException">It is not valid, or beyond the caller's role.</exception>
    /// <exception cref="DataPolicyException">A rule forbids what it does with data.</exception>
    public async Task<DataUse> ValidateAsync(string by, CancellationToken cancellationToken)
    {
        var use = await FindUseAsync(by, cancellationToken);
        await AuditScope.RunAsync(async () =>
        {
            if (use is not null)
                await policy.EnsureAsync(use with { Action = use.Action ?? spec.Kind.ToUpperInvariant() }, cancellationToken);
            await kind.ValidateAsync(spec, cancellationToken);
        });
        return use ?? new DataUse(by, [], []);
    }

    /// <summary>Plans the job without running it.</summary>
    /// <inheritdoc cref="ValidateAsync" path="/exception"/>
    public async Task<JobPlan> PlanAsync(CancellationToken cancellationToken)
    {
        JobPlan? plan = null;
        var use = await FindUseAsync("plan", cancellationToken);
        QueryTrace.Current?.Use = use;
        await AuditScope.RunAsync(async () =>
        {
            if (use is not null)
                await policy.EnsureAsync(use with { Action = "EXPLAIN", IsMetadataOnly = true }, cancellationToken);
            plan = await kind.PlanAsync(spec, cancellationToken);
        });
        return plan!;
    }

    private async Task<DataUse?> FindUseAsync(string by, CancellationToken ct)
    {
        try
        {
            return kind.Use(spec, by);
        }
        catch (SpecException)
        {
            // Other errors may quote tables that no admission has seen. Each step of a workflow has its own.
            if (spec.Kind != WorkflowSpec.Kind && await access.GrantsApplyAsync(ct))
                throw;
            return null; // Validation reports this error together with all others.
        }
    }
}
