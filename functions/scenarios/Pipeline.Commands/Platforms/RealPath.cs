namespace Pipeline.Commands;

/// <summary>Resolves the links in a path.</summary>
internal static class RealPath
{
    private const int MaxLinks = 40;

    /// <summary>The full path without links; null if it does not exist.</summary>
    public static string? Of(string path) => OperatingSystem.IsLinux() ? Posix.RealPath(path) : Walk(path);

    /// <summary>Whether a real path is a real folder, or lies below it.</summary>
    public static bool IsWithin(string path, string folder) => WithSeparator(path).StartsWith(
        WithSeparator(folder), OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);

    public static string WithSeparator(string folder) =>
        Path.EndsInDirectorySeparator(folder) ? folder : folder + Path.DirectorySeparatorChar;

    /// <summary>The same as <see cref="Of"/>, without the C library.</summary>
    public static string? Walk(string path)
    {
        var pending = new Stack<string>();
        var current = Push(Path.GetFullPath(path), pending);
        var links = 0;
        while (pending.TryPop(out var name))
        {
            var next = Path.GetFullPath(Path.Combine(current, name));
            if (!Path.Exists(next))
                return null;
            if (new FileInfo(next).LinkTarget is not { } target)
                current = next;
            else if (++links > MaxLinks)
                return null;
            else
                current = Push(Path.Combine(current, target), pending);
        }
        return current;
    }

    // Pushes the names of a path, the first on top, and returns its root.
    private static string Push(string path, Stack<string> pending)
    {
        var root = Path.GetPathRoot(path)!;
        var names = path[root.Length..].Split([Path.DirectorySeparatorChar, '/'], StringSplitOptions.RemoveEmptyEntries);
        foreach (var name in Enumerable.Reverse(names))
            pending.Push(name);
        return root;
    }
}
