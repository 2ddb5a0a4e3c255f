using System.Collections.Concurrent;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Somebody who has made a request, or in whose name a schedule or a workflow submits a job.</summary>
internal interface ICaller
{
    /// <summary>The user whose grants apply; null if none do.</summary>
    Identity? User { get; }
}

/// <summary>
/// The one current user, for whom a request or a task runs: commits and the audit log name that user, and roles and grants apply to them.
/// </summary>
internal sealed class AccessContext : IDisposable
{
    private static readonly AsyncLocal<AccessContext?> s_current = new();

    // Null for the app's own work.
    private readonly Func<CancellationToken, Task<Identity?>>? _find;
    private readonly ICaller? _caller;

    // Background work that a task has started keeps its execution context.
    private volatile bool _hasEnded;

    private AccessContext(ICaller? caller, Func<CancellationToken, Task<Identity?>>? find)
    {
        _caller = caller;
        _find = find;
    }

    /// <summary>The context of the running code; null for the app's own work.</summary>
    public static AccessContext? Current => s_current.Value is { _find: not null, _hasEnded: false } context ? context : null;

    /// <summary>Who has asked for the running code, also while the app does a part of it with its own rights; null in a task.</summary>
    public static ICaller? Caller => s_current.Value?._caller;

    /// <summary>Whether the user is known to be an operator, without a lookup.</summary>
    public bool IsOperator { get; private init; }

    /// <summary>
    /// The transaction that the user works in; null for none. The store's guard has no parameter for it, and must see who owns a staged
    /// table. Only checks of rights read it.
    /// </summary>
    public OpenTransaction? Transaction { get; set; }

    /// <summary>The admitted uses that read through views.</summary>
    public ConcurrentQueue<DataUse> Admitted { get; } = new();

    /// <summary>What the store has checked already.</summary>
    public ConcurrentDictionary<(string? JobId, string Subject, Privilege Privilege), bool> Checked { get; } = new();

    /// <summary>The tables that the user may read, each with the stored lineage that this was decided by.</summary>
    public ConcurrentDictionary<(string? JobId, string Subject, string? Lineage), bool> CheckedLineages { get; } = new();

    /// <summary>Runs for a caller until the calling asynchronous method ends.</summary>
    public static void Enter(ICaller caller) => s_current.Value = caller.User is { } user
        ? new AccessContext(caller, _ => Task.FromResult<Identity?>(user)) { IsOperator = user.IsOperator }
        : new AccessContext(caller, null);

    /// <summary>The same for the owner of a task's job, who is looked up only when that matters.</summary>
    public static AccessContext Enter(Func<CancellationToken, Task<Identity?>> find) => s_current.Value = new AccessContext(null, find);

    /// <summary>Runs as the app until the calling asynchronous method ends, for work whose result all users share.</summary>
    public static void Leave() => s_current.Value = new AccessContext(Caller, null);

    /// <summary>The current user; null for the app's own work.</summary>
    public static async Task<Identity?> FindUserAsync(CancellationToken ct) => Current?._find is { } find ? await find(ct) : null;

    /// <summary>Lets the user read and write the files of a subject. The caller has checked their right in another way.</summary>
    public void Allow(string subject)
    {
        Checked[(DataFlow.Current?.JobId, subject, Privilege.Select)] = true;
        Checked[(DataFlow.Current?.JobId, subject, Privilege.Modify)] = true;
    }

    public void Dispose() => _hasEnded = true;
}
