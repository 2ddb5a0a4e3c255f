using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Plain views through which a dataset was read. While they are unchanged, who may read them may read what they gave.</summary>
/// <param name="Views">The views that the query named, with slashes between them.</param>
/// <param name="Hash">Identifies their definitions, and those of all views below them.</param>
internal sealed record ViewPath(string Views, string Hash)
{
    private const int HashBytes = 16;

    /// <summary>The path from those of some views that read a dataset; null if none does, or the rows depend on the reader.</summary>
    /// <param name="views">The views.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="find">Gives the plain view of a name in any case; null for a table.</param>
    public static async Task<ViewPath?> FindAsync(IEnumerable<string> views, string dataset, Func<string, Task<ViewDefinition?>> find)
    {
        var readers = new SortedSet<string>(StringComparer.Ordinal);
        var definitions = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var view in views)
        {
            var below = await ExpandAsync(view, find);
            if (!below.Values.Any(one => one.Tables.Values.Contains(dataset, StringComparer.OrdinalIgnoreCase))) continue;
            if (below.Values.Any(one => IdentityFunctions.MayOccurIn(one.Query))) return null;
            readers.Add(view);
            definitions.UnionWith(below.Select(pair => $"{pair.Key}/{TextOf(pair.Value)}"));
        }

        var hash = SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(definitions));
        return readers.Count == 0 ? null : new ViewPath(string.Join('/', readers), Convert.ToHexStringLower(hash, 0, HashBytes));
    }

    /// <summary>All that a view's rows depend on, beside its sources.</summary>
    public static string TextOf(ViewDefinition view) =>
        JsonSerializer.Serialize(view.Tables.Select(pair => $"{pair.Key}/{pair.Value}").Order(StringComparer.Ordinal).Append(view.Query));

    public string[] Names() => Views.Split('/');

    private static async Task<Dictionary<string, ViewDefinition>> ExpandAsync(string view, Func<string, Task<ViewDefinition?>> find)
    {
        var found = new Dictionary<string, ViewDefinition>();
        var open = new Stack<string>([view]);
        while (open.TryPop(out var name))
        {
            if (found.ContainsKey(name) || await find(name) is not { } definition) continue;
            found[name] = definition;
            foreach (var source in definition.Tables.Values) open.Push(source);
        }

        return found;
    }
}
