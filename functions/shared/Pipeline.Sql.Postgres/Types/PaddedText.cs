namespace Pipeline.Sql.Postgres;

/// <summary>
/// The values of <c>char(n)</c>. They are held without trailing spaces, as PostgreSQL compares them and casts them to text. Results,
/// patterns and printed forms get the padding back.
/// </summary>
internal static class PaddedText
{
    /// <summary>The type of values that have several lengths.</summary>
    public static readonly SqlType Mixed = OfLength(0);

    private static readonly string[] s_seePadding = ["~~", "~~*", "!~~", "!~~*", "~", "~*", "!~", "!~*", "similar_to", "octet_length"];

    /// <summary>Whether a function or an operator takes its first argument with the padding.</summary>
    public static bool IsSeenBy(string function) => s_seePadding.Contains(function);

    /// <summary>Whether a type is one, or an array of one.</summary>
    public static bool IsIn(SqlType type) => (type.Element ?? type).IsPadded;

    public static Value Literal(string text) => Value.Literal(text.TrimEnd(' '), OfLength(text.EnumerateRunes().Count()));

    /// <summary>A value with its padding. One of another type stays as it is.</summary>
    public static Value Pad(Value value)
    {
        SqlNesting.EnsureStack();
        if (!IsIn(value.Type)) return value;
        if (value.Kind == Kind.Array) return Lambdas.Map(value, Pad);
        EnsureHasLength(value.Type);
        return Value.Text($"printf('%-{value.Type.Declared!.Size}s', {value})");
    }

    public static void EnsureHasLength(SqlType type)
    {
        if (type == Mixed) throw Errors.Unsupported("Showing or storing char(n) values of several lengths as one", "Cast them to text.");
    }

    /// <summary>Text to compare one with. PostgreSQL ignores its trailing spaces if it is a varchar, which is not known.</summary>
    public static Value Comparable(Value text)
    {
        if (text.Kind != Kind.Text || text.Type.IsPadded || text.IsNull || text.Constant?.EndsWith(' ') == false) return text;
        const string Message = "Comparing char(n) with text that ends in a space is not supported. Use rtrim(), or cast both to text.";
        return Value.Text(Lambdas.Let(text, x => Errors.FailIf($"ends_with({x}, ' ')", Message, x.Sql)));
    }

    private static SqlType OfLength(int length) => SqlType.Text with { Declared = PostgresType.Padded(length) };
}
