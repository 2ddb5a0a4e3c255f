using Microsoft.AspNetCore.Http;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Marks a function that takes a file with a table, and parameters for what the file does not say.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class TakesTableAttribute : Attribute, IQueryParameters
{
    /// <inheritdoc/>
    public IReadOnlyList<QueryAttribute> Parameters { get; } =
    [
        new("decimal", "Decimal separator of a text file, if it cannot be detected.") { Words = typeof(DecimalMark) },
        new("dateOrder", "Order of day and month in a text file's dates, if it cannot be detected.") { Words = typeof(DateOrder) },
        new("encoding", "The encoding of a text file, such as windows-1252."),
        new("separator", "The field delimiter of a text file."),
        new("header", "The line number of a text file's header; 0 if there is none.", 0, int.MaxValue),
        new("types", "SQL types of columns, for instance amount=DECIMAL(12,2),id=VARCHAR."),
        new("sheet", "The sheet of an Excel workbook, if several contain rows."),
        new("variable", "The variable of a NetCDF file whose cells are the rows."),
        new("keep", "What a text file keeps as written: empty-rows, spaces, apostrophes, all, totals or incomplete, separated by commas."),
        new("aliases", "The table's names for the file's columns, for instance Betrag AS amount."),
        new("currency", "The currency signs that numbers may have, separated by commas."),
        new("negatives", "How negative numbers are written: minus, or brackets for (7.50) too."),
        new("quoting", "How the values of a text file are quoted: on, off, or with quotes that are doubled or follow a backslash."),
        new("trailer", "The first values of the lines below the table, separated by commas; * matches any characters."),
    ];

    /// <summary>Reads the parameters.</summary>
    /// <exception cref="SpecException">One of them is wrong.</exception>
    public static TextOptions Read(IQueryCollection query)
    {
        if (Text("separator") is { Length: > 1 } separator)
            throw new SpecException("", $"'separator' must be a single character, not '{separator}'.", ProblemTypes.InvalidRequest);
        try
        {
            var options = new TextOptions(Responses.Word<DecimalMark>(query, "decimal"), Responses.Word<DateOrder>(query, "dateOrder"))
            {
                Sheet = Text("sheet"),
                Encoding = Text("encoding"),
                Variable = Text("variable"),
                Separator = Text("separator")?[0],
                Header = (int?)Responses.Number(query, "header", 0, int.MaxValue),
                Types = Text("types") is { } types ? TextOptions.ReadTypes(types) : [],
                Keep = TextOptions.ReadKeep(Text("keep") ?? ""),
            };
            return RowFileOptions.WithConventions(options, Text);
        }
        catch (FormatException e)
        {
            throw new SpecException("", e.Message, ProblemTypes.InvalidRequest);
        }

        string? Text(string name) => query[name].ToString() is { Length: > 0 } text ? text : null;
    }
}
