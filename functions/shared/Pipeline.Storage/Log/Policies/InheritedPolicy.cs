namespace Pipeline.Storage;

/// <summary>Marks a dataset's policy as one that came with its rows. Unlike an operator's, it goes if those are rolled back.</summary>
internal static class InheritedPolicy
{
    public static Task MarkAsync(IObjectStore store, ObjectInfo policy, CancellationToken ct) =>
        store.WriteAsync(policy.Container, MarkerOf(policy), new MemoryStream(), WriteCondition.None, ct);

    /// <summary>Such a policy and its marker, if a folder has nothing else but staged commits; otherwise nothing.</summary>
    public static IEnumerable<string> UnusedAmong(IEnumerable<ObjectInfo> folder)
    {
        var files = folder.Where(file => file.Path.Split('/')[1] != TransactionRecord.Folder).ToList();
        var paths = files.ConvertAll(file => file.Path);
        return files.Count == 2 && files.Exists(policy => paths.Contains(MarkerOf(policy))) ? paths : [];
    }

    // It is about one version of the policy.
    private static string MarkerOf(ObjectInfo policy) =>
        $"{policy.Path.Split('/')[0]}/_inherited/{string.Concat(policy.ETag.Where(char.IsAsciiLetterOrDigit))}";
}
