using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>
/// Holds audit records back while their work can still be denied. They are written as denied if it is, and as rejected if it fails
/// before its first write to the store. Otherwise they are written as allowed, before that write or at the work's end.
/// </summary>
internal sealed class AuditScope
{
    /// <summary>The rule that denies what the caller's role does not allow.</summary>
    public const string RoleRule = "access/role";

    /// <summary>Stands for the rule where the work was permitted, but failed before it had any effect.</summary>
    public const string Rejected = "rejected";

    private const string RecordedKey = "Pipeline.DenialRecorded";

    private static readonly AsyncLocal<AuditScope?> s_current = new();

    private readonly AuditScope? _outer = s_current.Value;
    private readonly Lock _gate = new();
    private readonly List<Func<string?, Task>> _pending = [];
    private Lazy<Task>? _written;

    // Background tasks that the work has started keep its execution context.
    private volatile bool _hasEnded;

    /// <summary>Runs work in a new scope.</summary>
    /// <exception cref="StorageException">A record cannot be written.</exception>
    public static async Task RunAsync(Func<Task> work)
    {
        var scope = new AuditScope();
        s_current.Value = scope;
        try
        {
            await work();
            await scope.WriteOnceAsync(deniedBy: null);
        }
        // Work that is interrupted before its first write has had no effect.
        catch (Exception e) when (e is not (OperationCanceledException or StorageException { IsOutage: true }))
        {
            if (scope._written is null && scope._pending.Count > 0 && RuleOf(e) is not null)
                MarkRecorded(e);
            await scope.WriteOnceAsync(RuleOf(e) ?? Rejected);
            throw;
        }
        finally
        {
            scope._hasEnded = true;
        }
    }

    /// <summary>Adds a record to the current scope. Without a scope that is still undecided, it is written now as allowed.</summary>
    /// <param name="write">Writes the record, given the rule that denied the work, or null.</param>
    public static Task RecordAsync(Func<string?, Task> write) => s_current.Value?.TryAdd(write) == true ? Task.CompletedTask : write(null);

    /// <summary>Writes all pending records as allowed. The store calls this; so must work whose first effect is elsewhere.</summary>
    public static async Task FlushAsync()
    {
        for (var scope = s_current.Value; scope is not null; scope = scope._outer)
        {
            if (!scope._hasEnded)
                await scope.WriteOnceAsync(deniedBy: null);
        }
    }

    /// <summary>The rule behind an exception that the API reports as 403; null for any other exception.</summary>
    public static string? RuleOf(Exception exception) => exception switch
    {
        DataPolicyException policy => policy.Rule,
        SpecException { Type: ProblemTypes.Policy } => "residency",
        SpecException { Type: ProblemTypes.Forbidden } => RoleRule,
        _ => null,
    };

    /// <summary>Notes that a denial has its record, so that its request needs no other.</summary>
    public static void MarkRecorded(Exception denial) => denial.Data[RecordedKey] = true;

    /// <summary>Whether a denial has its record.</summary>
    public static bool IsRecorded(Exception denial) => denial.Data.Contains(RecordedKey);

    private bool TryAdd(Func<string?, Task> write)
    {
        lock (_gate)
        {
            if (_written is not null || _hasEnded)
                return false;
            _pending.Add(write);
            return true;
        }
    }

    // Concurrent writes of the work all wait for the records, and all fail with them.
    private Task WriteOnceAsync(string? deniedBy)
    {
        lock (_gate)
            _written ??= new Lazy<Task>(() => WriteAsync(deniedBy));
        return _written.Value;
    }

    private async Task WriteAsync(string? deniedBy)
    {
        foreach (var write in _pending)
            await write(deniedBy);
    }
}
