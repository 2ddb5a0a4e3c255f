using System.Globalization;

namespace Pipeline.Storage;

/// <summary>What the cells of a column are if they are read as numbers with one decimal mark.</summary>
internal sealed class NumberProfile(DecimalMark mark)
{
    // With a plus sign, an integer of so many digits is a phone number.
    private const int PhoneDigits = 7;
    private const int LongDigits = 18;

    private double _sum;
    private double _sectionSum;
    private long _sectionCount;
    private long _count;
    private int? _writtenDecimals;
    private bool _hasSameDecimals = true;
    private bool _hasPlainStrings = true;
    private bool _hasIntegerStrings;
    private bool _hasPointZero;
    private bool _hasTrailingZeros;

    public DecimalMark Mark => mark;

    /// <summary>Whether every cell is a number.</summary>
    public bool Fits { get; private set; } = true;

    /// <summary>The first cell that is not a number; null if there is none.</summary>
    public string? Misfit { get; private set; }

    /// <summary>Whether there is a finite number.</summary>
    public bool HasNumbers => _count > 0;

    /// <summary>Whether a cell has a fraction or an exponent, or is not finite.</summary>
    public bool HasFractions { get; private set; }

    /// <summary>Whether a cell is infinite or NaN.</summary>
    public bool HasNonFinite { get; private set; }

    /// <summary>Whether a cell looks like a code rather than a quantity, as 01067 or +4930123 do.</summary>
    public bool HasCodes { get; private set; }

    /// <summary>Whether an integer is beyond BIGINT.</summary>
    public bool HasLargeIntegers { get; private set; }

    /// <summary>The worst fit of a cell in a DOUBLE.</summary>
    public FloatFit DoubleFit { get; private set; }

    /// <summary>The digits that a DECIMAL needs before the point.</summary>
    public int Digits { get; private set; }

    /// <summary>The digits that a DECIMAL needs after the point.</summary>
    public int Decimals { get; private set; }

    /// <summary>
    /// If all strings have the same number of decimals and some end in a zero, as amounts of money do, that number; otherwise null.
    /// </summary>
    public int? FixedDecimals => _hasSameDecimals && _hasTrailingZeros ? _writtenDecimals : null;

    /// <summary>Whether no two strings become the same number, and each is how that number is printed. 1.10 beside 1.1 is not.</summary>
    public bool KeepsStrings => _hasPlainStrings && (_hasSameDecimals || !(_hasTrailingZeros || (_hasPointZero && _hasIntegerStrings)));

    /// <summary>Whether a value is the sum of the cells.</summary>
    public bool IsSum(ReadOnlySpan<char> value, int minCells = 2) =>
        Fits && _count >= minCells && TextValues.TryNumber(value, mark, out var number)
        && number != 0 && Math.Abs(number - _sum) <= Math.Abs(number) * 1e-9;

    /// <summary>Whether a value is the sum of the cells since the last <see cref="EndSection"/>.</summary>
    public bool IsSubtotal(ReadOnlySpan<char> value, int minCells) =>
        Fits && _sectionCount >= minCells && TextValues.TryNumber(value, mark, out var number)
        && number != 0 && Math.Abs(number - _sectionSum) <= Math.Abs(number) * 1e-9;

    public void EndSection() => (_sectionSum, _sectionCount) = (0, 0);

    /// <summary>Adds a cell that is infinite or NaN.</summary>
    public void AddNonFinite() => HasFractions = HasNonFinite = true;

    /// <summary>Adds a cell.</summary>
    /// <returns>Its approximate value; null if it is no number.</returns>
    public double? Add(CellKind kind, ReadOnlySpan<char> value)
    {
        Span<char> buffer = stackalloc char[TextNumbers.MaxLength + 1];
        if (!Fits || !TextNumbers.TryRead(value, kind == CellKind.Literal ? DecimalMark.Point : mark, buffer, out var numeral))
        {
            Misfit ??= value.ToString();
            Fits = false;
            return null;
        }

        var plain = buffer[..numeral.Length];
        HasFractions |= !numeral.IsInteger;
        HasCodes |= numeral.HasLeadingZero || (numeral is { HasPlus: true, IsInteger: true, Digits: >= PhoneDigits });
        HasLargeIntegers |= numeral is { IsInteger: true, Digits: > LongDigits }
            && !long.TryParse(plain, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);
        if (DoubleFit != FloatFit.Rounded && TextNumbers.FitOf(plain) is var fit && fit > DoubleFit) DoubleFit = fit;
        var precision = numeral.IsInteger ? (numeral.Digits, Decimals: 0) : TextNumbers.PrecisionOf(plain);
        Digits = Math.Max(Digits, precision.Digits);
        Decimals = Math.Max(Decimals, precision.Decimals);
        if (kind == CellKind.String) AddString(value, plain, numeral);
        var number = TextNumbers.ToDouble(plain);
        _sum += number;
        _sectionSum += number;
        _sectionCount++;
        _count++;
        return number;
    }

    private void AddString(ReadOnlySpan<char> value, ReadOnlySpan<char> plain, Numeral numeral)
    {
        _hasPlainStrings &= !numeral.HasExponent && value.SequenceEqual(plain) && value is not "-0";
        _writtenDecimals ??= numeral.Decimals;
        _hasSameDecimals &= _writtenDecimals == numeral.Decimals;
        _hasIntegerStrings |= numeral.IsInteger;
        _hasPointZero |= plain is [.., '.', '0'];
        _hasTrailingZeros |= numeral.Decimals > 1 && plain[^1] == '0';
    }
}
