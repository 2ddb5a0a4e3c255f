using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The option <c>aliases</c>, which gives a file's columns the table's names: <c>Betrag AS amount, Tag AS day</c>.</summary>
internal sealed partial class ColumnAliases
{
    private readonly OrderedDictionary<string, string> _columns = new(StringComparer.OrdinalIgnoreCase);

    // Of two aliases with one name, the later one wins.
    private ColumnAliases(IEnumerable<(string Alias, string Column)> aliases)
    {
        foreach (var (alias, column) in aliases) _columns[alias] = column;
    }

    /// <summary>Parses the option; null has no aliases.</summary>
    /// <exception cref="FormatException">The option is not valid.</exception>
    public static ColumnAliases Parse(string? option)
    {
        var items = Item().Matches(option ?? "");
        if (option is not null && (items.Count == 0 || items.Sum(item => item.Length) < option.Length))
            throw new FormatException("Write each alias as the file's name, AS, and the table's name: Betrag AS amount, Tag AS day.");
        return new(items.Select(item => (Unquote(item.Groups["alias"].Value), Unquote(item.Groups["column"].Value))));
    }

    /// <summary>Combines two options, either of which may be null. The second one takes precedence.</summary>
    public static string? Combine(string? first, string? second) =>
        first is null || second is null ? first ?? second : Parse($"{first}, {second}").ToString();

    /// <summary>The option that maps the columns that only a file has, in their order, to the columns that the file lacks.</summary>
    /// <param name="option">The aliases with which the file was read; null for none.</param>
    /// <param name="added">The columns that only the file has.</param>
    /// <param name="absent">The columns that only the table has.</param>
    public static string Suggest(string? option, IReadOnlyList<string> added, IReadOnlyList<string> absent)
    {
        // With lists of different lengths, the order does not show which columns belong together.
        var pairs = added.Count == absent.Count ? added.Zip(absent) : [(added is [var only] ? only : "NAME", AbsentName())];
        return Combine(option, new ColumnAliases(pairs).ToString())!;

        string AbsentName() => absent is [var only] ? only : "COLUMN";
    }

    /// <summary>Whether a name is an alias of a column.</summary>
    public bool Contains(string name) => _columns.ContainsKey(name);

    /// <summary>The table's name for a column of a file.</summary>
    public string NameOf(string written) => _columns.GetValueOrDefault(written, written);

    /// <summary>The table's names for all columns of a file; null where a column has no name.</summary>
    /// <exception cref="FormatException">An alias gives two columns one name.</exception>
    public List<string?> Apply(IReadOnlyList<string?> written)
    {
        var clash = written.OfType<string>().Distinct(StringComparer.OrdinalIgnoreCase).GroupBy(NameOf, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(names => names.Count() > 1);
        return clash is null ? [.. written.Select(name => name is null ? null : NameOf(name))]
            : throw new FormatException($"It has both '{clash.First()}' and '{clash.Last()}', which the aliases read as '{clash.Key}'. "
                + "Remove one of the columns, or set the aliases only for the folders that need them.");
    }

    /// <inheritdoc/>
    public override string ToString() => string.Join(", ", _columns.Select(alias => $"{Quote(alias.Key)} AS {Quote(alias.Value)}"));

    private static string Quote(string name) => name.All(character => char.IsLetterOrDigit(character) || character == '_') ? name
        : $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string Unquote(string name) => name[0] == '"' ? name[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : name;

    [GeneratedRegex("""
        \G\s*(?<alias>"(?:[^"]|"")+"|[^",\s](?:[^",]*?[^",\s])?)\s+AS\s+(?<column>"(?:[^"]|"")+"|[^",\s](?:[^",]*?[^",\s])?)\s*(?:,|$)
        """, RegexOptions.IgnoreCase)]
    private static partial Regex Item();
}
