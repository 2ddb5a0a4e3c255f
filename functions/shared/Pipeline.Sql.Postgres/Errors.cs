namespace Pipeline.Sql.Postgres;

/// <summary>The errors of the translation, and those that translated SQL raises for a value.</summary>
internal static class Errors
{
    private const int MaxQuotedLength = 60;

    /// <summary>PostgreSQL may accept this, but its result cannot be matched.</summary>
    public static SqlException Unsupported(string feature, string remedy) =>
        new(SqlErrorKind.Forbidden, $"{feature} is not supported. {remedy}") { Code = ErrorCodes.NotSupported };

    public static SqlException DifferOnlyByCase(string one, string other) =>
        Unsupported($"Having both names \"{one}\" and \"{other}\"", "Use names that differ in more than their case.");

    /// <summary>PostgreSQL rejects this, too.</summary>
    public static SqlException Invalid(string message, string code = ErrorCodes.InvalidQuery) =>
        new(SqlErrorKind.Binding, message) { Code = code };

    public static SqlException InvalidLiteral(SqlType type, string text, string example) =>
        Invalid($"Could not convert '{Shorten(text)}' to {type.Name}. Write it like '{example}'.", ErrorCodes.InvalidText);

    /// <summary>SQL that fails the query where a condition holds, and else gives a value.</summary>
    public static string FailIf(string condition, string message, string value) =>
        $"CASE WHEN {condition} THEN error({SqlText.Literal(message)}) ELSE {value} END";

    public static string Shorten(string text) => text.Length > MaxQuotedLength ? $"{text[..MaxQuotedLength]}…" : text;
}
