namespace Pipeline.Storage;

/// <summary>The user whom commits name, as Delta's <c>userName</c>.</summary>
internal static class CommitUser
{
    private static readonly AsyncLocal<Func<CancellationToken, Task<string?>>?> s_find = new();

    /// <summary>Sets how to find the user, until the calling asynchronous method ends. Only a commit pays for the lookup.</summary>
    public static void Set(Func<CancellationToken, Task<string?>> find) => s_find.Value = find;

    /// <summary>The user; null for the app's own work.</summary>
    public static async Task<string?> FindAsync(CancellationToken ct) => s_find.Value is { } find ? await find(ct) : null;
}
