using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>A number with a currency sign or in brackets, as accountants write amounts.</summary>
/// <param name="Text">The value as it was written.</param>
/// <param name="Number">The number alone, with a minus sign in place of brackets.</param>
/// <param name="Currency">The currency sign; null for none.</param>
/// <param name="HasBrackets">Whether the number is in brackets.</param>
internal sealed partial record Amount(string Text, string Number, string? Currency, bool HasBrackets)
{
    /// <summary>Whether the value has only brackets or a symbol such as $, and no letters that might make it a code.</summary>
    public bool IsEvident => Currency is null || Symbol().IsMatch(Currency);

    /// <summary>Whether the letters beside the number look like a currency, and not like a unit.</summary>
    public bool IsLikely => IsEvident || CurrencyCode().IsMatch(Currency!);

    /// <summary>Parses a value; null if it is a plain number, or no number.</summary>
    public static Amount? Parse(ReadOnlySpan<char> value)
    {
        var isPlain = value is [(>= '0' and <= '9'), .., >= '0' and <= '9'] or ['-', >= '0' and <= '9', ..] && char.IsAsciiDigit(value[^1]);
        if (isPlain || value.Length > TextNumbers.MaxLength || !value.ContainsAnyInRange('0', '9')) return null;
        var text = value.ToString();
        if (Pattern().Match(text) is not { Success: true } match) return null;
        var (signs, opened, minuses) = (Captured("currency"), Captured("open").Count, Captured("minus").Count);
        if (signs.Count > 1 || opened != Captured("close").Count || opened + minuses > 1 || signs.Count + opened == 0) return null;
        var number = (opened + minuses > 0 ? "-" : "") + match.Groups["number"].Value;
        return new Amount(text, number, signs.FirstOrDefault()?.Value, opened > 0);

        CaptureCollection Captured(string group) => match.Groups[group].Captures;
    }

    [GeneratedRegex("""
        ^(?:(?:(?<open>\()|(?<minus>[-\u2212])|(?<currency>(?>[\p{L}\p{Sc}]+)(?:(?<=\p{L})(?<!\p{Sc}\p{L}*)\.(?=\s))?))\s*){0,3}
        (?<number>[.,]?[0-9](?:[0-9.,'\u2019\s]*[0-9])?)
        (?:\s*(?:(?<close>\))|(?<minus>[-\u2212])|(?<currency>(?>[\p{L}\p{Sc}]+)\.?))){0,3}$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Pattern();

    [GeneratedRegex(@"\p{Sc}")]
    private static partial Regex Symbol();

    [GeneratedRegex(@"^(?:[A-Z]{3}|kr\.?|Fr\.?|zł|Kč|Ft|lei|円|元)$")]
    private static partial Regex CurrencyCode();
}

/// <summary>The options <c>currency</c> and <c>negatives</c>, which say which <see cref="Amount"/>s are numbers.</summary>
internal sealed class NumberStyle(TextOptions options)
{
    private readonly string[] _signs = Split(options.Currency);

    /// <summary>Checks the option <c>currency</c>, and returns it.</summary>
    /// <exception cref="FormatException">The option is not valid.</exception>
    public static string CheckSigns(string option) =>
        Split(option) is { Length: > 0 } signs && signs.All(sign => Amount.Parse($"1 {sign}")?.Currency == sign) ? option
            : throw new FormatException("For currency, use symbols or letters, such as $ or EUR, separated by commas.");

    /// <summary>The number in an amount that the options allow; any other value as it is.</summary>
    public ReadOnlySpan<char> Strip(ReadOnlySpan<char> value) =>
        (_signs.Length > 0 || options.HasBrackets == true) && Amount.Parse(value) is { } amount && Allows(amount) ? amount.Number : value;

    /// <summary>The advice for some amounts that the options do not allow.</summary>
    public string Advise(IReadOnlyCollection<Amount> amounts)
    {
        var advice = new List<string>();
        if (options.HasBrackets != true && amounts.Any(amount => amount.HasBrackets))
            advice.Add("If brackets mark negative numbers, use --negatives brackets.");
        var signs = _signs.Union(amounts.Select(amount => amount.Currency).OfType<string>()).ToList();
        if (signs.Count == _signs.Length) return string.Join(' ', advice);
        var condition = signs.Count == 1 ? "To read the amounts without their sign"
            : "If the signs stand for one currency, or another column has the currency";
        return string.Join(' ', advice.Append($"{condition}, use --currency '{string.Join(", ", signs)}'."));
    }

    private static string[] Split(string? option) =>
        option?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private bool Allows(Amount amount) => (!amount.HasBrackets || options.HasBrackets == true)
        && (amount.Currency is null || _signs.Contains(amount.Currency, StringComparer.OrdinalIgnoreCase));
}
