using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.NetCdf;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// What a task needs to know of one of the <see cref="RowFiles"/>. Plans store it in place of the ETag. It has the table's types and the
/// user's options, but nothing about how another file spells its values: each file decides that for itself.
/// </summary>
/// <param name="ETag">Its ETag.</param>
/// <param name="Length">Its bytes.</param>
/// <param name="Types">The table's columns.</param>
/// <param name="Declared">Those whose type the query gave.</param>
/// <param name="Decimal">The decimal mark that the query gave.</param>
/// <param name="DateOrder">The order of days and months that it gave.</param>
internal sealed record RowFileVersion(
    [property: JsonPropertyName("csv")] string ETag, long Length, Dictionary<string, string> Types, IReadOnlyList<string> Declared,
    DecimalMark? Decimal, DateOrder? DateOrder)
{
    /// <summary>The columns whose types are those of the table that the file is loaded into; null for a query.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HashSet<string>? OfTarget { get; init; }

    /// <summary>That table's columns with a default. It is null for a query, and in plans of 1.3, whose files may lack no column.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WithDefault { get; init; }

    /// <inheritdoc cref="LoadTarget.NeedsAllColumns"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsAllColumns { get; init; }

    public KeepOptions Keep { get; init; }

    public int? Header { get; init; }

    public char? Separator { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Encoding { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Variable { get; init; }

    /// <summary>The cells of NetCDF files that are read; null for those of this file's <see cref="Variable"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CellLayout? Cells { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Aliases { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Currency { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasBrackets { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasQuotes { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? HasEscapes { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Trailer { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FormatRules? Rules { get; init; }

    /// <summary>The version of a file that is read with some options.</summary>
    public static RowFileVersion Of(ObjectInfo file, Dictionary<string, string> types, TextOptions options) =>
        new(file.ETag, file.Length, types, [.. options.Types.Select(type => type.Key)], options.Decimal, options.DateOrder)
        {
            Keep = options.Keep,
            Header = options.Header,
            Separator = options.Separator,
            Encoding = options.Encoding,
            Aliases = options.Aliases,
            Currency = options.Currency,
            HasBrackets = options.HasBrackets,
            HasQuotes = options.HasQuotes,
            HasEscapes = options.HasEscapes,
            Trailer = options.Trailer,
            Rules = options.Rules,
        };

    /// <summary>Whether a slice's version is one.</summary>
    public static bool Is(string version) => version.StartsWith("""{"csv":""", StringComparison.Ordinal);

    public static RowFileVersion Parse(string version) => JsonSerializer.Deserialize<RowFileVersion>(version, JsonSerializerOptions.Web)!;

    public string ToJson() => JsonSerializer.Serialize(this, JsonSerializerOptions.Web);

    public TextOptions ToOptions() => new(Decimal, DateOrder)
    {
        Keep = Keep,
        Header = Header,
        Separator = Separator,
        Encoding = Encoding,
        Variable = Variable,
        Aliases = Aliases,
        Currency = Currency,
        HasBrackets = HasBrackets,
        HasQuotes = HasQuotes,
        HasEscapes = HasEscapes,
        Trailer = Trailer,
        Rules = Rules,
    };

    /// <summary>Where the type of one of the table's columns comes from.</summary>
    public TypeSource SourceOf(string column)
    {
        if (Declared.Contains(column, StringComparer.OrdinalIgnoreCase)) return TypeSource.Option;
        if (OfTarget?.Contains(column) == true) return TypeSource.Declaration;
        return DuckDbType.Parse(Types[column]) is { Children.Count: > 0 } or { Name: "VARCHAR" } ? TypeSource.Sample : TypeSource.Table;
    }

    /// <summary>The types with which a file is converted. Fields of JSON that are not read are strings, which any value fits.</summary>
    public KnownColumns ToColumns(FileFormat format, IReadOnlyList<string> read)
    {
        var isJson = format == FileFormat.Json;
        var anyValue = new KnownType("VARCHAR", TypeSource.Declaration);
        return new(Types.Select(column => KeyValuePair.Create<string, KnownType?>(
            column.Key, isJson && !read.Contains(column.Key) ? anyValue : new KnownType(column.Value, SourceOf(column.Key)))))
        {
            AreForConnectedJson = isJson,
        };
    }
}
