using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>The options of files that are read in place, which follow the table's name: <c>'lake:in?decimal=comma'</c>.</summary>
internal static partial class RowFileOptions
{
    /// <summary>Reads what follows the question mark in a table's name.</summary>
    public static TextOptions Parse(string text)
    {
        try
        {
            return text.Split('&', StringSplitOptions.RemoveEmptyEntries).Aggregate(TextOptions.None, (all, one) =>
                (one.Split('=', 2) is [var name, var value] ? With(all, name, value) : null)
                ?? throw new FormatException($"'{one}' is not a valid option. Use types=COLUMN=TYPE,…, decimal=point or comma, "
                    + "dateOrder=dmy or mdy, header=LINE, separator=CHARACTER, encoding=NAME, variable=NAME or keep=all."));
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
        _ => null,
    };

    /// <summary>A message without its remarks on how a request spells an option.</summary>
    public static string WithoutHttpOptions(string message) => HttpOption().Replace(message, "");

    /// <summary>Respells the options that a message recommends: <c>--keep spaces</c> is <c>?keep=spaces</c>.</summary>
    public static string Respell(string message) => CommandLineOption().Replace(
        WithoutHttpOptions(message).Replace("--date-order", "--dateOrder", StringComparison.Ordinal), "?$1=$2");

    [GeneratedRegex(@"(?<= )--(types|decimal|dateOrder|header|separator|encoding|keep|variable) '?([^\s']+)'?")]
    private static partial Regex CommandLineOption();

    [GeneratedRegex(@" \(over HTTP: [^)]*\)")]
    private static partial Regex HttpOption();
}
