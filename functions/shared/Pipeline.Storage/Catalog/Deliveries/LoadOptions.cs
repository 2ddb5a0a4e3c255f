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
/// <remarks>An option for a subfolder has the folder before its name: <c>leeds/date_order</c>. <see cref="For"/> resolves those.</remarks>
internal sealed partial class LoadOptions
{
    private const string Prefix = SetOption.LoadPrefix;
    private const int MaxValueLength = 4_000;

    private static readonly string[] s_ofText =
        ["date_order", "decimal", "encoding", "header", "keep", "separator", "types", .. RowFileOptions.Conventions];

    private static readonly string[] s_names = [.. s_ofText, "sheet", "include", "exclude", "new_columns", "missing_columns", "duplicates"];
    private static readonly string[] s_ofWholeTable = ["types", "include", "exclude", "new_columns", "duplicates"];

    private readonly string _dataset;
    private readonly Lazy<List<FolderOption>> _ofFolders;
    private readonly Lazy<Regex[]?> _included;
    private readonly Lazy<Regex[]?> _excluded;

    private LoadOptions(string dataset, IEnumerable<KeyValuePair<string, string>> values)
    {
        _dataset = dataset;
        _ofFolders = new(() => [.. Values!.Select(option => FolderOption.Parse(option.Key, option.Value)).OfType<FolderOption>()]);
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

    /// <summary>For a file with the content of another, or one that seems to be another version of it.</summary>
    public LoadPolicy Duplicates => Policy("duplicates", Enum.GetValues<LoadPolicy>()) ?? LoadPolicy.Reject;

    public static LoadOptions Of(DeltaSnapshot? table, string? dataset = null) => new(
        dataset ?? table?.Dataset ?? "",
        from property in table?.Metadata.Configuration.AsEnumerable() ?? []
        where property.Key.StartsWith(Prefix, StringComparison.Ordinal) && property.Value is not null
        select KeyValuePair.Create(property.Key[Prefix.Length..], property.Value));

    /// <summary>Identifies what decides whether a file fits a table. When it changes, the rejected files are tried again.</summary>
    public static string RevisionOf(DeltaSnapshot? table)
    {
        var declared = DeclaredTypes.AreOf(table) ? table!.Metadata.SchemaString : "";
        var closed = ClosedTable.Is(table) ? ClosedTable.Setting : "";
        return Of(table).ToSql() + declared + closed is { Length: > 0 } rules ? ContentHash.Of(rules) : "";
    }

    /// <summary>Whether a file was rejected under other rules than the table's. Rejections before version 1.5 have no revision.</summary>
    public static bool HaveChanged(DeltaSnapshot? table, string? revision) =>
        revision is null ? Of(table).Values.Count > 0 : revision != RevisionOf(table);

    /// <summary>The table property that stores an option.</summary>
    public static string PropertyOf(string name) => Prefix + name;

    /// <summary>Whether a table can store a value of an option for text, which any program may have written into a footer.</summary>
    public static bool IsValid(string name, string? value)
    {
        if (!s_ofText.Contains(name) || name == "types" || value is not { Length: > 0 and <= MaxValueLength }) return false;
        try
        {
            _ = new LoadOptions("", [new(name, value)]).Complete(TextOptions.None, "");
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    /// <summary>Checks an option, whose value is null if it is reset.</summary>
    /// <exception cref="StorageException">It is not valid.</exception>
    public static async Task CheckAsync(string name, string? value, CancellationToken ct)
    {
        name = WithoutFolder(name);
        if (!s_names.Contains(name))
        {
            throw new StorageException($"The table option '{name}' is not supported. The options are {string.Join(", ", s_names)}, "
                + $"and the properties {TableProperties.Names}.")
            {
                Code = ErrorCodes.NotSupported,
            };
        }

        if (value is null) return;
        if (value.Length is 0 or > MaxValueLength) throw Invalid(name, $"It takes 1 to {MaxValueLength} characters; RESET removes it.");
        var options = new LoadOptions("", [new(name, value)]);
        _ = (options.NewColumns, options.MissingColumns, options.Duplicates, options._included.Value, options._excluded.Value);
        try
        {
            await KnownColumns.None.WithAsync(options.Complete(TextOptions.None, ""), ct);
        }
        catch (FormatException e)
        {
            throw Invalid(name, e.Message);
        }
    }

    /// <summary>The statement that sets an option.</summary>
    public static string Statement(string dataset, string name, string value) =>
        $"ALTER TABLE {(dataset.Length == 0 ? "…" : SqlText.Name(dataset))} SET ({Assignment(name, value)})";

    /// <summary>The statement that sets an option for a file's folder, or for the table if the option or the file has no folder.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="file">The file, as <see cref="For"/> takes it.</param>
    /// <param name="name">The option.</param>
    /// <param name="value">The option's value.</param>
    public static string Statement(string dataset, string file, string name, string value) =>
        Statement(dataset, s_ofWholeTable.Contains(name) ? name : FolderOption.NameFor(file, name), value);

    /// <summary>A message with statements in place of the command-line options that it recommends, which a blob cannot carry.</summary>
    /// <param name="dataset">The table.</param>
    /// <param name="message">The message.</param>
    /// <param name="path">The blob's path, which begins with the table's folder.</param>
    public static string WithStatements(string dataset, string message, string path) => CommandLineOption().Replace(
        RowFileOptions.WithoutHttpOptions(message)
            .Replace("ALTER TABLE …", $"ALTER TABLE {SqlText.Name(dataset)}", StringComparison.Ordinal),
        option => Statement(dataset, FileAt(path), option.Groups["name"].Value.Replace('-', '_'), option.Groups["value"].Value));

    /// <summary>The name by which <see cref="For"/> takes a blob in a table's folder, or a file at a mounted path.</summary>
    public static string FileAt(string path) =>
        ConnectedName.Parse(path) is null ? path[(path.IndexOf('/') + 1)..] : $"{ConnectedStore.FileOf(path)}";

    /// <summary>The options as they stand between the parentheses of SET.</summary>
    public string ToSql() => string.Join(", ", Values.Select(option => Assignment(option.Key, option.Value)));

    /// <summary>The options of one file: the table's, overridden by those of its folders from the outermost to the innermost.</summary>
    /// <param name="file">The path in the table's folder, or a name such as <c>lake:inbox/a.csv</c>.</param>
    public LoadOptions For(string file)
    {
        if (_ofFolders.Value.Count == 0) return this;
        var values = Values.Where(option => !option.Key.Contains('/')).ToDictionary();
        foreach (var (_, name, value) in FolderOption.Matching(_ofFolders.Value, file))
            values[name] = name == "aliases" ? ColumnAliases.Combine(values.GetValueOrDefault(name), value)! : value;
        return new LoadOptions(_dataset, values);
    }

    /// <summary>The options that come with a file, completed by those of its folders and its table.</summary>
    /// <param name="own">The options of the upload or the path.</param>
    /// <param name="path">The blob's path, which begins with the table's folder, or a mounted path.</param>
    public TextOptions Complete(TextOptions own, string path) => Values.Count == 0 ? own : For(FileAt(path)).Merge(own, FileAt(path));

    /// <summary>The sentence that names the aliases for a file that seems to have renamed columns; empty if none can help.</summary>
    /// <param name="file">The file, as <see cref="For"/> takes it.</param>
    /// <param name="added">The columns that only the file has.</param>
    /// <param name="absent">The columns that only the table has.</param>
    public string AdviseAliases(string file, IReadOnlyList<string> added, IReadOnlyList<string> absent)
    {
        // Parquet files join a table as they are.
        if (added.Count == 0 || absent.Count == 0 || !TableFile.MayBe(file)) return "";
        var aliases = ColumnAliases.Suggest(For(file).Values.GetValueOrDefault("aliases"), added, absent);
        return $" If its sender has renamed columns, run {Statement(_dataset, file, "aliases", aliases)}.";
    }

    /// <summary>Whether the patterns leave a file out. The first segment of its path is the folder that they apply below.</summary>
    public bool Ignores(string path)
    {
        var name = path[(path.IndexOf('/') + 1)..];
        return _excluded.Value?.Any(glob => glob.IsMatch(name)) == true || _included.Value?.Any(glob => glob.IsMatch(name)) == false;
    }

    private static StorageException Invalid(string name, string remedy) =>
        new($"The value of the table option '{name}' is not valid. {remedy}") { Code = ErrorCodes.InvalidQuery };

    private static string Assignment(string name, string value) =>
        $"{(name.Contains('/') ? SqlText.Literal(name) : name)} = {SqlText.Literal(value)}";

    private static string WithoutFolder(string name)
    {
        try
        {
            if (FolderOption.Parse(name, "") is not { } option) return name;
            return !s_ofWholeTable.Contains(option.Name) ? option.Name
                : throw new FormatException($"'{option.Name}' applies to the whole table, so set it without a folder.");
        }
        catch (FormatException e)
        {
            throw new StorageException($"The table option '{name}' is not valid. {e.Message}", e) { Code = ErrorCodes.InvalidQuery };
        }
    }

    private TextOptions Merge(TextOptions own, string file)
    {
        var stored = s_ofText.Where(Values.ContainsKey).Aggregate(TextOptions.None, WithOption);
        // The options of an upload or a path are the user's decision on these very files, and only settle what is ambiguous.
        var rules = new FormatRules(
            own.Decimal is null ? Opposite("decimal", "point", "comma") : null,
            own.DateOrder is null ? Opposite("date_order", "dmy", "mdy") : null)
        {
            HasEncoding = own.Encoding is null && stored.Encoding is not null,
        };
        return new TextOptions(own.Decimal ?? stored.Decimal, own.DateOrder ?? stored.DateOrder)
        {
            Sheet = own.Sheet ?? Values.GetValueOrDefault("sheet"),
            Variable = own.Variable,
            Encoding = own.Encoding ?? stored.Encoding,
            Separator = own.Separator ?? stored.Separator,
            Header = own.Header ?? stored.Header,
            // The table's policy for lost values then decides on an incomplete file.
            Keep = own.Keep | stored.Keep | (MissingColumns is null ? KeepOptions.None : KeepOptions.Incomplete),
            Types = [.. own.Types.UnionBy(stored.Types, type => type.Key, StringComparer.OrdinalIgnoreCase)],
            Aliases = ColumnAliases.Combine(stored.Aliases, own.Aliases),
            Currency = own.Currency ?? stored.Currency,
            HasBrackets = own.HasBrackets ?? stored.HasBrackets,
            HasQuotes = own.HasQuotes ?? stored.HasQuotes,
            HasEscapes = own.HasQuotes is null ? stored.HasEscapes : own.HasEscapes,
            Trailer = own.Trailer ?? stored.Trailer,
            Rules = rules is (null, null) { HasEncoding: false } ? null : rules,
        };

        string? Opposite(string name, string first, string second) =>
            Values.TryGetValue(name, out var value) ? Statement(_dataset, file, name, value == first ? second : first) : null;
    }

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
        return choices.Cast<LoadPolicy?>().FirstOrDefault(choice => SqlNames.Same($"{choice}", value))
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
        (?<=[ ])--(?<name>types|decimal|date-order|header|separator|encoding|keep|sheet|currency|negatives|quoting|trailer)
        [ ](?:'(?<value>[^']+)'|(?<value>\S*[^\s.,;]))
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex CommandLineOption();
}
