using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>A column of a plan. Its name is unique in the query, so expressions mean the same wherever a rule moves them.</summary>
/// <param name="id">Its number in the query.</param>
/// <param name="title">What people call it; for a column of a table, its name there.</param>
/// <param name="type">Its DuckDB type.</param>
internal sealed class PlanColumn(int id, string title, string type)
{
    // Random, so that no string in a query can be taken for a column.
    private static readonly string s_prefix = $"{SplitNames.Prefix}{RandomNumberGenerator.GetHexString(12, lowercase: true)}_";

    /// <summary>Matches the names of columns in SQL.</summary>
    public static Regex Pattern { get; } = new($"{s_prefix}[0-9]+", RegexOptions.CultureInvariant);

    public string Name { get; } = s_prefix + SqlText.Number(id);

    public string Title => title;

    public string Type { get; } = type;

    /// <summary>The table columns that its values are a function of; null if they are not, as for an aggregate.</summary>
    public IReadOnlyList<(string Table, string Column)>? Origins { get; init; }

    /// <summary>The most distinct values that its expression can have, whatever its origins have.</summary>
    public double MaxDistinct { get; init; } = type == "BOOLEAN" ? 2 : double.PositiveInfinity;

    /// <summary>Its title, with that of its table if it is a column of one.</summary>
    public string QualifiedTitle => Origins is [var (table, column)] && column == title ? $"{table}.{column}" : title;

    /// <summary>Whether it is the literal NULL, which takes the type of the other inputs of a set operation.</summary>
    public bool IsUntypedNull { get; init; }

    /// <summary>Numbers the columns of a statement as they appear, so that equal plans give equal SQL.</summary>
    public static string Canonicalize(string sql)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        return Pattern.Replace(sql, match => names.TryGetValue(match.Value, out var name) ? name
            : names[match.Value] = $"{SplitNames.Prefix}v{SqlText.Number(names.Count)}");
    }

    /// <summary>Transforms a text with its columns numbered from 0, so that a cache serves all texts that differ only in those.</summary>
    public static string WithLocalNames(string text, Func<string, string> transform)
    {
        var local = new Dictionary<string, string>(StringComparer.Ordinal);
        var result = transform(Pattern.Replace(text, match => local.TryGetValue(match.Value, out var name) ? name
            : local[match.Value] = s_prefix + SqlText.Number(local.Count)));
        var own = local.ToDictionary(name => name.Value, name => name.Key, StringComparer.Ordinal);
        return Pattern.Replace(result, match => own[match.Value]);
    }

    public override string ToString() => Name;
}
