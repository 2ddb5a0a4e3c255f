namespace Pipeline.Storage;

/// <summary>Azure Monitor's folders, <c>resourceId=/SUBSCRIPTIONS/…/y=2026/m=12/d=01/h=10/m=00</c>, which only resemble Hive's.</summary>
internal static class AzureMonitorFolders
{
    private static readonly string[] s_keys = ["m", "d", "h", "m"];

    /// <summary>
    /// The partition columns of a path with such folders; those of any other path stay as they are. The second <c>m</c> is named
    /// <c>minute</c>. Numbers lose their leading zero, so that they are integers on every day. The empty <c>resourceId=</c> is no column,
    /// because it would hide the records' own field.
    /// </summary>
    public static List<(string Key, string? Value)> Normalize(List<(string Key, string? Value)> folders)
    {
        var month = folders.FindIndex(folder => folder.Key == s_keys[0]);
        if (month < 0 || !folders.Skip(month).Take(s_keys.Length).Select(folder => folder.Key).SequenceEqual(s_keys)) return folders;
        var time = folders.GetRange(month, s_keys.Length)
            .ConvertAll(folder => folder.Value is ['0', var digit] ? (folder.Key, Value: $"{digit}") : folder);
        time[^1] = ("minute", time[^1].Value);
        return [.. folders.Take(month).Where(folder => folder.Value is not ""), .. time, .. folders.Skip(month + s_keys.Length)];
    }
}
