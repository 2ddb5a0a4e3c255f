using System.CommandLine;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options for what a file with a table does not say.</summary>
internal sealed class TableOptions
{
    private readonly Option<DecimalMark?> _decimal = new("--decimal") { Description = "Decimal separator, if it cannot be detected: point or comma", HelpName = "MARK" };
    private readonly Option<DateOrder?> _dateOrder = new("--date-order") { Description = "Date order, if it cannot be detected: dmy or mdy", HelpName = "ORDER" };
    private readonly Option<string?> _encoding = new("--encoding") { Description = "The encoding of a text file, such as windows-1252", HelpName = "NAME" };
    private readonly Option<string?> _separator = new("--separator") { Description = "Field separator of a text file", HelpName = "CHARACTER" };
    private readonly Option<int?> _header = CommonArguments.Number("--header", "LINE", "Line number of the header in a text file; 0 for no header", 0, int.MaxValue);
    private readonly Option<string[]> _types = new("--types") { Description = "Column types, e.g. --types amount=DECIMAL(12,2),id=VARCHAR", HelpName = "NAME=TYPE" };
    private readonly Option<string?> _sheet = new("--sheet") { Description = "Excel sheet to read, if several contain rows", HelpName = "NAME" };
    private readonly Option<string?> _variable = new("--variable")
    {
        Description = "The variable of a NetCDF file whose cells are the rows [default: the largest]",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _keep = new("--keep")
    {
        Description = "Keep what is otherwise removed (empty-rows, spaces, apostrophes, all) or rejected (totals, incomplete)",
        HelpName = "WHAT",
    };

    private readonly Option<string?>[] _conventions =
    [
        new("--aliases") { Description = "Other names for columns, e.g. --aliases 'Betrag AS amount'", HelpName = "LIST" },
        new("--currency") { Description = "Currency signs that numbers may have, separated by commas", HelpName = "SIGN" },
        new("--negatives") { Description = "How negative numbers are written: minus, or brackets for (7.50) too", HelpName = "STYLE" },
        new("--quoting") { Description = "Quoting, if it cannot be detected: on, off, doubled or backslash", HelpName = "MODE" },
        new("--trailer") { Description = "First values of the lines below the table; * matches any characters", HelpName = "TEXT" },
    ];

    private readonly Option<bool> _lines = new("--lines") { Description = "Read files as text: one row per line, in the column 'line'" };

    /// <summary>Whether files are read as lines of text.</summary>
    public bool Lines(ParseResult parsed) => parsed.GetValue(_lines);

    /// <summary>Gives them to a verb.</summary>
    /// <param name="verb">The verb.</param>
    /// <param name="briefly">Whether its help leaves them out.</param>
    /// <param name="hasLines">Whether it can read files as lines of text.</param>
    public void AddTo(Command verb, bool briefly = false, bool hasLines = true)
    {
        List<Option> options = [_decimal, _dateOrder, _encoding, _separator, _header, _types, _sheet, _variable, _keep, .. _conventions];
        if (hasLines) options.Add(_lines);
        foreach (var option in options)
        {
            option.Hidden = briefly && option != _lines;
            verb.Options.Add(option);
        }
    }

    /// <summary>Reads what the command line says.</summary>
    /// <exception cref="CliException">It makes no sense.</exception>
    public TextOptions Read(ParseResult parsed)
    {
        Option[] ofTables = [_decimal, _dateOrder, _separator, _header, _types, _sheet, _variable, _keep, .. _conventions];
        if (Lines(parsed) && Array.Find(ofTables, IsGiven) is { } other)
            throw new CliException(CliFault.Usage($"{other.Name} cannot be combined with --lines, which does not parse lines."));
        var separator = parsed.GetValue(_separator) is "\\t" or "tab" ? "\t" : parsed.GetValue(_separator);
        if (separator is { Length: not 1 }) throw new CliException(CliFault.Usage($"--separator must be one character or tab; got '{separator}'."));
        try
        {
            var options = new TextOptions(parsed.GetValue(_decimal), parsed.GetValue(_dateOrder), parsed.GetValue(_sheet))
            {
                Encoding = parsed.GetValue(_encoding),
                Variable = parsed.GetValue(_variable),
                Separator = separator?[0],
                Header = parsed.GetValue(_header),
                Types = TextOptions.ReadTypes(string.Join(',', parsed.GetValue(_types) ?? [])),
                Keep = TextOptions.ReadKeep(string.Join(',', parsed.GetValue(_keep) ?? [])),
            };
            return RowFileOptions.WithConventions(options, name => parsed.GetValue(_conventions.Single(one => one.Name == $"--{name}")));
        }
        catch (FormatException e)
        {
            throw new CliException(CliFault.Usage(e.Message), e);
        }

        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
    }
}
