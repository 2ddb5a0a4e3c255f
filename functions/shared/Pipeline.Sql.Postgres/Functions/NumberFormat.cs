using System.Text.RegularExpressions;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary><c>to_char</c> of a number and <c>to_number</c>, for templates such as <c>FM$999,990.00</c>.</summary>
internal sealed partial class NumberFormat
{
    private readonly bool _isPadded;
    private readonly string _prefix;
    private readonly string _whole;
    private readonly string _fraction;
    private readonly string _suffix;

    private NumberFormat(Call call)
    {
        var template = TimeFormats.Template(call, "9");
        var parts = Template().Match(template) is { Success: true } match ? match.Groups : throw Errors.Unsupported(
            $"The template '{Errors.Shorten(template)}' of {call.Name}()",
            "Use FM, 9, 0, commas and a point, with symbols before or after.");
        _isPadded = !parts["fill"].Success;
        _prefix = parts["prefix"].Value;
        _whole = parts["whole"].Value.ToUpperInvariant().Replace('G', ',');
        _fraction = parts["fraction"].Value;
        _suffix = parts["suffix"].Value;
    }

    private int WholeDigits => _whole.Count(char.IsDigit);

    public static void AddTo(Overloads table)
    {
        table.Add("to_char(numeric|float8|float4, text)", call => new NumberFormat(call).Print(call));
        table.Add("to_number(text, text)", call => new NumberFormat(call).Parse(call[0]));
    }

    // PostgreSQL skips characters that do not fit, and drops digits for which the template has no place. Here both are errors.
    private Value Parse(Value text)
    {
        var fraction = _fraction.Length == 0 ? "" : $@"(\.\d{{0,{_fraction.Length}}})?";
        var number = SqlText.Literal($@"\Q{_prefix}\E *[+-]?(\d,?){{0,{WholeDigits}}}{fraction}(\Q{_suffix}\E)? *");
        var digits = Let(text, x => Errors.FailIf(
            $"NOT regexp_full_match({x}, {number}) OR regexp_matches(regexp_replace({x}, '{ConsumedPart()}', ''), '[0-9]')",
            "to_number() of text that does not fit its template is not supported. Change the template, or clean the text and cast it.",
            $"regexp_replace({x}, '[^-.0-9]', '', 'g')"));
        return Value.Cast(digits, SqlType.Decimal(SqlType.MaxPrecision, _fraction.Length) with { PrintsAlike = _fraction.Length == 0 });
    }

    // The part of a text that PostgreSQL reads: a character for each digit and point, and without FM a comma where the template has one.
    private string ConsumedPart()
    {
        var comma = _isPadded ? ",?" : "";
        var whole = string.Concat(_whole.Select(place => place == ',' ? comma : " ?[+-]?.?"));
        var fraction = _fraction.Length == 0 ? "" : $"[0-9.,]{{0,{_fraction.Length + 1}}}";
        return $"^.{{{_prefix.Length}}}{whole}{fraction}";
    }

    private Value Print(Call call) => Value.Text(Let(Rounded(call), number =>
    {
        var sign = $"CASE WHEN starts_with({number}, '-') THEN '-' ELSE '' END";
        var whole = $"regexp_extract({number}, '[0-9]+')";
        var text = $"{sign} || {Whole(whole, number)} || {Fraction(number)}";
        if (_isPadded) text = $"printf('%{_whole.Length + 1 + (_fraction.Length == 0 ? 0 : _fraction.Length + 1)}s', {text})";
        var maxDigits = call[0].Type.IsFloat ? Numerics.DigitsOf(call[0].Type) - _fraction.Length : WholeDigits;
        return Errors.FailIf($"length({whole}) NOT BETWEEN 1 AND {Math.Min(WholeDigits, maxDigits)}",
            "to_char() of a number with more digits than its template or its type is not supported. Add a 9, or cast it to numeric.",
            $"{SqlText.Literal(_prefix)} || {text} || {SqlText.Literal(_suffix)}");
    }));

    private Value Rounded(Call call) => call[0].Type.IsFloat
        ? Value.Text($"printf('%.{_fraction.Length}f', {call[0].As(SqlType.Float8)})")
        : call.Casts.To(call.Invoke("round", call[0], LiteralReader.Number(SqlText.Number(_fraction.Length))), SqlType.Text);

    // Leading zeros are printed from the first 0 of the template on. Before a point, there may be no digit.
    private string Whole(string digits, Value number)
    {
        var groups = _whole.Split(',');
        var pattern = string.Concat(groups.Select(group => $"(.{{{group.Length}}})"));
        var withCommas = string.Join(',', groups.Select((_, i) => $@"\{i + 1}"));
        var full = $"regexp_replace(right('{new string('0', WholeDigits)}' || {digits}, {WholeDigits}), '{pattern}', '{withCommas}')";
        var optional = _whole.Contains('0') ? _whole.IndexOf('0') : _whole.Length - (_fraction.Length == 0 ? 1 : 0);
        var trimmed = $"regexp_replace({full}, '^[0,]{{0,{optional}}}', '')";
        var mayHaveNoDigit = !_isPadded && optional == _whole.Length && !_fraction.Contains('0');
        return mayHaveNoDigit ? $"CASE WHEN regexp_matches({number}, '[1-9]') THEN {trimmed} WHEN {number} <> '' THEN '0' END" : trimmed;
    }

    private string Fraction(Value number)
    {
        if (_fraction.Length == 0) return "''";
        var optional = _isPadded ? 0 : _fraction.Length - _fraction.LastIndexOf('0') - 1;
        return $"regexp_replace(right({number}, {_fraction.Length + 1}), '0{{0,{optional}}}$', '')";
    }

    [GeneratedRegex(
        @"^(?<fill>FM)?(?<prefix>[$€£¥#( ]*)(?<fill>FM)?(?<whole>[09]+(?:[,G][09]+){0,8})"
        + @"(?:[.D](?<fraction>[09]+))?(?<suffix>[$€£¥%) ]*)\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Template();
}
