using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>What has decided a <see cref="ReadChoice"/>. The names are stored.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LayoutBasis>))]
internal enum LayoutBasis
{
    /// <summary>The file itself shows it.</summary>
    File = 1,

    /// <summary>An option names it.</summary>
    Option,

    /// <summary>Some values would be others without the table's stored <c>date_order</c> or <c>decimal</c>.</summary>
    Rule,

    /// <summary>The reader has guessed it, and has reported the guess.</summary>
    Guess,
}

/// <summary>One respect in which a file was read as it was. UTF-8, commas and a header in line 1 are usual, and have none.</summary>
/// <param name="Option">The load option that sets it.</param>
/// <param name="Value">The value, as that option spells it.</param>
/// <param name="Basis">What has decided it.</param>
internal sealed record ReadChoice(string Option, string Value, LayoutBasis Basis)
{
    public const string DateOrderOption = "date_order";
    public const string DecimalOption = "decimal";

    public static ReadChoice Of(DateOrder order, LayoutBasis basis) => new(DateOrderOption, order == DateOrder.Dmy ? "dmy" : "mdy", basis);

    public static ReadChoice Of(DecimalMark mark, LayoutBasis basis) =>
        new(DecimalOption, mark == DecimalMark.Comma ? "comma" : "point", basis);

    public static ReadChoice OfHeader(int line, LayoutBasis basis) => new("header", FormattableString.Invariant($"{line}"), basis);

    public static ReadChoice OfSeparator(char separator, LayoutBasis basis) =>
        new("separator", separator switch { '\t' => "tab", TextDialect.NoSeparator => "none", _ => $"{separator}" }, basis);

    public override string ToString() => $"{Option} = '{Value}'";
}
