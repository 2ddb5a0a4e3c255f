namespace Pipeline.Storage;

/// <summary>What the cells of a column are if they are read as dates or timestamps.</summary>
/// <param name="given">The order of day and month in the options; null for none.</param>
internal sealed class DateProfile(DateOrder? given)
{
    private bool _fitsDayFirst = true;
    private bool _fitsMonthFirst = true;
    private bool _hasOffset;
    private bool _lacksOffset;
    private bool _hasTime;

    /// <summary>Whether every cell is a date in one of the orders.</summary>
    public bool Fits => _fitsDayFirst || _fitsMonthFirst;

    /// <summary>Whether there is a finite date.</summary>
    public bool HasDates => _hasOffset || _lacksOffset;

    /// <summary>The type that holds the cells; <see cref="TextType.Text"/> if only some have an offset.</summary>
    public TextType Type => (_hasOffset, _lacksOffset, _hasTime) switch
    {
        (true, true, _) => TextType.Text,
        (true, _, _) => TextType.Moment,
        (_, _, true) => TextType.Time,
        _ => TextType.Day,
    };

    /// <summary>The only order in which all cells are dates; null if there is not exactly one.</summary>
    public DateOrder? Order => (_fitsDayFirst, _fitsMonthFirst) switch
    {
        (true, false) => DateOrder.Dmy,
        (false, true) => DateOrder.Mdy,
        _ => null,
    };

    /// <summary>The first cell that is another date in each order; null if there is none.</summary>
    public string? Ambiguous { get; private set; }

    /// <summary>Whether a cell is like 01.02.2026, and none like 13.02.2026 shows that the day is first.</summary>
    public bool AssumesDayFirst => HasAmbiguousDots && !HasDayFirstDots;

    /// <summary>The first cell that is a date only in the other order than the given one; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>The first date with a two-digit year; null if there is none.</summary>
    public string? ShortYear { get; private set; }

    /// <summary>Whether a cell is like 13.02.2026.</summary>
    public bool HasDayFirstDots { get; private set; }

    /// <summary>Whether a cell does not begin with its year.</summary>
    public bool HasYearsLast { get; private set; }

    private bool HasAmbiguousDots { get; set; }

    /// <summary>Adds a cell.</summary>
    public void Add(ReadOnlySpan<char> value)
    {
        if (!Fits) return;
        var isIso = value is [_, _, >= '0' and <= '9', >= '0' and <= '9', '-', ..];
        var isDayFirst = TextValues.TryMoment(value, DateOrder.Dmy, out var dayFirst, out var hasTime, out var offset);
        var isMonthFirst = isDayFirst;
        if (!isIso)
        {
            isMonthFirst = TextValues.TryMoment(value, DateOrder.Mdy, out var monthFirst, out var otherHasTime, out var otherOffset);
            var differs = isDayFirst && isMonthFirst && dayFirst != monthFirst;
            if (given is not null && isDayFirst != isMonthFirst && isDayFirst != (given == DateOrder.Dmy))
                Contradiction ??= value.ToString();
            HasYearsLast |= (isDayFirst || isMonthFirst) && value[..Math.Min(4, value.Length)].ContainsAnyExceptInRange('0', '9');
            hasTime |= otherHasTime;
            offset ??= otherOffset;
            if (given != DateOrder.Mdy && TextValues.IsDottedDate(value))
            {
                HasAmbiguousDots |= differs;
                HasDayFirstDots |= !isMonthFirst;
                isMonthFirst = isDayFirst;
            }
            else if (differs)
            {
                Ambiguous ??= value.ToString();
            }

            if (ShortYear is null && TextValues.HasShortYear(value)) ShortYear = value.ToString();
        }

        _fitsDayFirst &= isDayFirst;
        _fitsMonthFirst &= isMonthFirst;
        _hasTime |= hasTime;
        _hasOffset |= offset is not null;
        _lacksOffset |= offset is null;
    }
}
