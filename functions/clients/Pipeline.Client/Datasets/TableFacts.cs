namespace Pipeline.Storage;

/// <summary>The detected properties of an imported file. A property is null if the format defines it or it is irrelevant.</summary>
/// <param name="Format">The file format.</param>
/// <param name="Encoding">The name of the character encoding.</param>
/// <param name="Separator">The field delimiter.</param>
/// <param name="Header">The line number of the header row; 0 if there is none.</param>
/// <param name="Decimal">The decimal separator.</param>
/// <param name="DateOrder">The order of day and month in numeric dates.</param>
/// <param name="Sheet">The workbook sheet.</param>
/// <param name="Hint">What was guessed, skipped or changed, or may be unintended.</param>
public sealed record TableFacts(
    string Format, string? Encoding = null, string? Separator = null, int? Header = null, DecimalMark? Decimal = null, DateOrder? DateOrder = null, string? Sheet = null, string? Hint = null)
{
    /// <summary>The hint without the values that it quotes, one finding each.</summary>
    internal IReadOnlyList<string> Warnings { get; init; } = [];
}
