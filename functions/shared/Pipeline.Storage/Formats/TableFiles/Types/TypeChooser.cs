using System.Globalization;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Chooses the types of a file's columns, once all cells have been seen, and reports its guesses. A type from the options or the table
/// wins. Otherwise a column gets the type that holds its cells as they were written.
/// </summary>
/// <param name="context">The options, the known types and the report.</param>
/// <param name="seen">What the cells of each column can be.</param>
/// <param name="prefersPoint">Whether the format suggests a decimal point, as JSON, Excel and comma-separated text do.</param>
internal sealed class TypeChooser(ReadContext context, IReadOnlyList<TextColumn> seen, bool prefersPoint)
{
    /// <summary>The maximum number of columns in a file.</summary>
    public const int MaxColumns = 10_000;

    private const int SerialDateDigits = 5;

    private readonly TextOptions _options = context.Options;
    private readonly ReadReport _report = context.Report;
    private readonly bool _hasDecimalCommas = seen.Any(cells => HasOnlyDecimalCommas(cells) && (context.IsWorkbook || !cells.HasStrings));
    private readonly List<DateOrder> _orders = [.. seen.Select(column => column.Dates.Order).OfType<DateOrder>().Distinct()];
    private readonly List<(string Column, string Value, DateOrder Order)> _shortYears = [];

    /// <summary>The order of day and month that the options or the columns give; null if they give none.</summary>
    public DateOrder? Order => _options.DateOrder ?? (_orders is [var only] ? only : null);

    /// <summary>Chooses the type of each column that has a name or values.</summary>
    /// <param name="names">The names; null where a column has none.</param>
    /// <exception cref="FormatException">A column can be read in two ways, or the options name one that is not there.</exception>
    public List<CellColumn> Choose(IReadOnlyList<string?> names)
    {
        if (seen.Count > MaxColumns) throw new FormatException($"It has {seen.Count} columns; the maximum is {MaxColumns}.");
        var columns = new List<CellColumn>();
        var taken = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var renamed = new List<string>();
        var check = new FormatCheck(context, seen, isCommaSeparated: prefersPoint && context is { IsWorkbook: false, IsJson: false });
        var aliased = ColumnAliases.Parse(_options.Aliases)
            .Apply([.. seen.Select((cells, index) => names[index] ?? (cells.HasValues ? $"column{index + 1}" : null))]);
        foreach (var (index, cells) in seen.Index())
        {
            if (aliased[index] is not { } written) continue;
            var name = written;
            for (var number = 2; !taken.Add(name); number++) name = $"{written}_{number}";
            if (name != written) renamed.Add(name);
            try
            {
                check.Check(name, cells, LookLikeQuantities(cells));
                columns.Add(Choose(index, name, cells) with { HasQuotedEmpty = cells.HasQuotedEmpty });
            }
            catch (FormatException e)
            {
                throw new FormatException($"Column '{name}': {e.Message}", e);
            }
        }

        if (_options.Types.FirstOrDefault(type => !taken.Contains(type.Key)) is { Key: { } unknown } option)
            throw new FormatException($"There is no column '{unknown}' to convert to {option.Value}.{NearestName.Hint(unknown, taken)}");
        if (renamed.Count > 0) _report.Add($"Names that repeat got a number: {ReadReport.Names(renamed)}.");
        ReportShortYears();
        return columns;
    }

    /// <summary>The type that holds some cells as they were written.</summary>
    /// <exception cref="FormatException">They can be read in two ways.</exception>
    public TextForm Infer(string name, TextColumn cells)
    {
        if (cells.Shape is { } shape)
        {
            return cells.HasScalars || cells.HasStrings ? default
                : new TextForm(TextType.Nested) { Exact = shape.TypeOf(leaves => Infer(name, leaves)) };
        }

        if (!cells.HasScalars || (cells.HasPaddedStrings && !(context.IsWorkbook && AreQuantities(cells)))) return default;
        if (cells.OtherType is { } other) return cells.HasNullStrings && !cells.HasLiterals ? default : new TextForm(other);
        if (AreQuantities(cells)) return InferNumber(name, cells, cells.Numbers(ChooseMark(name, cells)));
        return cells.Dates is { Fits: true, HasDates: true, Type: not TextType.Text }
            ? new TextForm(cells.Dates.Type, Order: ChooseOrder(name, cells.Dates)) : default;
    }

    private CellColumn Choose(int index, string name, TextColumn cells)
    {
        if (context.Known.TypeOf(name) is not { } known) return new CellColumn(index, name, Infer(name, cells));
        var type = DuckDbType.Parse(known.Type);
        if (type.Name == "VARCHAR" && known.Source != TypeSource.Sample)
            return new CellColumn(index, name, default) { Wanted = known with { Source = TypeSource.Declaration } };
        if (known.Source != TypeSource.Table) return new CellColumn(index, name, FormFor(type, name, cells)) { Wanted = known };

        // A column that earlier rows gave its type may be widened, but never to a type that would change those rows.
        var strict = known with { Source = TypeSource.Declaration };
        var hasValues = cells.HasScalars || cells.Shape is not null;
        if (!hasValues || type.Name is "BLOB" or "JSON") return new CellColumn(index, name, FormFor(type, name, cells)) { Wanted = strict };
        if (type.Name == "DECIMAL" && (cells.Point.Fits || cells.Comma.Fits))
        {
            var exact = FormFor(type, name, cells);
            return new CellColumn(index, name, exact) { Wanted = strict with { Type = Widen(known.Type, cells.Numbers(exact.Mark)) } };
        }

        var isDouble = type.Name == "DOUBLE" && (cells.Point.Fits ? cells.Point : cells.Comma).HasFractions && AreQuantities(cells);
        var form = isDouble ? FormFor(type, name, cells) : Infer(name, cells);
        if (form.SqlType == known.Type) return new CellColumn(index, name, form);
        if (type.Children.Count == 0) return new CellColumn(index, name, form) { Wanted = known };
        var canGrow = CommonType.Of(known.Type, form.SqlType) is not null && !known.Type.Contains("DECIMAL(", StringComparison.Ordinal);
        return new CellColumn(index, name, form) { Wanted = canGrow ? null : strict };
    }

    // Only the decimal mark and the order of dates are left to choose.
    private TextForm FormFor(DuckDbType type, string name, TextColumn cells)
    {
        var isNumber = cells.Shape is null && (cells.Point.Fits || cells.Comma.Fits);
        if (type.IsNumber)
        {
            var mark = isNumber ? ChooseMark(name, cells) : _options.Decimal ?? DecimalMark.Point;
            if (type.Name is "FLOAT" or "DOUBLE") ReportRounding(name, cells.Numbers(mark));
            return new TextForm(type.IsInteger && !cells.Numbers(mark).HasFractions ? TextType.Whole : TextType.Number, mark);
        }

        if (!type.IsDateOrTimestamp) return type.Name == "BOOLEAN" ? new TextForm(TextType.Truth) : default;
        if (isNumber && (cells.Point.HasNumbers || cells.Comma.HasNumbers))
        {
            var mark = ChooseMark(name, cells);
            return new TextForm(TextType.Text, mark) { IsSerialDate = cells.Numbers(mark).Digits == SerialDateDigits };
        }

        return new TextForm(cells.Dates.Type, Order: ChooseOrder(name, cells.Dates));
    }

    private bool AreQuantities(TextColumn cells) =>
        LookLikeQuantities(cells) && (cells.Point.Fits || _options.Decimal != DecimalMark.Point);

    private bool LookLikeQuantities(TextColumn cells)
    {
        var numbers = cells.Point.Fits ? cells.Point : cells.Comma;
        if (!numbers.Fits || !numbers.HasNumbers || numbers.HasCodes || cells.IsIpAddress) return false;
        if (numbers is { HasLargeIntegers: true, HasFractions: false })
            return cells.HasLiterals && numbers.Digits <= TextNumbers.DecimalDigits;
        // A decimal mark in the options says that the file has numbers as strings.
        if (!cells.HasStrings || context.IsWorkbook || _options.Decimal is not null) return true;
        var isExact = numbers.DoubleFit == FloatFit.Exact || !numbers.HasFractions || numbers.FixedDecimals is not null;
        return numbers.KeepsStrings && (cells.HasLiterals || (isExact && !cells.HasNullStrings));
    }

    private TextForm InferNumber(string name, TextColumn cells, NumberProfile numbers)
    {
        if (!numbers.HasFractions)
        {
            return numbers.HasLargeIntegers ? new TextForm(TextType.Digits, numbers.Mark) { Exact = "HUGEINT" }
                : new TextForm(TextType.Whole, numbers.Mark);
        }

        var decimals = Math.Max(numbers.Decimals, numbers.FixedDecimals ?? 0);
        var needed = numbers.Digits + decimals;
        var wantsDecimal = numbers.DoubleFit == FloatFit.Rounded || (numbers.FixedDecimals is not null && !cells.HasLiterals);
        if (wantsDecimal && needed <= TextNumbers.DecimalDigits && !numbers.HasNonFinite)
        {
            // Up to 15 digits, it has a common type with the DOUBLE of another file.
            var type = Decimal(needed <= TextNumbers.DoubleDigits ? TextNumbers.DoubleDigits : TextNumbers.DecimalDigits, decimals);
            if (numbers.DoubleFit == FloatFit.Rounded) _report.Add($"Column '{name}' is {type}, as a DOUBLE would round its numbers.");
            return new TextForm(TextType.Digits, numbers.Mark) { Exact = type };
        }

        ReportRounding(name, numbers);
        return new TextForm(TextType.Number, numbers.Mark);
    }

    private void ReportRounding(string name, NumberProfile numbers)
    {
        if (numbers.DoubleFit == FloatFit.Exact) return;
        _report.Add($"Column '{name}' has more digits than a DOUBLE keeps, so its numbers are rounded. "
            + $"To keep them, use --types {name}=VARCHAR, or a DECIMAL.");
    }

    private DecimalMark ChooseMark(string name, TextColumn cells)
    {
        if (cells.Point.Fits != cells.Comma.Fits)
        {
            var only = cells.Point.Fits ? DecimalMark.Point : DecimalMark.Comma;
            var expected = _options.Decimal ?? (prefersPoint ? DecimalMark.Point : only);
            if (only == DecimalMark.Comma && _options.Decimal == DecimalMark.Point) return DecimalMark.Point;
            if (only != expected)
            {
                var guess = ReadChoice.Of(only, LayoutBasis.Guess);
                _report.Add(guess, $"Column '{name}' is read as numbers with a decimal {guess.Value}. "
                    + $"If it holds something else, use --types {name}=VARCHAR.");
            }

            _report.Add(ReadChoice.Of(only, LayoutBasis.File));
            return only;
        }

        if (cells.AmbiguousNumber is not { } number) return _options.Decimal ?? DecimalMark.Point;
        if (_options.Decimal is { } given)
        {
            _report.Add(ReadChoice.Of(given, _options.Rules?.ChangeDecimal is null ? LayoutBasis.Option : LayoutBasis.Rule));
            return given;
        }

        // Another column never chooses the mark, but it can make the default doubtful.
        if (!prefersPoint || (_hasDecimalCommas && (context.IsWorkbook || !cells.HasStrings)))
        {
            _ = TextValues.TryNumber(number, DecimalMark.Point, out var point);
            _ = TextValues.TryNumber(number, DecimalMark.Comma, out var comma);
            throw new FormatException(string.Create(CultureInfo.InvariantCulture, $"'{number}' could be {point} or {comma}. ")
                + "Choose one with --decimal point or --decimal comma (over HTTP: decimal=point or comma).");
        }

        if (number.Contains(',', StringComparison.Ordinal))
        {
            _report.Add(ReadChoice.Of(DecimalMark.Point, LayoutBasis.Guess),
                $"Commas in '{name}' are read as thousands separators. If they are decimal marks, use --decimal comma.");
        }

        _report.Add(ReadChoice.Of(DecimalMark.Point, LayoutBasis.File));
        return DecimalMark.Point;
    }

    private DateOrder ChooseOrder(string name, DateProfile dates)
    {
        var order = dates.Order ?? Order ?? DateOrder.Dmy;
        var first = order == DateOrder.Dmy ? "day" : "month";
        var guess = ReadChoice.Of(order, LayoutBasis.Guess);
        if (_options.DateOrder is { } given)
        {
            if (order != given) _report.Add(guess, $"Column '{name}' is read with the {first} first, as it has no valid dates otherwise.");
        }
        else if (dates is { Fits: true, Order: null, Ambiguous: { } date })
        {
            if (Order is null)
            {
                throw new FormatException($"'{date}' could be day first or month first. "
                    + "Choose one with --date-order dmy or --date-order mdy (over HTTP: dateOrder=dmy or mdy).");
            }

            _report.Add(guess, $"Column '{name}' is read with the {first} first, like other dates. "
                + $"If that is wrong, use --date-order {(order == DateOrder.Dmy ? "mdy" : "dmy")}.");
        }
        else if (dates.AssumesDayFirst)
        {
            _report.Add(ReadChoice.Of(DateOrder.Dmy, LayoutBasis.Guess),
                $"Column '{name}' is read with the day first. If that is wrong, use --date-order mdy.");
        }

        if (dates is { Fits: true, HasYearsLast: true } && BasisOf(dates, order) is { } basis) _report.Add(ReadChoice.Of(order, basis));
        if (dates is { Fits: true, ShortYear: { } value }) _shortYears.Add((name, value, order));
        return order;
    }

    // Null if neither the cells nor an option show an order.
    private LayoutBasis? BasisOf(DateProfile dates, DateOrder order)
    {
        if (dates.Order is not null || (dates.HasDayFirstDots && order == DateOrder.Dmy)) return LayoutBasis.File;
        if (_options.DateOrder is null) return null;
        var isAmbiguous = dates.Ambiguous is not null || dates.AssumesDayFirst;
        return isAmbiguous && _options.Rules?.ChangeDateOrder is not null ? LayoutBasis.Rule : LayoutBasis.Option;
    }

    private void ReportShortYears()
    {
        if (_shortYears is not [var first, ..]) return;
        var order = TextValues.IsDottedDate(first.Value) && _options.DateOrder is null ? DateOrder.Dmy : first.Order;
        _ = TextValues.TryMoment(first.Value, order, out var date, out _, out _);
        var rule = $"Two-digit years in {ReadReport.Names(_shortYears.ConvertAll(year => year.Column))} are read as "
            + $"{TextValues.FirstShortYear} to {TextValues.FirstShortYear + 99}";
        var advice = $"If that is wrong, save four-digit years, or keep the strings with --types {first.Column}=VARCHAR "
            + "(over HTTP: types=…).";
        var example = $"'{first.Value}' becomes {date.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)}";
        _report.Add($"{rule}. {advice}", $"{rule}: {example}. {advice}");
    }

    private static bool HasOnlyDecimalCommas(TextColumn cells) => cells is { Point.Fits: false, Comma.Fits: true, IsIpAddress: false };

    private static string Widen(string type, NumberProfile numbers)
    {
        var needed = Math.Max(1, numbers.Digits + numbers.Decimals);
        return needed > TextNumbers.DecimalDigits ? type : CommonType.Of(type, Decimal(needed, numbers.Decimals)) ?? type;
    }

    private static string Decimal(int precision, int scale) => string.Create(CultureInfo.InvariantCulture, $"DECIMAL({precision},{scale})");
}
