namespace Pipeline.Gateway;

/// <summary>The formats of COPY.</summary>
internal enum CopyFormat
{
    Text,
    Csv,
    Binary,
}

/// <summary>The options of COPY, from the list in parentheses or from the older syntax without one.</summary>
internal sealed class CopyOptions
{
    private readonly Dictionary<string, List<string>> _given;

    private CopyOptions(Dictionary<string, List<string>> given, ClientEncoding encoding)
    {
        _given = given;
        Format = Value("FORMAT")?.ToUpperInvariant() switch
        {
            null or "TEXT" => CopyFormat.Text,
            "CSV" => CopyFormat.Csv,
            "BINARY" => CopyFormat.Binary,
            _ => throw Invalid("FORMAT must be text, csv or binary"),
        };
        if (given.Keys.FirstOrDefault(name => !Applies(name)) is { } other)
            throw PgException.Unsupported($"COPY with {other} is not supported in the format {Format.ToString().ToLowerInvariant()}.");
        var isCsv = Format == CopyFormat.Csv;
        Delimiter = Character("DELIMITER") ?? (isCsv ? ',' : '\t');
        Quote = Character("QUOTE") ?? '"';
        Escape = Character("ESCAPE") ?? Quote;
        Null = Value("NULL") ?? (isCsv ? "" : @"\N");
        Encoding = Value("ENCODING") is { } name ? ClientEncoding.Parse(name) : encoding;
        HasHeader = Value("HEADER")?.ToUpperInvariant() switch
        {
            null or "FALSE" or "OFF" or "0" => false,
            "TRUE" or "ON" or "1" or "MATCH" => true,
            _ => throw Invalid("HEADER must be true, false or match"),
        };
        if (isCsv ? Delimiter == Quote : Delimiter is '\\' or '.' || char.IsAsciiLetterOrDigit(Delimiter))
            throw Invalid($"DELIMITER cannot be '{Delimiter}'");
        if (Null.AsSpan().ContainsAny(Delimiter, '\r', '\n')) throw Invalid("NULL cannot contain the delimiter or a line break");
    }

    /// <summary>The start of the binary format.</summary>
    public static ReadOnlySpan<byte> Signature => [0x50, 0x47, 0x43, 0x4F, 0x50, 0x59, 0x0A, 0xFF, 0x0D, 0x0A, 0];

    public CopyFormat Format { get; }

    public char Delimiter { get; }

    public char Quote { get; }

    public char Escape { get; }

    public string Null { get; }

    public ClientEncoding Encoding { get; }

    public bool HasHeader { get; }

    public bool MatchesHeader => Value("HEADER")?.ToUpperInvariant() == "MATCH";

    /// <summary>Reads what follows STDIN or STDOUT.</summary>
    public static CopyOptions Parse(SqlTokenList sql, ClientEncoding encoding)
    {
        var at = sql.Word(0) == "WITH" ? 1 : 0;
        var given = new Dictionary<string, List<string>>();
        if (Accept("("))
        {
            do Add(Take().ToUpperInvariant(), Arguments());
            while (Accept(","));
            Close();
        }

        while (at < sql.Count) ReadOldOption();
        return new CopyOptions(given, encoding);

        List<string> Arguments()
        {
            if (sql[at] is "," or ")") return ["true"];
            if (!Accept("(")) return [Take()];
            var names = Names();
            Close();
            return names;
        }

        void ReadOldOption()
        {
            var name = Take().ToUpperInvariant();
            Accept("AS");
            if (name is "CSV" or "BINARY") Add("FORMAT", [name]);
            else if (name is "HEADER" or "FREEZE") Add(name, ["true"]);
            else if (name == "FORCE") Add($"FORCE_{(Accept("NOT") ? "NOT_" : "")}{Take().ToUpperInvariant()}", Names());
            else if (name == "WHERE") throw PgException.Unsupported("COPY with WHERE is not supported. Copy into a temporary table first.");
            else Add(name, [Take()]);
        }

        List<string> Names()
        {
            List<string> names = [Take()];
            while (Accept(",")) names.Add(Take());
            return names;
        }

        void Add(string name, List<string> values)
        {
            if (!given.TryAdd(name, values)) throw Invalid($"{name} is given twice");
        }

        void Close()
        {
            if (!Accept(")")) throw Invalid("a comma or a closing parenthesis is missing");
        }

        bool Accept(string word)
        {
            if (sql.Word(at) != word) return false;
            at++;
            return true;
        }

        string Take() => sql[at++] switch
        {
            "" => throw Invalid("a value is missing at the end"),
            ['e' or 'E', '\'', .. var escaped, '\''] => TextCopyReader.Unescape(escaped.Replace("''", "'", StringComparison.Ordinal)),
            _ => sql.Name(at - 1),
        };
    }

    /// <summary>For each column, whether an option such as FORCE_QUOTE lists it.</summary>
    public bool[] Lists(string option, IReadOnlyList<PgColumn> columns)
    {
        var names = new HashSet<string>(_given.GetValueOrDefault(option) ?? [], StringComparer.OrdinalIgnoreCase);
        if (names.Except(columns.Select(column => column.Name).Append("*"), names.Comparer).FirstOrDefault() is { } unknown)
            throw Invalid($"{option} names the column \"{unknown}\", which is not copied");
        return [.. columns.Select(column => names.Contains("*") || names.Contains(column.Name))];
    }

    /// <summary>Writes the message that starts the data in either direction.</summary>
    public void WriteResponse(MessageWriter to, char type, int columns)
    {
        var format = Format == CopyFormat.Binary ? 1 : 0;
        to.Begin(type).Byte((char)format).Int16(columns);
        for (var i = 0; i < columns; i++) to.Int16(format);
        to.End();
    }

    private static PgException Invalid(string reason) => new(SqlState.InvalidValue, $"Invalid options of COPY: {reason}.");

    private bool Applies(string option) => option switch
    {
        "FORMAT" or "FREEZE" or "ENCODING" => true,
        "DELIMITER" or "NULL" or "HEADER" => Format != CopyFormat.Binary,
        "QUOTE" or "ESCAPE" or "FORCE_QUOTE" or "FORCE_NULL" or "FORCE_NOT_NULL" => Format == CopyFormat.Csv,
        _ => false,
    };

    private string? Value(string option) => _given.GetValueOrDefault(option)?[0];

    private char? Character(string option) => Value(option) switch
    {
        null => null,
        [< '\x80' and not ('\r' or '\n') and var only] => only,
        _ => throw Invalid($"{option} must be one ASCII character, and no line break"),
    };
}
