using System.Globalization;

namespace Pipeline.Storage;

/// <summary>A type that a column of a text file has. Digits are numbers that stay texts, so that none of them is lost on the way to another type.</summary>
internal enum TextType
{
    Text,
    Digits,
    Truth,
    Whole,
    Number,
    Day,
    Time,
    Moment,
}

/// <summary>How the values of a column are read.</summary>
internal readonly record struct TextForm(TextType Type, DecimalMark Mark = DecimalMark.Point, DateOrder Order = DateOrder.Dmy)
{
    /// <summary>The SQL type that the values are cast to in the end; null for none.</summary>
    public string? Cast { get; init; }
}

/// <summary>What the values of a column can be: each of them rules out what it cannot be.</summary>
internal sealed class TextColumn
{
    private readonly Reading<DecimalMark> _point = new(DecimalMark.Point);
    private readonly Reading<DecimalMark> _comma = new(DecimalMark.Comma);
    private readonly Reading<DateOrder> _dayFirst = new(DateOrder.Dmy);
    private readonly Reading<DateOrder> _monthFirst = new(DateOrder.Mdy);
    private bool _isTruth = true;
    private bool _hasOffset;
    private bool _lacksOffset;
    private bool _isTyped;
    private string? _twoNumbers;
    private string? _twoDays;

    /// <summary>Whether there is any value.</summary>
    public bool HasValues { get; private set; }

    /// <summary>Whether a value is enclosed in quotes that the reader has taken for a part of it.</summary>
    public bool HasQuoted { get; private set; }

    /// <summary>The value that makes a text of a column that had numbers or dates so far; null where there is none.</summary>
    public string? Odd { get; private set; }

    /// <summary>The first date with a two-digit year; null if there is none.</summary>
    public string? ShortYear { get; private set; }

    /// <summary>What stands before the fraction of its numbers; null where they do not tell.</summary>
    public DecimalMark? Mark => Only(_point, _comma);

    /// <summary>What comes first in its dates; null where they do not tell.</summary>
    public DateOrder? Order => Only(_dayFirst, _monthFirst);

    /// <summary>Whether a value is the sum of those before it.</summary>
    public bool IsSum(ReadOnlySpan<char> value) =>
        (_point.Fits && TextValues.TryNumber(value, '.', out _, out var point) && _point.IsSum(point)) || (_comma.Fits && TextValues.TryNumber(value, ',', out _, out var comma) && _comma.IsSum(comma));

    /// <summary>Takes note of a value.</summary>
    public void Add(ReadOnlySpan<char> value)
    {
        if (value.IsEmpty) return;
        HasValues = true;
        HasQuoted |= value[0] == '"';
        if (!(_isTruth | _point.Fits | _comma.Fits | _dayFirst.Fits | _monthFirst.Fits) || TextValues.IsNothing(value)) return;
        var hadValues = _isTyped;
        _isTyped = true;
        _isTruth = _isTruth && TextValues.TryTruth(value, out _);
        if (_point.Fits | _comma.Fits) AddNumber(value);
        if (_dayFirst.Fits | _monthFirst.Fits) AddMoment(value);
        if (hadValues && !(_isTruth | _point.Fits | _comma.Fits | _dayFirst.Fits | _monthFirst.Fits)) Odd = value.ToString();
    }

    /// <summary>Settles how the column is read.</summary>
    /// <param name="mark">What stands before fractions elsewhere in the file; null where nothing tells.</param>
    /// <param name="order">What comes first in dates elsewhere in the file; null where nothing tells.</param>
    /// <exception cref="FormatException">It can be read in two ways.</exception>
    public TextForm Settle(DecimalMark? mark, DateOrder? order)
    {
        if (!_isTyped) return default;
        if (_isTruth) return new TextForm(TextType.Truth);
        if (_point.Fits | _comma.Fits)
        {
            if (mark is null && _point.Fits && _comma.Fits && _twoNumbers is { } number)
                throw new FormatException($"'{number}' could be {Both(number)}. "
                    + "Choose one with --decimal point or --decimal comma (over HTTP: decimal=point or comma).");
            var chosen = Choose(_point, _comma, mark);
            return new TextForm(chosen.HasMore ? TextType.Number : TextType.Whole, Mark: chosen.Way);
        }

        if (!(_dayFirst.Fits | _monthFirst.Fits) || (_hasOffset && _lacksOffset)) return default;
        if (order is null && _dayFirst.Fits && _monthFirst.Fits && _twoDays is { } day)
            throw new FormatException($"'{day}' could be day first or month first. "
                + "Choose one with --date-order dmy or --date-order mdy (over HTTP: dateOrder=dmy or mdy).");
        var way = Choose(_dayFirst, _monthFirst, order);
        return new TextForm(_hasOffset ? TextType.Moment : way.HasMore ? TextType.Time : TextType.Day, Order: way.Way);
    }

    /// <summary>Settles how the column is read that is to have a type.</summary>
    /// <param name="type">The SQL type.</param>
    /// <param name="mark">What stands before fractions elsewhere in the file; null where nothing tells.</param>
    /// <param name="order">What comes first in dates elsewhere in the file; null where nothing tells.</param>
    public TextForm Settle(string type, DecimalMark? mark, DateOrder? order)
    {
        var wanted = type.ToUpperInvariant() is "TEXT" or "STRING" ? "VARCHAR" : type;
        if (wanted.Equals("VARCHAR", StringComparison.OrdinalIgnoreCase)) return default;
        var settled = Settle(mark, order);
        return settled with { Type = settled.Type is TextType.Whole or TextType.Number ? TextType.Digits : settled.Type, Cast = wanted };
    }

    private void AddNumber(ReadOnlySpan<char> value)
    {
        var isPoint = TextValues.TryNumber(value, '.', out var whole, out var number);
        _point.Add(isPoint, hasMore: whole is null, number);
        var isComma = TextValues.TryNumber(value, ',', out whole, out var other);
        _comma.Add(isComma, hasMore: whole is null, other);
        if (isPoint && isComma && number != other) _twoNumbers ??= value.ToString();
    }

    private void AddMoment(ReadOnlySpan<char> value)
    {
        var isDayFirst = TextValues.TryMoment(value, DateOrder.Dmy, out var time, out var hasTime, out var offset);
        _dayFirst.Add(isDayFirst, hasTime);
        var isMonthFirst = TextValues.TryMoment(value, DateOrder.Mdy, out var other, out hasTime, out var otherOffset);
        _monthFirst.Add(isMonthFirst, hasTime);
        if (isDayFirst && isMonthFirst && time != other) _twoDays ??= value.ToString();
        // ISO dates, the common case, are not parsed a third time.
        if (ShortYear is null && value is not [_, _, >= '0' and <= '9', >= '0' and <= '9', '-', ..] && TextValues.HasShortYear(value))
            ShortYear = value.ToString();
        var isZoned = (offset ?? otherOffset) is not null;
        _hasOffset |= isZoned;
        _lacksOffset |= !isZoned;
    }

    private static T? Only<T>(Reading<T> one, Reading<T> other) where T : struct => one.Fits == other.Fits || (one.Seen | other.Seen) == false ? null : one.Fits ? one.Way : other.Way;

    // What is said of the file does not make texts of a column that can be read in one way alone.
    private static Reading<T> Choose<T>(Reading<T> one, Reading<T> other, T? told) where T : struct =>
        !other.Fits || (one.Fits && (told is null || EqualityComparer<T>.Default.Equals(told.Value, one.Way))) ? one : other;

    private static string Both(string number)
    {
        _ = TextValues.TryNumber(number, '.', out _, out var point);
        _ = TextValues.TryNumber(number, ',', out _, out var comma);
        return string.Create(CultureInfo.InvariantCulture, $"{point} or {comma}");
    }

    /// <summary>One way to read a column.</summary>
    private sealed class Reading<T>(T way)
    {
        private double _sum;
        private int _count;

        public T Way { get; } = way;

        /// <summary>Whether all values can be read so.</summary>
        public bool Fits { get; private set; } = true;

        /// <summary>Whether there was any.</summary>
        public bool Seen { get; private set; }

        /// <summary>Whether there are fractions, or times of the day.</summary>
        public bool HasMore { get; private set; }

        public bool IsSum(double value) => _count > 1 && value != 0 && Math.Abs(value - _sum) <= Math.Abs(value) * 1e-9;

        public void Add(bool fits, bool hasMore, double value = 0)
        {
            _sum += value;
            _count++;
            Seen = true;
            Fits &= fits;
            HasMore |= fits && hasMore;
        }
    }
}
