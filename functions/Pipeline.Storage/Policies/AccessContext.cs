using System.Collections.Concurrent;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The user for whom a request or a task runs: commits name that user, and grants apply to them.</summary>
internal sealed class AccessContext : IDisposable
{
    private static readonly AsyncLocal<AccessContext?> s_current = new();

    private readonly Func<CancellationToken, Task<Identity?>> _find;

    // Background work that a request has started keeps its execution context.
    private volatile bool _hasEnded;

    private AccessContext(Func<CancellationToken, Task<Identity?>> find) => _find = find;

    /// <summary>The context of the running code; null for the app's own work.</summary>
    public static AccessContext? Current => s_current.Value is { _hasEnded: false } context ? context : null;

    /// <summary>Whether the user is known to be an operator, without a lookup.</summary>
    public bool IsOperator { get; private init; }

    /// <summary>The admitted uses that read through views.</summary>
    public ConcurrentQueue<DataUse> Admitted { get; } = new();

    /// <summary>What the store has checked already.</summary>
    public ConcurrentDictionary<(string? JobId, string Subject, Privilege Privilege), bool> Checked { get; } = new();

    /// <summary>Runs as a user until the calling asynchronous method ends.</summary>
    public static AccessContext Enter(Identity user) =>
        s_current.Value = new AccessContext(_ => Task.FromResult<Identity?>(user)) { IsOperator = user.IsOperator };

    /// <summary>The same for a user who is looked up only when that matters.</summary>
    public static AccessContext Enter(Func<CancellationToken, Task<Identity?>> find) => s_current.Value = new AccessContext(find);

    /// <summary>Runs as the app until the calling asynchronous method ends, for work whose result all users share.</summary>
    public static void Leave() => s_current.Value = null;

    /// <summary>The current user; null for the app's own work.</summary>
    public static async Task<Identity?> FindUserAsync(CancellationToken ct) => Current is { } context ? await context._find(ct) : null;

    public void Dispose() => _hasEnded = true;
}
