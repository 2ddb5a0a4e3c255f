using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Spells types in which an empty string or NA is a value like any other.</summary>
internal abstract class VerbatimSpeller(CellColumn column, ReadContext context) : CellSpeller(column, context)
{
    public override bool TrySpell(Cell cell, out string? spelled)
    {
        spelled = null;
        var value = cell.Text;
        if (cell.Kind == CellKind.Unquoted && !Context.Options.Keep.HasFlag(KeepOptions.Spaces)) value = value.Trim(' ');
        if (value.Length < cell.Text.Length) Count(CellChange.TrimmedSpaces);
        if (cell.Kind == CellKind.Null || (cell.Kind == CellKind.Unquoted && value.IsEmpty)) return true;
        if (cell.Kind is CellKind.Unquoted or CellKind.Quoted && CsvFormulas.MayBeEscaped(value)
            && !Context.Options.Keep.HasFlag(KeepOptions.Apostrophes))
        {
            var isQuotation = CsvFormulas.IsQuotation(value);
            Count(isQuotation ? CellChange.KeptApostrophe : CellChange.RemovedApostrophe);
            if (!isQuotation) value = value[1..];
        }

        return (spelled = Spell(cell.Kind, value)) is not null;
    }
}

/// <summary>Spells strings.</summary>
internal sealed class StringSpeller(CellColumn column, ReadContext context) : VerbatimSpeller(column, context)
{
    protected override string Spell(CellKind kind, ReadOnlySpan<char> value) => value.ToString();
}

/// <summary>Spells values of the type JSON. In a JSON file, any value is one; elsewhere, a cell holds its text.</summary>
internal sealed class JsonSpeller(CellColumn column, ReadContext context) : VerbatimSpeller(column, context)
{
    public override bool TrySpell(Cell cell, out string? spelled) =>
        base.TrySpell(cell is { Kind: CellKind.Quoted, Text.IsEmpty: true } ? default : cell, out spelled);

    protected override string Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        if (kind != CellKind.String || !Context.IsJson) return value.ToString();
        if (!Column.IsStrict || NestedSpeller.ParseOrNull(value) is null) return NestedSpeller.Quote(value);
        Count(CellChange.DecodedJson);
        return value.ToString();
    }
}

/// <summary>Spells bytes, which Pipeline writes as base64 and PostgreSQL as <c>\x</c> with hexadecimal digits.</summary>
internal sealed class BlobSpeller(CellColumn column, ReadContext context) : VerbatimSpeller(column, context)
{
    /// <summary>Bytes as DuckDB's cast reads them.</summary>
    public static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length * 3);
        foreach (var value in bytes)
        {
            if (value is >= (byte)'(' and <= (byte)'~' and not (byte)'\\') text.Append((char)value);
            else text.Append(CultureInfo.InvariantCulture, $"\\x{value:X2}");
        }

        return text.ToString();
    }

    protected override string? Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        var bytes = new byte[value.Length];
        if (value is ['\\', 'x', .. var hex] && Convert.FromHexString(hex, bytes, out _, out var length) == OperationStatus.Done)
            return Escape(bytes.AsSpan(0, length));
        if (!value.IsEmpty && !value.Contains(' ') && Base64.IsValid(value) && Convert.TryFromBase64Chars(value, bytes, out length))
        {
            Count(CellChange.DecodedBase64);
            return Escape(bytes.AsSpan(0, length));
        }

        // pandas writes bytes as Python prints them.
        return kind == CellKind.Nested || value is ['b', '\'' or '"', ..] ? null : value.ToString();
    }
}
