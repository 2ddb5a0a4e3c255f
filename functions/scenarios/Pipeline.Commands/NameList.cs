namespace Pipeline.Commands;

/// <summary>Names files in a message.</summary>
internal static class NameList
{
    public const int MaxNames = 10;

    private const int MaxLength = 200;

    /// <summary>The first names, and how many more there are.</summary>
    public static string Format(IReadOnlyCollection<string> names, long? total = null)
    {
        var shown = names.Take(MaxNames).Select(name => name.Length > MaxLength ? $"{name[..MaxLength]}…" : name).ToList();
        var more = (total ?? names.Count) - shown.Count;
        return string.Join(", ", shown) + (more > 0 ? $" and {more:N0} more" : "");
    }
}
