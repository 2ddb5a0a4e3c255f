using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>What the cells of a column are, by their own spelling. Plans of import jobs store the numbers of these members.</summary>
internal enum TextType
{
    Text,

    /// <summary>Numbers that neither BIGINT nor DOUBLE holds as they were written.</summary>
    Digits,
    Truth,
    Whole,
    Number,
    Day,
    Time,
    Moment,
    Uuid,
    TimeOfDay,
    Nested,
    Duration,
}

/// <summary>How the cells of a column are read.</summary>
internal readonly record struct TextForm(TextType Type, DecimalMark Mark = DecimalMark.Point, DateOrder Order = DateOrder.Dmy)
{
    /// <summary>For <see cref="TextType.Digits"/> and <see cref="TextType.Nested"/>, the SQL type.</summary>
    public string? Exact { get; init; }

    /// <summary>Whether numbers count days as Excel does.</summary>
    public bool IsSerialDate { get; init; }

    /// <summary>The SQL type that holds the cells.</summary>
    [JsonIgnore]
    public string SqlType => Type switch
    {
        TextType.Truth => "BOOLEAN",
        TextType.Whole => "BIGINT",
        TextType.Number => "DOUBLE",
        TextType.Day => "DATE",
        TextType.Time => "TIMESTAMP",
        TextType.Moment => "TIMESTAMP WITH TIME ZONE",
        TextType.Uuid => "UUID",
        TextType.TimeOfDay => "TIME",
        TextType.Duration => "INTERVAL",
        _ => Exact ?? "VARCHAR",
    };
}

/// <summary>A column of a file, with the type that was chosen for it.</summary>
/// <param name="Index">Its position in the file.</param>
/// <param name="Name">Its name, which no other has.</param>
/// <param name="Form">How its cells are read.</param>
internal sealed record CellColumn(int Index, string Name, TextForm Form)
{
    /// <summary>The type that the cells are cast to in place of their own; null for none.</summary>
    public KnownType? Wanted { get; init; }

    /// <summary>Whether a field is <c>""</c>, which is null in all but a string column.</summary>
    public bool HasQuotedEmpty { get; init; }

    /// <summary>Whether cells that do not fit <see cref="Wanted"/> are an error. Otherwise the column has their own type.</summary>
    [JsonIgnore]
    public bool IsStrict => Wanted is { Source: not TypeSource.Table };
}

/// <summary>How the table of a text file is written: its dialect, and what its columns are.</summary>
/// <param name="Dialect">The dialect.</param>
/// <param name="Columns">The columns that have a name or values.</param>
internal sealed record TextLayout(TextDialect Dialect, IReadOnlyList<CellColumn> Columns)
{
    /// <summary>What comes first in dates; null where neither the options nor the dates tell.</summary>
    public DateOrder? Order { get; init; }
}
