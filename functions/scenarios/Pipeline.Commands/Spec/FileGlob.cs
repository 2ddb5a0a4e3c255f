using System.IO.Enumeration;

namespace Pipeline.Commands;

/// <summary>
/// A relative path with wildcards: <c>*</c> and <c>?</c> within a name, <c>**</c> for any number of folders. A folder stands for all files
/// below it, hidden ones too. As in a shell, wildcards skip names that start with a dot.
/// </summary>
internal sealed class FileGlob(string pattern)
{
    private const int MaxDepth = 32;

    private readonly string[] _segments = Split(pattern);

    /// <summary>The names before the first wildcard.</summary>
    public IReadOnlyList<string> Prefix => [.. _segments.TakeWhile(segment => !segment.AsSpan().ContainsAny('*', '?'))];

    /// <summary>The folder that all matches are in; empty for the working folder.</summary>
    public string Folder => string.Join('/', Prefix.Take(pattern.EndsWith('/') ? _segments.Length : _segments.Length - 1));

    /// <summary>Why a path or a glob does not name something in the working folder; null if it does.</summary>
    public static string? Fault(string path) =>
        path.StartsWith('/') || path.Contains('\0', StringComparison.Ordinal) || Split(path) is not [_, ..] names || names.Contains("..")
            ? $"'{path}' must be a relative path within the working folder, without '..'."
            : null;

    /// <summary>A path without <c>./</c> and repeated slashes.</summary>
    public static string Normalize(string path) => string.Join('/', Split(path));

    /// <summary>False if a file system that ignores case would find a relative path under another spelling.</summary>
    public static bool IsSpelledAsOnDisk(string root, string path)
    {
        var folder = root;
        foreach (var name in Split(path))
        {
            // Listing a folder is costly, and needed only if another case finds something too.
            var otherCase = name.Any(char.IsLower) ? name.ToUpperInvariant() : name.ToLowerInvariant();
            if (otherCase != name && Path.Exists(Path.Combine(folder, otherCase))
                && !Directory.EnumerateFileSystemEntries(folder).Any(entry => Path.GetFileName(entry) == name))
                return false;
            folder = Path.Combine(folder, name);
        }
        return true;
    }

    public bool IsMatch(string path) => Split(path).Aggregate(Expand([0]), Step).Contains(_segments.Length);

    /// <summary>The files that match below a folder, as relative paths in ordinal order.</summary>
    /// <exception cref="InvalidDataException">Links to folders form a cycle.</exception>
    public List<string> Find(string root)
    {
        var found = new List<string>();
        var start = string.Join('/', Prefix);
        if (WindowsNames.IsInvalidHere(start) || !IsSpelledAsOnDisk(root, start))
            return found;
        if (Directory.Exists(Path.Combine(root, start)))
            Walk(start.Length == 0 ? "" : $"{start}/", Expand([Prefix.Count]), 0);
        else if (Prefix.Count == _segments.Length && File.Exists(Path.Combine(root, start)))
            found.Add(start);
        found.Sort(StringComparer.Ordinal);
        return found;

        void Walk(string folder, HashSet<int> states, int depth)
        {
            if (depth > MaxDepth)
                throw new InvalidDataException($"'{folder}' is more than {MaxDepth} folders deep. Check it for a link to itself.");
            foreach (var entry in new DirectoryInfo(Path.Combine(root, folder)).EnumerateFileSystemInfos())
            {
                var next = Step(states, entry.Name);
                if (entry is DirectoryInfo && next.Count > 0)
                    Walk($"{folder}{entry.Name}/", next, depth + 1);
                else if (next.Contains(_segments.Length))
                    found.Add(folder + entry.Name);
            }
        }
    }

    private static string[] Split(string path) => [.. path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(name => name != ".")];

    // A state is the number of segments that have matched.
    private HashSet<int> Step(HashSet<int> states, string name)
    {
        var next = new HashSet<int>();
        foreach (var state in states)
        {
            var segment = state < _segments.Length ? _segments[state] : "**";
            // After a last ** the state is final too, but that is a wildcard.
            var isInMatchedFolder = state == _segments.Length && _segments is not [.., "**"];
            var isHidden = name[0] == '.' && segment[0] != '.' && !isInMatchedFolder;
            if (isHidden)
                continue;
            if (segment == "**")
                next.Add(state);
            else if (segment == name || FileSystemName.MatchesSimpleExpression(segment, name, ignoreCase: false))
                next.Add(state + 1);
        }
        return Expand(next);
    }

    private HashSet<int> Expand(HashSet<int> states)
    {
        for (var state = 0; state < _segments.Length; state++)
        {
            if (_segments[state] == "**" && states.Contains(state))
                states.Add(state + 1);
        }
        return states;
    }
}
