using System.Text.RegularExpressions;

namespace Pipeline.Gateway;

/// <summary>The tables and macros of <c>catalog.sql</c>. A query gets only those that it needs.</summary>
internal static partial class CatalogDefinitions
{
    /// <summary>Starts the name of every macro that stands for a function of PostgreSQL.</summary>
    public const string FunctionPrefix = "pgf_";

    private static readonly List<(string Name, string Sql)> s_all = Read();
    private static readonly HashSet<string> s_names = [.. s_all.Select(definition => definition.Name)];

    public static bool HasFunction(string name) => s_names.Contains(FunctionPrefix + name);

    /// <summary>Whether there is a table of <c>pg_catalog</c> or <c>information_schema</c>.</summary>
    public static bool HasTable(string name) =>
        s_names.Contains(name) && name[0] != '_' && !name.StartsWith(FunctionPrefix, StringComparison.Ordinal);

    /// <summary>The definitions that a query depends on, each after those that it uses.</summary>
    public static List<(string Name, string Sql)> NeededBy(string sql)
    {
        var names = WordsOf(sql.ToLowerInvariant()).SelectMany(word => new[] { word, FunctionPrefix + word }).ToHashSet();
        var needed = new List<(string, string)>();
        foreach (var definition in Enumerable.Reverse(s_all).Where(definition => names.Contains(definition.Name)))
        {
            needed.Insert(0, definition);
            names.UnionWith(WordsOf(definition.Sql));
        }

        return needed;
    }

    private static IEnumerable<string> WordsOf(string sql) => Word().Matches(sql).Select(word => word.Value);

    private static List<(string, string)> Read()
    {
        using var text = new StreamReader(typeof(CatalogDefinitions).Assembly.GetManifestResourceStream("catalog.sql")!);
        return [.. Definition().Matches(text.ReadToEnd()).Select(match => (match.Groups[1].Value, match.Value))];
    }

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    [GeneratedRegex("""^(?:CREATE|SET) \w+ "?(\w+)[^;]*""", RegexOptions.Multiline)]
    private static partial Regex Definition();
}
