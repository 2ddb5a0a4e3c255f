using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>The syntax of identity and serial columns. A table stores each as the default <c>nextval('NAME')</c>.</summary>
internal static partial class IdentityColumn
{
    /// <summary>How they differ from PostgreSQL's sequences.</summary>
    public const string Rule = "each identity column counts by itself, and continues after the highest value that it has";

    private static readonly string[] s_neutralOptions =
    [
        "START WITH 1", "START 1", "INCREMENT BY 1", "INCREMENT 1", "NO MINVALUE", "MINVALUE 1", "NO MAXVALUE", "NO CYCLE", "AS SMALLINT",
        "AS INTEGER", "AS BIGINT",
    ];

    /// <summary>Whether a column's default makes it one.</summary>
    public static bool Is([NotNullWhen(true)] string? value) => value is not null && NextValue().IsMatch(value);

    public static string DefaultOf(string sequence) => $"nextval({SqlText.Literal(sequence)})";

    /// <summary>The name of the sequence in the default of one, in lower case and without quotes.</summary>
    public static string SequenceOf(string value) =>
        value["nextval('".Length..^"')".Length].Replace("\"", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>The type behind a keyword such as SERIAL; null for other words.</summary>
    public static string? TypeOfSerial(string keyword) => keyword switch
    {
        "SMALLSERIAL" or "SERIAL2" => "SMALLINT",
        "SERIAL" or "SERIAL4" => "INTEGER",
        "BIGSERIAL" or "SERIAL8" => "BIGINT",
        _ => null,
    };

    /// <summary>The error for another way of writing rows that lack the column.</summary>
    public static string OnlyForInsert(string column) =>
        $"Only INSERT numbers the identity column '{column}'. Supply its values, or add the rows with INSERT, which also has ON CONFLICT.";

    /// <summary>Consumes the options of a sequence, up to a parenthesis or the end.</summary>
    /// <exception cref="SqlException">One would make it count in another way.</exception>
    public static void ReadOptions(SqlTokens tokens)
    {
        while (!tokens.AtEnd && tokens.Peek() is not (")" or ";"))
        {
            if (tokens.Accept("CACHE")) tokens.Skip();
            else if (tokens.Accept("SEQUENCE NAME") || tokens.Accept("OWNED BY")) tokens.QualifiedName();
            else if (!s_neutralOptions.Any(tokens.Accept))
                throw tokens.Unsupported($"This {tokens.Peek()} of a sequence", $"Here, {Rule}.");
        }
    }

    /// <summary>The CREATE or ALTER SEQUENCE that comes next, as a dump has them for its serial columns; null for other SQL.</summary>
    public static NoticeStatement? SequenceStatement(SqlTokens tokens)
    {
        if (Array.Find(["CREATE SEQUENCE", "ALTER SEQUENCE"], tokens.Accept) is not { } operation) return null;
        if (!tokens.Accept("IF NOT EXISTS")) tokens.Accept("IF EXISTS");
        tokens.QualifiedName();
        ReadOptions(tokens);
        return new NoticeStatement(operation, Rule);
    }

    [GeneratedRegex(@"\Anextval\('(?>[^']+|'')*'\)\z")]
    private static partial Regex NextValue();
}
