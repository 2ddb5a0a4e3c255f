using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Gateway;

/// <summary>What SET and SHOW work on. A value that would change results is rejected; the others are only remembered.</summary>
internal sealed partial class SessionSettings
{
    private const int MaxCount = 200;
    private const int MaxLength = 1_000;

    // Accepts: a pattern of the values that mean the same as the default; null if any value is kept.
    private static readonly (string Name, string Value, bool IsReported, string? Accepts)[] s_known =
    [
        ("application_name", "", true, null),
        ("bytea_output", "hex", false, "hex"),
        ("client_encoding", "UTF8", true, "utf-?8|unicode|sql_ascii"),
        ("DateStyle", "ISO, MDY", true, "iso.*"),
        ("default_transaction_isolation", "read committed", false, "read (un)?committed"),
        ("default_transaction_read_only", "off", true, null),
        ("extra_float_digits", "1", false, null),
        ("integer_datetimes", "on", true, "on"),
        ("IntervalStyle", "postgres", true, "postgres"),
        ("max_identifier_length", "255", false, "255"),
        ("max_index_keys", "32", false, "32"),
        ("role", "none", false, "none"),
        ("search_path", "public", false, @".*\bpublic\b.*"),
        ("server_encoding", "UTF8", true, "utf8"),
        ("server_version", "15.0", true, @"15\.0"),
        ("server_version_num", "150000", false, "150000"),
        ("standard_conforming_strings", "on", true, "on|true"),
        ("statement_timeout", "0", false, null),
        ("TimeZone", "UTC", true, @"(etc/)?(utc|gmt)|[+-]?00?(:00)?"),
        ("transaction_isolation", "read committed", false, "read (un)?committed"),
        ("transaction_read_only", "off", false, null),
    ];

    private readonly Dictionary<string, string> _values = s_known.ToDictionary(s => s.Name, s => s.Value, StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> _initial;
    private readonly Dictionary<string, string> _reported = [];

    /// <param name="startup">The parameters of the startup message.</param>
    public SessionSettings(IReadOnlyDictionary<string, string> startup)
    {
        User = startup.GetValueOrDefault("user", "pipeline");
        Database = startup.GetValueOrDefault("database", User);
        // JDBC sends the time zone of its machine unasked. The client is told that the session has UTC.
        foreach (var (name, value) in startup.ExceptBy(["user", "database", "options", "TimeZone"], p => p.Key, _values.Comparer))
            Set(name, value);
        foreach (Match option in Option().Matches(startup.GetValueOrDefault("options", "")))
            Set(option.Groups[1].Value.Replace('-', '_'), option.Groups[2].Value.Replace("\\ ", " ", StringComparison.Ordinal));
        _initial = new(_values, _values.Comparer);
    }

    public string User { get; }

    public string Database { get; }

    public IReadOnlyDictionary<string, string> Values => _values;

    public bool IsReadOnly => IsOn(_values["default_transaction_read_only"]) || IsOn(_values["transaction_read_only"]);

    public TimeSpan StatementTimeout => ParseTimeout(_values["statement_timeout"]);

    /// <summary>Sets a value; null resets it.</summary>
    public void Set(string name, string? value)
    {
        if ((value ?? _initial.GetValueOrDefault(name)) is not { } given)
        {
            _values.Remove(name);
            return;
        }

        if (name.Length + given.Length > MaxLength || (_values.Count >= MaxCount && !_values.ContainsKey(name)))
            throw new PgException(SqlState.LimitExceeded, "The setting is too long, or the session has too many.");
        var known = Array.Find(s_known, setting => _values.Comparer.Equals(setting.Name, name));
        if (known.Name == "statement_timeout") ParseTimeout(given);
        if (known.Accepts is null) _values[name] = given;
        else if (!Regex.IsMatch(given.Trim('\''), $"^(?:{known.Accepts})$", RegexOptions.IgnoreCase))
            throw PgException.Unsupported($"{known.Name} is always '{known.Value}' here, and cannot be '{given}'.");
    }

    public void ResetAll() => _values.Keys.ToList().ForEach(name => Set(name, null));

    /// <summary>The values that the client has to be told of.</summary>
    public IEnumerable<(string Name, string Value)> TakeChanges()
    {
        foreach (var (name, _, isReported, _) in s_known)
        {
            if (isReported && _reported.GetValueOrDefault(name) != _values[name]) yield return (name, _reported[name] = _values[name]);
        }
    }

    private static bool IsOn(string value) => value.ToUpperInvariant() is not ("OFF" or "FALSE" or "F" or "NO" or "0");

    private static TimeSpan ParseTimeout(string value)
    {
        if (Duration().Match(value) is not { Success: true, Groups: [_, var count, var unit] })
            throw new PgException(SqlState.InvalidValue, $"statement_timeout takes milliseconds or a time such as '30s'; got '{value}'.");
        var factor = unit.Value switch { "s" => 1_000, "min" => 60_000, "h" => 3_600_000, _ => 1 };
        return long.Parse(count.Value, CultureInfo.InvariantCulture) * factor is > 0 and <= int.MaxValue and var milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds) : Timeout.InfiniteTimeSpan;
    }

    [GeneratedRegex(@"(?:-c ?|--)([\w.-]+)=((?:\\ |\S)*)")]
    private static partial Regex Option();

    [GeneratedRegex("^([0-9]{1,10}) ?(ms|s|min|h|)$")]
    private static partial Regex Duration();
}
