using System.Text.Json;
using System.Text.RegularExpressions;
using DuckDB.NET.Data;

namespace Pipeline.Sql;

/// <summary>What DuckDB says of a failure when it is told to report errors as JSON.</summary>
/// <param name="Type">For instance <c>Binder</c>, <c>Catalog</c>, <c>Out of Memory</c>.</param>
/// <param name="Message">For people.</param>
/// <param name="Position">The byte in the statement.</param>
internal sealed partial record DuckDbError(string Type, string Message, ulong? Position)
{
    /// <summary>True when the system refused DuckDB memory (see <see cref="MemoryCeiling"/>), and not DuckDB's own limit. Only the text tells.</summary>
    public bool IsRefusalOfTheSystem => Type == "Out of Memory"
        && (Message.Contains("(bad allocation)", StringComparison.Ordinal) || Message.Contains("Allocation failure", StringComparison.Ordinal));

    /// <summary>The message without advice about settings, which are not the user's to make.</summary>
    public string UserMessage =>
        string.Join('\n', CodeTag().Replace(Message, "").Split('\n').Where(line => !Setting().IsMatch(line))).TrimEnd();

    /// <summary>One of <see cref="ErrorCodes"/>; null if none applies. DuckDB's types are coarse, so its wording tells the rest.</summary>
    public string? Code => Type switch
    {
        // A user's own error() must not pass for a cancellation or an outage.
        _ when CodeTag().Match(Message) is { Success: true, Groups: [_, { Value: var code }] } =>
            code is ErrorCodes.Cancelled or ErrorCodes.WriteConflict || ErrorCodes.IsTransient(code) ? null : code,
        "Parser" => ErrorCodes.Syntax,
        "Not implemented" => ErrorCodes.NotSupported,
        "Divide by Zero" => ErrorCodes.DivisionByZero,
        "Out of Range" => ErrorCodes.OutOfRange,
        "Mismatch Type" => ErrorCodes.TypeMismatch,
        "Conversion" => Has("out of range") ? ErrorCodes.OutOfRange : ErrorCodes.InvalidText,
        "Catalog" when Has("Function with name") => ErrorCodes.UnknownFunction,
        "Catalog" when Has("Table with name") => ErrorCodes.UnknownTable,
        "Catalog" => ErrorCodes.UnknownObject,
        "Binder" when Has("Referenced column") || Has("does not have a column") => ErrorCodes.UnknownColumn,
        "Binder" when Has("Referenced table") => ErrorCodes.UnknownTable,
        "Binder" when Has("No function matches") => ErrorCodes.UnknownFunction,
        "Binder" when Has("Ambiguous reference") => ErrorCodes.AmbiguousColumn,
        "Binder" when Has("must appear in the GROUP BY") => ErrorCodes.Grouping,
        "Binder" when Has("an explicit cast is required") => ErrorCodes.TypeMismatch,
        "Invalid Input" when Has("invalid input syntax") || Has("Could not convert") => ErrorCodes.InvalidText,
        "Invalid Input" when Has("division by zero") => ErrorCodes.DivisionByZero,
        "Invalid Input" when Has("not supported") => ErrorCodes.NotSupported,
        "Invalid Input" when Has("out of range") => ErrorCodes.OutOfRange,
        "Invalid Input" when Has("value too long") => ErrorCodes.StringTooLong,
        "Invalid Input" when Has("More than one row returned") => ErrorCodes.TooManyRows,
        _ => null,
    };

    public static DuckDbError From(DuckDBException exception) => From(exception.Message, exception.ErrorType.ToString());

    public static DuckDbError From(string text, string otherwise)
    {
        if (text.StartsWith('{'))
        {
            try
            {
                using var document = JsonDocument.Parse(text);
                return From(document.RootElement, "exception_type", "exception_message");
            }
            catch (JsonException)
            {
                // Not JSON after all: fall through to the plain text.
            }
        }

        return new DuckDbError(otherwise, text, null);
    }

    public static DuckDbError From(JsonElement error, string typeProperty, string messageProperty) => new(
        Text(error, typeProperty) ?? "",
        Text(error, messageProperty) ?? error.GetRawText(),
        ulong.TryParse(Text(error, "position"), out var position) ? position : null);

    private static string? Text(JsonElement error, string property) =>
        error.TryGetProperty(property, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private bool Has(string words) => Message.Contains(words, StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(@"\A\[code:([a-z-]{1,40})\] ")]
    private static partial Regex CodeTag();

    [GeneratedRegex(@"^(?!LINE ).*\bSET \w+ ?=")]
    private static partial Regex Setting();
}
