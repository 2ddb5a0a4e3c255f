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
            return text.Split('&', StringSplitOptions.RemoveEmptyEntries).Aggregate(TextOptions.None, (all, one) => one.Split('=', 2) switch
            {
                ["types", var types] => all with { Types = TextOptions.ReadTypes(types) },
                ["decimal", ("point" or "comma") and var mark] => all with { Decimal = Enum.Parse<DecimalMark>(mark, ignoreCase: true) },
                ["dateOrder", ("dmy" or "mdy") and var order] => all with { DateOrder = Enum.Parse<DateOrder>(order, ignoreCase: true) },
                ["keep", var keep] => all with { Keep = TextOptions.ReadKeep(keep) },
                ["header", var line] when int.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var header) =>
                    all with { Header = header },
                ["encoding", var encoding] => all with { Encoding = encoding },
                ["separator", "tab"] => all with { Separator = '\t' },
                ["separator", [var separator]] => all with { Separator = separator },
                _ => throw new FormatException($"'{one}' is not a valid option. Use types=COLUMN=TYPE,…, decimal=point or comma, "
                    + "dateOrder=dmy or mdy, header=LINE, separator=CHARACTER, encoding=NAME or keep=all."),
            });
        }
        catch (FormatException e)
        {
            throw new StorageException(e.Message, e);
        }
    }

    /// <summary>Respells the options that a message recommends: <c>--keep spaces</c> is <c>?keep=spaces</c>.</summary>
    public static string Respell(string message) => CommandLineOption().Replace(
        HttpOption().Replace(message, "").Replace("--date-order", "--dateOrder", StringComparison.Ordinal), "?$1=$2");

    [GeneratedRegex(@"(?<= )--(types|decimal|dateOrder|header|separator|encoding|keep) '?([^\s']+)'?")]
    private static partial Regex CommandLineOption();

    [GeneratedRegex(@" \(over HTTP: [^)]*\)")]
    private static partial Regex HttpOption();
}
