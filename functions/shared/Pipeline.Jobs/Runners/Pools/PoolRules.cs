using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What governance decides about pools. An app without it has neither users nor policies.</summary>
internal class PoolRules
{
    public const string UsersRule = "runner/users";
    public const string ScopeRule = "runner/scope";

    /// <summary>A region as policies write it.</summary>
    /// <exception cref="SpecException">The name is invalid, or looks misspelt.</exception>
    public virtual string NormalizeRegion(string region) => region;

    /// <summary>A user or a group as grants store it.</summary>
    /// <exception cref="StorageException">The name is unknown or ambiguous.</exception>
    public virtual Task<string> ResolveUserAsync(string name, CancellationToken ct) => Task.FromResult(name);

    /// <summary>Why a pool may not work for a user on some data; null if it may.</summary>
    /// <param name="pool">The pool.</param>
    /// <param name="user">The job's owner; null for the app.</param>
    /// <param name="subjects">What the job reads and writes.</param>
    /// <param name="ct">Cancels the decision.</param>
    public virtual Task<DataPolicyException?> FindDenialAsync(
        RunnerPool pool, Identity? user, IEnumerable<string> subjects, CancellationToken ct) => Task.FromResult<DataPolicyException?>(null);

    /// <summary>Adds to the audit log that a runner gets a job's data, or was denied something. Equal records are merged.</summary>
    public virtual Task RecordAsync(Offer offer, string detail, string? deniedBy, CancellationToken ct) => Task.CompletedTask;
}
