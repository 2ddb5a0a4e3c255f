using System.Globalization;

namespace Pipeline.Commands;

/// <summary>Finds the descendants of a process. Not every kernel lists children, so it reads each process's parent, once.</summary>
internal static class ProcessTree
{
    private static readonly Lock s_gate = new();
    private static Dictionary<int, int> s_parents = [];

    /// <summary>A process and its descendants.</summary>
    public static HashSet<int> From(int root)
    {
        var children = ReadParents().ToLookup(process => process.Value, process => process.Key);
        var found = new HashSet<int> { root };
        var pending = new Queue<int>(found);
        while (pending.TryDequeue(out var id))
        {
            foreach (var child in children[id].Where(found.Add))
                pending.Enqueue(child);
        }
        return found;
    }

    /// <summary>The lines of a process's status; none if it has ended.</summary>
    public static string[] ReadStatus(int id)
    {
        try
        {
            return PortableFile.ReadAllLines($"/proc/{id}/status");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>A number in a status, without its unit; 0 if it is missing.</summary>
    public static long Number(string[] status, string field) =>
        Array.Find(status, line => line.StartsWith(field, StringComparison.Ordinal)) is { } found
            ? long.Parse(found.AsSpan(field.Length).TrimEnd("kB"), CultureInfo.InvariantCulture)
            : 0;

    private static Dictionary<int, int> ReadParents()
    {
        lock (s_gate)
        {
            var parents = new Dictionary<int, int>();
            foreach (var folder in Directory.EnumerateDirectories("/proc"))
            {
                if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id))
                    parents[id] = s_parents.TryGetValue(id, out var known) ? known : (int)Number(ReadStatus(id), "PPid:");
            }
            return s_parents = parents;
        }
    }
}
