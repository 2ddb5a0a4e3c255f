using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What happens to a file that deviates in one respect.</summary>
internal enum LoadPolicy
{
    Allow,

    /// <summary>It is loaded, and the table's health shows it.</summary>
    Warn,
    Reject,
}

/// <summary>How a table's files are read. <c>ALTER TABLE … SET (…)</c> stores each option as a table property.</summary>
internal sealed partial class LoadOptions
{
    private const string Prefix = "pipeline.load.";
    private const int MaxValueLength = 4_000;

    private static readonly string[] s_ofText = ["date_order", "decimal", "encoding", "header", "keep", "separator", "types"];
    private static readonly string[] s_names = [.. s_ofText, "sheet", "include", "exclude", "new_columns", "missing_columns", "duplicates"];

    private readonly Lazy<Regex[]?> _included;
    private readonly Lazy<Regex[]?> _excluded;

    private LoadOptions(IEnumerable<KeyValuePair<string, string>> values)
    {
        Values = new SortedDictionary<string, string>(values.ToDictionary(), StringComparer.Ordinal);
        _included = new(() => Globs("include"));
        _excluded = new(() => Globs("exclude"));
    }

    /// <summary>The options that are set, by their names in SQL.</summary>
    public IReadOnlyDictionary<string, string> Values { get; }

    /// <summary>For columns that only a file has; null for the default of each route.</summary>
    public LoadPolicy? NewColumns => Policy("new_columns", LoadPolicy.Allow, LoadPolicy.Reject);

    /// <summary>For columns without a default that a file lacks; null for the default, which depends on the file.</summary>
    public LoadPolicy? MissingColumns => Policy("missing_columns", Enum.GetValues<LoadPolicy>());

    /// <summary>For a copied file with the content of another.</summary>
    public LoadPolicy Duplicates => Policy("duplicates", Enum.GetValues<LoadPolicy>()) ?? LoadPolicy.Warn;

    public static LoadOptions Of(DeltaSnapshot? table) => new(
        from property in table?.Metadata.Configuration.AsEnumerable() ?? []
        where property.Key.StartsWith(Prefix, StringComparison.Ordinal) && property.Value is not null
        select KeyValuePair.Create(property.Key[Prefix.Length..], property.Value));

    /// <summary>Identifies what decides whether a file fits a table. When it changes, the rejected files are tried again.</summary>
    public static string RevisionOf(DeltaSnapshot? table)
    {
        var declared = DeclaredTypes.AreOf(table) ? table!.Metadata.SchemaString : "";
        return Of(table).ToSql() + declared is { Length: > 0 } rules ? ContentHash.Of(rules) : "";
    }

    /// <summary>Whether a file was rejected under other rules than the table's. Rejections before version 1.5 have no revision.</summary>
    public static bool HaveChanged(DeltaSnapshot? table, string? revision) =>
        revision is null ? Of(table).Values.Count > 0 : revision != RevisionOf(table);

    /// <summary>Checks an option, whose value is null if it is reset.</summary>
    /// <exception cref="StorageException">It is not valid.</exception>
    public static async Task CheckAsync(string name, string? value, CancellationToken ct)
    {
        if (!s_names.Contains(name))
        {
            throw new StorageException($"The table option '{name}' is not supported. The options are {string.Join(", ", s_names)}.")
            {
                Code = ErrorCodes.NotSupported,
            };
        }

        if (value is null) return;
        if (value.Length is 0 or > MaxValueLength) throw Invalid(name, $"It takes 1 to {MaxValueLength} characters; RESET removes it.");
        var options = new LoadOptions([new(name, value)]);
        _ = (options.NewColumns, options.MissingColumns, options.Duplicates, options._included.Value, options._excluded.Value);
        try
        {
            await KnownColumns.None.WithAsync(options.Complete(TextOptions.None), ct);
        }
        catch (FormatException e)
        {
            throw Invalid(name, e.Message);
        }
    }

    /// <summary>Records changed options in a table's properties.</summary>
    public static void Record(IReadOnlyDictionary<string, string?>? changes, Dictionary<string, string?> properties)
    {
        foreach (var (name, value) in changes?.AsEnumerable() ?? [])
        {
            if (value is null) properties.Remove(Prefix + name);
            else properties[Prefix + name] = value;
        }
    }

    /// <summary>The statement that sets an option.</summary>
    public static string Statement(string dataset, string name, string value) =>
        $"ALTER TABLE {SqlText.Name(dataset)} SET ({name} = {SqlText.Literal(value)})";

    /// <summary>A message with statements in place of the command-line options that it recommends, which a blob cannot carry.</summary>
    public static string WithStatements(string dataset, string message) => CommandLineOption().Replace(
        RowFileOptions.WithoutHttpOptions(message)
            .Replace("ALTER TABLE …", $"ALTER TABLE {SqlText.Name(dataset)}", StringComparison.Ordinal),
        option => Statement(dataset, option.Groups["name"].Value.Replace('-', '_'), option.Groups["value"].Value));

    /// <summary>The options as they stand between the parentheses of SET.</summary>
    public string ToSql() => string.Join(", ", Values.Select(option => $"{option.Key} = {SqlText.Literal(option.Value)}"));

    /// <summary>The options of one file, with the table's where it has none.</summary>
    public TextOptions Complete(TextOptions own)
    {
        if (Values.Count == 0) return own;
        var stored = s_ofText.Where(Values.ContainsKey).Aggregate(TextOptions.None, WithOption);
        return new TextOptions(own.Decimal ?? stored.Decimal, own.DateOrder ?? stored.DateOrder)
        {
            Sheet = own.Sheet ?? Values.GetValueOrDefault("sheet"),
            Variable = own.Variable,
            Encoding = own.Encoding ?? stored.Encoding,
            Separator = own.Separator ?? stored.Separator,
            Header = own.Header ?? stored.Header,
            Keep = own.Keep | stored.Keep,
            Types = [.. own.Types.UnionBy(stored.Types, type => type.Key, StringComparer.OrdinalIgnoreCase)],
        };
    }

    /// <summary>Whether the patterns leave a file out. The first segment of its path is the folder that they apply below.</summary>
    public bool Ignores(string path)
    {
        var name = path[(path.IndexOf('/') + 1)..];
        return _excluded.Value?.Any(glob => glob.IsMatch(name)) == true || _included.Value?.Any(glob => glob.IsMatch(name)) == false;
    }

    private static StorageException Invalid(string name, string remedy) =>
        new($"The value of the table option '{name}' is not valid. {remedy}") { Code = ErrorCodes.InvalidQuery };

    private TextOptions WithOption(TextOptions options, string name)
    {
        try
        {
            return RowFileOptions.With(options, name == "date_order" ? "dateOrder" : name, Values[name]) ?? throw Invalid(name, name switch
            {
                "date_order" => "Use 'dmy' or 'mdy'.",
                "decimal" => "Use 'point' or 'comma'.",
                "header" => "Use the number of a line, or 0 for none.",
                _ => "Use one character, or 'tab'.",
            });
        }
        catch (FormatException e)
        {
            throw Invalid(name, e.Message);
        }
    }

    private LoadPolicy? Policy(string name, params LoadPolicy[] choices)
    {
        if (!Values.TryGetValue(name, out var value)) return null;
        return choices.Cast<LoadPolicy?>().FirstOrDefault(choice => NameScope.Same($"{choice}", value))
            ?? throw Invalid(name, $"Use '{string.Join("' or '", choices).ToLowerInvariant()}'.");
    }

    // As in .gitignore, a pattern without a slash matches at any depth.
    private Regex[]? Globs(string name)
    {
        try
        {
            return Values.GetValueOrDefault(name)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(glob => Glob.ForPaths(glob.Contains('/') ? glob.Trim('/') : $"**/{glob}", RegexOptions.IgnoreCase)).ToArray();
        }
        catch (FormatException e)
        {
            throw Invalid(name, e.Message);
        }
    }

    [GeneratedRegex("""
        (?<= )--(?<name>types|decimal|date-order|header|separator|encoding|keep|sheet) (?:'(?<value>[^']+)'|(?<value>\S*[^\s.,;]))
        """)]
    private static partial Regex CommandLineOption();
}
