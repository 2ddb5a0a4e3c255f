using System.Globalization;
using System.Net;

namespace Pipeline.Storage;

/// <summary>What the cells of a column can be: each of them rules out what it is not.</summary>
/// <param name="options">What the user says about the file.</param>
/// <param name="hasDurations">Whether a workbook formats some of them as durations.</param>
internal sealed class TextColumn(TextOptions options, bool hasDurations = false)
{
    private const int MaxUnreadAmounts = 8;

    private readonly List<Amount> _unreadAmounts = [];
    private bool _hasOnlyAmounts = true;
    private bool _isTruth = true;
    private bool _isUuid = true;
    private bool _isTimeOfDay = true;

    /// <summary>Which amounts are numbers.</summary>
    public NumberStyle Style { get; } = new(options);

    /// <summary>One cell for each form of amount that the options do not allow, up to the first cell that is no amount.</summary>
    public IReadOnlyList<Amount> UnreadAmounts => _unreadAmounts;

    /// <summary>The cell after which the column can only have strings; null if there is none.</summary>
    public string? FirstWord { get; private set; }

    /// <summary>The cells as numbers with a decimal point.</summary>
    public NumberProfile Point { get; } = new(DecimalMark.Point);

    /// <summary>The cells as numbers with a decimal comma.</summary>
    public NumberProfile Comma { get; } = new(DecimalMark.Comma);

    /// <summary>The cells as dates.</summary>
    public DateProfile Dates { get; } = new(options.DateOrder);

    /// <summary>The objects and arrays among the cells; null if there are none.</summary>
    public JsonShape? Shape { get; private set; }

    /// <summary>Whether a cell is not empty.</summary>
    public bool HasValues { get; private set; }

    /// <summary>Whether a cell is empty.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Whether a cell is neither empty nor a null marker, and not nested.</summary>
    public bool HasScalars { get; private set; }

    /// <summary>Whether the format says of a cell that it is a number, a boolean or a date.</summary>
    public bool HasLiterals { get; private set; }

    /// <summary>Whether the format says of a cell that it is a string.</summary>
    public bool HasStrings { get; private set; }

    /// <summary>Whether such a string is empty or a null marker.</summary>
    public bool HasNullStrings { get; private set; }

    /// <summary>Whether such a string has spaces around it.</summary>
    public bool HasPaddedStrings { get; private set; }

    /// <summary>Whether a field of delimited text is <c>""</c>.</summary>
    public bool HasQuotedEmpty { get; private set; }

    /// <summary>Whether every cell is an IPv4 address. Those with three digits in each part look like numbers.</summary>
    public bool IsIpAddress { get; private set; } = true;

    /// <summary>The first cell that is another number with each decimal mark; null if there is none.</summary>
    public string? AmbiguousNumber { get; private set; }

    /// <summary>The value that makes strings of a column that had numbers or dates so far; null where there is none.</summary>
    public string? Odd { get; private set; }

    /// <summary>The type of cells that are neither numbers nor dates, but all of one kind; null if they are not.</summary>
    public TextType? OtherType => (_isTruth, _isUuid, _isTimeOfDay) switch
    {
        (true, _, _) => TextType.Truth,
        (_, true, _) => TextType.Uuid,
        (_, _, true) => hasDurations ? TextType.Duration : TextType.TimeOfDay,
        _ => null,
    };

    private bool MayBeTyped => OtherType is not null || Point.Fits || Comma.Fits || Dates.Fits;

    /// <summary>The cells as numbers with a decimal mark.</summary>
    public NumberProfile Numbers(DecimalMark mark) => mark == DecimalMark.Comma ? Comma : Point;

    /// <summary>Adds a cell.</summary>
    public void Add(Cell cell)
    {
        var value = cell.Text.Trim();
        HasGaps |= value.IsEmpty;
        if (cell.Kind == CellKind.Null) return;
        HasValues |= !value.IsEmpty;
        HasQuotedEmpty |= cell is { Kind: CellKind.Quoted, Text.IsEmpty: true };
        HasStrings |= cell.Kind == CellKind.String;
        if (cell.Kind == CellKind.Nested)
        {
            (Shape ??= new JsonShape()).Add(value);
        }
        else if (TextNumbers.IsInfinity(value) || (cell.Kind == CellKind.String && TextNumbers.IsNaN(value)))
        {
            AddNonFinite(value);
        }
        else if (TextValues.IsNothing(value))
        {
            HasNullStrings |= cell.Kind == CellKind.String;
        }
        else
        {
            HasLiterals |= cell.Kind == CellKind.Literal;
            HasPaddedStrings |= cell.Kind == CellKind.String && value.Length < cell.Text.Length;
            if (MayBeTyped) AddScalar(cell.Kind, value);
            if (_hasOnlyAmounts && !Point.Fits && !Comma.Fits) AddAmount(Style.Strip(value));
        }
    }

    // Of a workbook's literals, only times, durations and timestamps have colons.
    private static bool IsTime(CellKind kind, ReadOnlySpan<char> value) => kind switch
    {
        CellKind.String => TimeOnly.TryParseExact(value, "HH:mm:ss", CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
        CellKind.Literal => value.Contains(':') && !value.Contains(' '),
        _ => false,
    };

    private void AddNonFinite(ReadOnlySpan<char> value)
    {
        HasScalars = true;
        _isTruth = _isUuid = _isTimeOfDay = false;
        Point.AddNonFinite();
        Comma.AddNonFinite();
        if (!value.EndsWith("infinity", StringComparison.OrdinalIgnoreCase)) Dates.Add(value);
    }

    private void AddScalar(CellKind kind, ReadOnlySpan<char> value)
    {
        _isTruth = _isTruth && TextValues.TryTruth(value, out _);
        // These come back as they were written. Delimited text has always had them as strings.
        _isUuid = _isUuid && kind == CellKind.String && Guid.TryParseExact(value, "D", out _) && !value.ContainsAnyInRange('A', 'F');
        _isTimeOfDay = _isTimeOfDay && IsTime(kind, value);
        IsIpAddress = IsIpAddress && value.Count('.') == 3 && IPAddress.IsValid(value);
        var number = Point.Fits || Comma.Fits ? Style.Strip(value) : value;
        var point = Point.Add(kind, number);
        var comma = Comma.Add(kind, number);
        if (point is not null && comma is not null && point != comma) AmbiguousNumber ??= number.ToString();
        Dates.Add(value);
        if (!MayBeTyped) FirstWord = value.ToString();
        if (HasScalars) Odd = FirstWord;
        HasScalars = true;
    }

    private void AddAmount(ReadOnlySpan<char> value)
    {
        if (Amount.Parse(value) is not { IsLikely: true } amount)
        {
            _hasOnlyAmounts = TextValues.IsNumber(value.ToString());
            return;
        }

        if (!_unreadAmounts.Exists(other => (other.Currency, other.HasBrackets) == (amount.Currency, amount.HasBrackets)))
            _unreadAmounts.Add(amount);
        _hasOnlyAmounts = _unreadAmounts.Count < MaxUnreadAmounts;
    }
}
