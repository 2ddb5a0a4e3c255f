namespace Pipeline.Sql.Postgres;

/// <summary>The values of enums. They are text, and sort by the position of their labels.</summary>
internal static class Enums
{
    public static Value Literal(string label, SqlType type) => type.Declared!.HasLabel(label) ? Value.Literal(label, type)
        : throw Errors.Invalid($"'{Errors.Shorten(label)}' is no label of the enum.", ErrorCodes.InvalidText);

    /// <summary>What to sort a value by, which is of an enum or is compared with one.</summary>
    public static Value Position(Value value, SqlType type) => new($"list_position({LabelsOf(type)}, {value})", SqlType.Int4);

    /// <summary>The value at a position.</summary>
    public static Value At(string position, SqlType type) => new($"list_extract({LabelsOf(type)}, {position})", type);

    /// <summary>Rejects an array of them, which DuckDB would sort as text.</summary>
    public static void EnsureIsNoArray(SqlType type)
    {
        if (type.Element?.IsEnum == true) throw Errors.Unsupported("Sorting arrays of an enum", "Cast them to text[].");
    }

    private static string LabelsOf(SqlType type) => $"[{type.Declared!.Arguments}]";
}
