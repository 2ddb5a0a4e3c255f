using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Doctor;

/// <summary>Checks that a store in a directory can be copied to Windows and macOS.</summary>
internal static class NameChecks
{
    private const string Check = "names";

    /// <summary>Finds the names that those systems reject, or take for another name in the same folder.</summary>
    public static Finding Inspect(string area, string store, CancellationToken ct)
    {
        var problems = ProblemsIn(store, ct).ToList();
        if (problems.Count == 0) return Finding.Ok(area, Check, "no name keeps the store from being copied to Windows or macOS");
        var more = problems.Count > 1 ? $", and {problems.Count - 1} more" : "";
        return Finding.Warning(area, Check, $"a copy on Windows or macOS would lose files: {problems[0]}{more}",
            "Before you copy the store, rename such files. Write such a table's rows to a new table, and drop the old one.");
    }

    private static IEnumerable<string> ProblemsIn(string store, CancellationToken ct)
    {
        var folders = new Queue<string>([""]);
        while (folders.TryDequeue(out var folder))
        {
            ct.ThrowIfCancellationRequested();
            var seen = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
            foreach (var name in DirectoryListing.Names(Path.Combine(store, folder)).Order(StringComparer.Ordinal))
            {
                var path = folder + name;
                if (!ObjectName.IsSegment(name)) yield return $"Windows rejects the name of '{path}'";
                else if (!seen.TryAdd(name, name)) yield return $"'{path}' differs from '{seen[name]}' only by case";
                if (new DirectoryInfo(Path.Combine(store, path)) is { Exists: true, LinkTarget: null }) folders.Enqueue($"{path}/");
            }
        }
    }
}
