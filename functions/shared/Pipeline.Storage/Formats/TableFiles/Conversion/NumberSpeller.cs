using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Spells numbers. Their digits stay as they are, unless they only print a binary number at length.</summary>
internal sealed class NumberSpeller(DuckDbType type, CellColumn column, ReadContext context) : CellSpeller(column, context)
{
    private readonly string _target = column.Wanted is { } wanted && !column.IsStrict ? wanted.Type : type.Name;

    private readonly NumberStyle _style = new(context.Options);

    private bool IsFloat => type.Name is "FLOAT" or "DOUBLE";

    public override bool TrySpell(Cell cell, out string? spelled)
    {
        // In text, NaN mostly stands for a missing value. It is a number where the type was asked for, or the format has a null.
        if (!IsFloat || !TextNumbers.IsNaN(cell.Text.Trim()) || !(Column.IsStrict || cell.Kind == CellKind.String))
            return base.TrySpell(cell, out spelled);
        spelled = "nan";
        return true;
    }

    protected override string? Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        if (IsFloat && TextNumbers.IsInfinity(value)) return value[0] == '-' ? "-inf" : "inf";
        Span<char> buffer = stackalloc char[TextNumbers.MaxLength + 1];
        var mark = kind == CellKind.Literal ? DecimalMark.Point : Column.Form.Mark;
        if (!TextNumbers.TryRead(_style.Strip(value), mark, buffer, out var numeral)) return null;
        if (numeral.HasLeadingZero || numeral.HasPlus) Count(CellChange.DroppedPrefix);
        if (kind == CellKind.String && !Column.IsStrict) Count(CellChange.TypedString);
        var plain = buffer[..numeral.Length];
        if (_target is not ("FLOAT" or "DOUBLE")) return numeral.HasExponent ? TextNumbers.WithoutExponent(plain) : plain.ToString();
        return Column.Wanted is null ? plain.ToString() : Shortest(plain);
    }

    // 0.10000000000000001 is how C prints the DOUBLE 0.1, and 0.10000000149011612 is the FLOAT 0.1 printed as a DOUBLE.
    private string Shortest(ReadOnlySpan<char> plain)
    {
        var fit = TextNumbers.FitOf(plain);
        if (fit == FloatFit.Rounded) return plain.ToString();
        var number = TextNumbers.ToDouble(plain);
        if (_target == "FLOAT" && Column.IsStrict && (float)number == number) return ((float)number).ToString(CultureInfo.InvariantCulture);
        return fit == FloatFit.Printed ? number.ToString(CultureInfo.InvariantCulture) : plain.ToString();
    }
}
