using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The options of files that are read in place, which follow the table's name: <c>'lake:in?decimal=comma'</c>.</summary>
internal static partial class RowFileOptions
{
    /// <summary>The options that have one name and one spelling of their values in SQL, on the command line and over HTTP.</summary>
    public static IReadOnlyList<string> Conventions { get; } = ["aliases", "currency", "negatives", "quoting", "trailer"];

    /// <summary>Reads what follows the question mark in a table's name.</summary>
    public static TextOptions Parse(string text)
    {
        try
        {
            return text.Split('&', StringSplitOptions.RemoveEmptyEntries).Aggregate(TextOptions.None, (all, one) =>
                (one.Split('=', 2) is [var name, var value] ? With(all, name, value) : null)
                ?? throw new FormatException($"'{one}' is not a valid option. Use types=COLUMN=TYPE,…, decimal=point or comma, "
                    + "dateOrder=dmy or mdy, header=LINE, separator=CHARACTER, encoding=NAME, variable=NAME, keep=all, "
                    + "aliases=NAME AS COLUMN, currency=SIGN, negatives=brackets, quoting=MODE, or trailer=TEXT."));
        }
        catch (FormatException e)
        {
            throw new StorageException(e.Message, e);
        }
    }

    /// <summary>The options with one more; null if that is not valid.</summary>
    /// <exception cref="FormatException">An item of a list is not valid.</exception>
    public static TextOptions? With(TextOptions all, string name, string value) => (name, value) switch
    {
        ("types", _) => all with { Types = TextOptions.ReadTypes(value) },
        ("decimal", "point" or "comma") => all with { Decimal = Enum.Parse<DecimalMark>(value, ignoreCase: true) },
        ("dateOrder", "dmy" or "mdy") => all with { DateOrder = Enum.Parse<DateOrder>(value, ignoreCase: true) },
        ("keep", _) => all with { Keep = TextOptions.ReadKeep(value) },
        ("header", _) when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var line) => all with { Header = line },
        ("encoding", _) => all with { Encoding = value },
        ("variable", _) => all with { Variable = value },
        ("separator", "tab") => all with { Separator = '\t' },
        ("separator", [var separator]) => all with { Separator = separator },
        ("aliases", _) => all with { Aliases = ColumnAliases.Parse(value).ToString() },
        ("currency", _) => all with { Currency = NumberStyle.CheckSigns(value) },
        ("negatives", _) => all with { HasBrackets = IsFirstChoice(name, value, "brackets", "minus") },
        ("quoting", "on" or "off") => all with { HasQuotes = value == "on", HasEscapes = null },
        ("quoting", "doubled" or "backslash") => all with { HasQuotes = true, HasEscapes = value == "backslash" },
        ("quoting", _) => throw new FormatException("For quoting, use 'on', 'off', 'doubled' or 'backslash'."),
        ("trailer", _) => all with { Trailer = TrailerLines.CheckPatterns(value) },
        _ => null,
    };

    /// <summary>Adds the <see cref="Conventions"/> that have a value.</summary>
    /// <exception cref="FormatException">A value is not valid.</exception>
    public static TextOptions WithConventions(TextOptions options, Func<string, string?> valueOf) =>
        Conventions.Aggregate(options, (all, name) => valueOf(name) is { } value ? With(all, name, value)! : all);

    /// <summary>A message without its remarks on how a request spells an option.</summary>
    public static string WithoutHttpOptions(string message) => HttpOption().Replace(message, "");

    /// <summary>Respells the options that a message recommends: <c>--keep spaces</c> is <c>?keep=spaces</c>.</summary>
    public static string Respell(string message) => CommandLineOption().Replace(
        WithoutHttpOptions(message).Replace("--date-order", "--dateOrder", StringComparison.Ordinal), "?${name}=${value}");

    private static bool IsFirstChoice(string name, string value, string first, string second) =>
        value == first || (value == second ? false : throw new FormatException($"For {name}, use '{first}' or '{second}'."));

    [GeneratedRegex("""
        (?<=[ ])--(?<name>types|decimal|dateOrder|header|separator|encoding|keep|variable|aliases|currency|negatives|quoting|trailer)
        [ ](?:'(?<value>[^']+)'|(?<value>[^\s']+))
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex CommandLineOption();

    [GeneratedRegex(@" \(over HTTP: [^)]*\)")]
    private static partial Regex HttpOption();
}
