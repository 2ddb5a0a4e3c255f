using System.Globalization;

namespace Pipeline.Storage;

/// <summary>Spells dates and timestamps as ISO 8601 does, in UTC.</summary>
internal sealed class TimestampSpeller(CellColumn column, ReadContext context) : CellSpeller(column, context)
{
    private const int MicrosecondDigits = 6;

    // Excel takes 1900 for a leap year, so its earlier numbers mean other days.
    private const int FirstSerialDate = 61;

    private static readonly DateTime s_serialEpoch = new(1899, 12, 30);

    private readonly bool _truncates = column.IsStrict
        ? context.Known.AreForConnectedJson && !column.Wanted!.Type.Contains("TIMESTAMP_NS", StringComparison.Ordinal)
        : column.Wanted?.Type != "TIMESTAMP_NS";

    protected override string? Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        var order = Context.Options.DateOrder is null && TextValues.IsDottedDate(value) ? DateOrder.Dmy : Column.Form.Order;
        if (!TextValues.TryMoment(value, order, out var time, out var hasTime, out var offset)) return SpellOther(kind, value);
        if (!hasTime) return time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (offset is { Ticks: not 0 }) Count(CellChange.ConvertedToUtc);
        var fraction = TextValues.SecondFraction(value);
        if (fraction.Length > MicrosecondDigits && _truncates)
        {
            Count(CellChange.TruncatedNanoseconds);
            fraction = fraction[..MicrosecondDigits];
        }

        var utc = time - (offset ?? TimeSpan.Zero);
        return string.Create(CultureInfo.InvariantCulture, $"{utc:yyyy-MM-dd HH:mm:ss}{(fraction.IsEmpty ? "" : ".")}{fraction}");
    }

    private string? SpellOther(CellKind kind, ReadOnlySpan<char> value)
    {
        if (DateOnly.TryParseExact(value, "yyyyMMdd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var compact))
            return compact.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
        if (TextValues.TryNumber(value, kind == CellKind.Literal ? DecimalMark.Point : Column.Form.Mark, out var days))
        {
            if (!Column.Form.IsSerialDate || days < FirstSerialDate) return null;
            Count(CellChange.ExcelSerialDate);
            var time = s_serialEpoch.AddSeconds(Math.Round(days * TimeSpan.SecondsPerDay));
            return time.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        }

        // DuckDB reads infinity, years beyond 1 to 9999, and the names of zones. It would also take 26-1-2 for the year 26.
        var startsWithYear = value.TrimStart('-').IndexOfAnyExceptInRange('0', '9') >= 4;
        return startsWithYear || TextNumbers.IsInfinity(value) ? value.ToString() : null;
    }
}
