using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>What SET and SHOW work on. A value that would change results takes effect or is rejected.</summary>
internal sealed partial class SessionSettings
{
    public const string Isolation = "transaction_isolation";
    public const string DefaultIsolation = "default_transaction_isolation";

    private const int MaxCount = 200;
    private const int MaxLength = 1_000;

    // Accepts: a pattern of the values that mean the same as the default; null if any value is kept.
    private static readonly (string Name, string Value, bool IsReported, string? Accepts)[] s_known =
    [
        ("application_name", "", true, null),
        ("bytea_output", "hex", false, "hex"),
        ("client_encoding", "UTF8", true, null),
        ("client_min_messages", "notice", false, null),
        ("DateStyle", "ISO, MDY", true, "iso.*"),
        (DefaultIsolation, TransactionModes.ReadCommitted, false, "read (un)?committed"),
        ("default_transaction_read_only", "off", true, null),
        ("extra_float_digits", "1", false, null),
        ("integer_datetimes", "on", true, "on"),
        ("IntervalStyle", "postgres", true, "postgres"),
        ("is_superuser", "off", true, "off"),
        ("jit", "off", false, null),
        ("lc_collate", "C", false, "c"),
        ("lc_ctype", "C.UTF-8", false, @"c\.utf-8"),
        ("max_identifier_length", "255", false, "255"),
        ("max_index_keys", "32", false, "32"),
        ("role", "none", false, "none"),
        ("search_path", "public", false, null),
        ("server_encoding", "UTF8", true, "utf8"),
        ("server_version", "15.0", true, @"15\.0"),
        ("server_version_num", "150000", false, "150000"),
        ("standard_conforming_strings", "on", true, "on|true"),
        ("statement_timeout", "0", false, null),
        ("TimeZone", "UTC", true, null),
        (Isolation, TransactionModes.ReadCommitted, false, "read (un)?committed"),
        ("transaction_read_only", "off", false, null),
        ("transform_null_equals", "off", false, "off|false"),
    ];

    private readonly ImmutableDictionary<string, string> _initial;
    private readonly Dictionary<string, string> _reported = [];
    private bool _hasOnlyReadCommitted;
    private TextStyle _style = new(SessionZone.Utc, ClientEncoding.Utf8);

    /// <param name="startup">The parameters of the startup message.</param>
    /// <param name="isPostgres">Whether SQL has PostgreSQL's meaning.</param>
    public SessionSettings(IReadOnlyDictionary<string, string> startup, bool isPostgres)
    {
        IsPostgres = isPostgres;
        User = startup.GetValueOrDefault("user", "pipeline");
        Database = startup.GetValueOrDefault("database") is { Length: > 0 } database ? database : User;
        _initial = s_known.ToImmutableDictionary(s => s.Name, s => s.Value, StringComparer.OrdinalIgnoreCase);
        State = new Snapshot(_initial, _initial);
        foreach (var (name, value) in startup.ExceptBy(["user", "database", "options"], p => p.Key, _initial.KeyComparer))
        {
            // JDBC sends the time zone of its machine unasked. With DuckDB's SQL, the client is told that the session has UTC.
            if (isPostgres || !_initial.KeyComparer.Equals(name, "TimeZone")) Set(name, value);
        }

        foreach (Match option in Option().Matches(startup.GetValueOrDefault("options", "")))
            Set(option.Groups[1].Value.Replace('-', '_'), option.Groups[2].Value.Replace("\\ ", " ", StringComparison.Ordinal));
        EndTransaction();
        _initial = State.Current;
    }

    public bool IsPostgres { get; }

    /// <summary>The key's user. An app that cannot tell it leaves the name that the client has sent.</summary>
    public string User { get; set; }

    public string Database { get; }

    /// <summary>All values, which a rollback puts back.</summary>
    public Snapshot State { get; set; }

    public IReadOnlyDictionary<string, string> Values => State.Current;

    public bool IsReadOnly => IsOn(Values["default_transaction_read_only"]) || IsOn(Values["transaction_read_only"]);

    /// <summary>The transaction's isolation level; null for READ COMMITTED.</summary>
    public string? HigherIsolation => Values[Isolation] == TransactionModes.ReadCommitted ? null : Values[Isolation];

    /// <summary>Whether a statement of the open transaction has run at that level.</summary>
    public bool IsIsolationFixed { get; set; }

    public bool WantsWarnings => !Values["client_min_messages"].Equals("error", StringComparison.OrdinalIgnoreCase);

    public TimeSpan StatementTimeout => ParseTimeout(Values["statement_timeout"]);

    public TextStyle Style
    {
        get
        {
            if (_style.Zone.Name != Values["TimeZone"] || _style.Encoding.Name != Values["client_encoding"])
                _style = new TextStyle(SessionZone.Parse(Values["TimeZone"]), ClientEncoding.Parse(Values["client_encoding"]));
            return _style;
        }
    }

    /// <summary>The schemas in which a name without one is looked up. They need not exist.</summary>
    public IReadOnlyList<string> SearchPath =>
    [
        .. PathItem().Matches(Values["search_path"])
            .Select(item => item.Value is ['"', .. var inner, '"']
                ? inner.Replace("\"\"", "\"", StringComparison.Ordinal) : item.Value.ToLowerInvariant())
            .Select(name => name == "$user" ? User : name).Where(name => name.Length > 0).Distinct(),
    ];

    /// <summary>Sets a value; null resets it. A local one lasts until the end of the transaction.</summary>
    public void Set(string name, string? value, bool isLocal = false)
    {
        value = value is null ? _initial.GetValueOrDefault(name) : Normalize(name, value);
        name = _initial.TryGetKey(name, out var spelling) ? spelling : name;
        if (name == Isolation && IsIsolationFixed && value != Values[name])
            throw new PgException(SqlState.ActiveTransaction, "Set the isolation level before the transaction's first query.");
        State = new Snapshot(With(State.Current), isLocal ? State.Lasting : With(State.Lasting));

        ImmutableDictionary<string, string> With(ImmutableDictionary<string, string> values) =>
            value is null ? values.Remove(name) : values.SetItem(name, value);
    }

    public void ResetAll() => State = new Snapshot(_initial.SetItem(Isolation, Values[Isolation]), _initial);

    public void EndTransaction()
    {
        var lasting = State.Lasting.SetItem(Isolation, State.Lasting[DefaultIsolation]);
        State = new Snapshot(lasting, lasting);
        IsIsolationFixed = false;
    }

    /// <summary>Rejects the higher isolation levels, for a session in which each statement commits by itself.</summary>
    public void RequireReadCommitted()
    {
        _hasOnlyReadCommitted = true;
        Normalize(Isolation, Values[Isolation]);
    }

    /// <summary>The values that the client has to be told of.</summary>
    public IEnumerable<(string Name, string Value)> TakeChanges()
    {
        foreach (var (name, _, isReported, _) in s_known)
        {
            if (isReported && _reported.GetValueOrDefault(name) != Values[name]) yield return (name, _reported[name] = Values[name]);
        }
    }

    private string Normalize(string name, string value)
    {
        if (name.Length + value.Length > MaxLength || (Values.Count >= MaxCount && !Values.ContainsKey(name)))
            throw new PgException(SqlState.LimitExceeded, "The setting is too long, or the session has too many.");
        var known = Array.Find(s_known, setting => _initial.KeyComparer.Equals(setting.Name, name));
        if (known.Name == "statement_timeout") ParseTimeout(value);
        return known.Name switch
        {
            "client_encoding" => ClientEncoding.Parse(value).Name,
            "TimeZone" when IsPostgres => SessionZone.Parse(value).Name,
            "TimeZone" when Matches("(etc/)?(utc|gmt)|[+-]?00?(:00)?") => known.Value,
            "TimeZone" => throw PgException.Unsupported($"TimeZone is always 'UTC' here, and cannot be '{value}'. Use --postgres-port."),
            Isolation or DefaultIsolation when !_hasOnlyReadCommitted && Matches("repeatable read|serializable") =>
                value.Trim('\'').ToLowerInvariant(),
            _ when known.Accepts is null => value,
            _ when Matches(known.Accepts) => known.Value,
            _ => throw PgException.Unsupported($"{known.Name} is always '{known.Value}' here, and cannot be '{value}'."),
        };

        bool Matches(string pattern) => Regex.IsMatch(value.Trim('\''), $"^(?:{pattern})$", RegexOptions.IgnoreCase);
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

    [GeneratedRegex("""
        "(?:[^"]|"")*"|[^,\s]+
        """)]
    private static partial Regex PathItem();

    /// <param name="Current">The values that apply now.</param>
    /// <param name="Lasting">Those that apply after a commit.</param>
    internal sealed record Snapshot(ImmutableDictionary<string, string> Current, ImmutableDictionary<string, string> Lasting);
}
