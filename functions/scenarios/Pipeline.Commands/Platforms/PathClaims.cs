namespace Pipeline.Commands;

/// <summary>Finds relative paths that are spelled differently, but would be the same file or lie in the same folder.</summary>
/// <param name="keyOf">Returns the same key for the names that a file system takes for one.</param>
/// <param name="earlier">Paths that are taken already, and that this instance does not change.</param>
internal sealed class PathClaims(Func<string, string> keyOf, PathClaims? earlier = null)
{
    private readonly Dictionary<(string Folder, string Key), string> _spellings = [];

    /// <summary>Adds a path and its folders.</summary>
    /// <returns>Null, or the start of a sentence that names the conflict.</returns>
    public string? Add(string path)
    {
        var folder = "";
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var key = (folder, keyOf(name));
            var spelling = earlier?._spellings.GetValueOrDefault(key) ?? _spellings.GetValueOrDefault(key);
            if (spelling is null)
                _spellings[key] = name;
            else if (spelling != name)
                return $"'{folder}{spelling}' and '{folder}{name}' are the same path";
            folder += $"{name}/";
        }
        return null;
    }

    /// <summary>Adds paths up to the first conflict, which it returns.</summary>
    public string? AddAll(IEnumerable<string> paths) => paths.Select(Add).FirstOrDefault(conflict => conflict is not null);
}
