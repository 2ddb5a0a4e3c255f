using System.Globalization;

namespace Pipeline.Sql.Postgres;

/// <summary>PostgreSQL's types. Among numbers and among dates, each converts implicitly to those after it.</summary>
internal enum Kind
{
    /// <summary>A string, NULL or parameter that takes the type that its place needs.</summary>
    Unknown,

    /// <summary>Only DuckDB will know, as for a column that PIVOT makes or one that does not exist.</summary>
    Unresolved,
    Int2,
    Int4,
    Int8,
    Numeric,

    /// <summary>A numeric without a fixed scale, such as a root, held as a DOUBLE: see <see cref="Numerics"/>.</summary>
    Approximate,
    Float4,
    Float8,
    Date,
    Timestamp,
    TimestampTz,
    Time,
    Interval,
    Bool,
    Text,
    Bytea,
    Uuid,
    Json,
    Jsonb,
    Array,

    /// <summary>A struct, a map or another type that only DuckDB has.</summary>
    Other,
}

/// <summary>Why a numeric's last places are rounded. A result has the later of its operands' reasons.</summary>
internal enum Rounding
{
    None,

    /// <summary>A product had too many places. PostgreSQL would keep them all.</summary>
    Product,

    /// <summary>A division, which PostgreSQL rounds as well.</summary>
    Quotient,
}

/// <summary>The type that PostgreSQL gives a value, and the DuckDB type that holds it.</summary>
internal sealed record SqlType(Kind Kind, string DuckDb)
{
    public const int MaxPrecision = 38;

    public static readonly SqlType Unknown = new(Kind.Unknown, "VARCHAR");
    public static readonly SqlType Unresolved = new(Kind.Unresolved, "VARCHAR");
    public static readonly SqlType Int2 = new(Kind.Int2, "SMALLINT") { Precision = 5 };
    public static readonly SqlType Int4 = new(Kind.Int4, "INTEGER") { Precision = 10 };
    public static readonly SqlType Int8 = new(Kind.Int8, "BIGINT") { Precision = 19 };
    public static readonly SqlType Approximate = new(Kind.Approximate, "DOUBLE") { PrintsAlike = false };
    public static readonly SqlType Float4 = new(Kind.Float4, "FLOAT");
    public static readonly SqlType Float8 = new(Kind.Float8, "DOUBLE");
    public static readonly SqlType Date = new(Kind.Date, "DATE");
    public static readonly SqlType Timestamp = new(Kind.Timestamp, "TIMESTAMP");
    public static readonly SqlType TimestampTz = new(Kind.TimestampTz, "TIMESTAMP WITH TIME ZONE");
    public static readonly SqlType Time = new(Kind.Time, "TIME");
    public static readonly SqlType Interval = new(Kind.Interval, "INTERVAL");
    public static readonly SqlType Bool = new(Kind.Bool, "BOOLEAN");
    public static readonly SqlType Text = new(Kind.Text, "VARCHAR");
    public static readonly SqlType Bytea = new(Kind.Bytea, "BLOB");
    public static readonly SqlType Uuid = new(Kind.Uuid, "UUID");
    public static readonly SqlType Json = new(Kind.Json, "JSON");
    public static readonly SqlType Jsonb = new(Kind.Jsonb, "JSON") { PrintsAlike = false };

    /// <summary>The type of a column that is declared as <c>numeric</c> without a precision.</summary>
    public static readonly SqlType StoredNumeric = Decimal(MaxPrecision, 10);

    /// <summary>As the target of a cast, <c>numeric</c> without a precision: the value keeps its digits.</summary>
    public static readonly SqlType AnyNumeric = StoredNumeric with { Precision = 0 };

    private static readonly SqlType[] s_simple =
        [Int2, Int4, Int8, Float4, Float8, Date, Timestamp, TimestampTz, Time, Interval, Bool, Text, Bytea, Uuid, Json, Jsonb];

    /// <summary>The max number of digits of an exact number.</summary>
    public int Precision { get; private init; }

    public int Scale { get; private init; }

    public SqlType? Element { get; private init; }

    /// <summary>False if PostgreSQL may print a value with other trailing zeros or spaces. Then it cannot become text.</summary>
    public bool PrintsAlike { get; init; } = true;

    public Rounding Rounding { get; init; }

    /// <summary>For text, the type that <see cref="Enums"/> or <see cref="PaddedText"/> applies; otherwise null.</summary>
    public PostgresType? Declared { get; init; }

    public bool IsEnum => Declared?.IsEnum == true;

    public bool IsPadded => Declared?.IsPadded == true;

    public bool IsRounded => Rounding != Rounding.None;

    public int IntegerDigits => Precision - Scale;

    public bool IsInteger => Kind is >= Kind.Int2 and <= Kind.Int8;

    public bool IsExact => IsInteger || Kind == Kind.Numeric;

    public bool IsFloat => Kind is Kind.Float4 or Kind.Float8;

    public bool IsNumber => Kind is >= Kind.Int2 and <= Kind.Float8;

    public bool IsDateOrTimestamp => Kind is >= Kind.Date and <= Kind.TimestampTz;

    public bool IsJson => Kind is Kind.Json or Kind.Jsonb;

    /// <summary>Its name in PostgreSQL's messages.</summary>
    public string Name => Kind switch
    {
        Kind.Int2 or Kind.Int4 or Kind.Int8 or Kind.Bool or Kind.TimestampTz or Kind.Other => Base.DuckDb.ToLowerInvariant(),
        Kind.Approximate => "numeric",
        Kind.Float4 => "real",
        Kind.Float8 => "double precision",
        Kind.Timestamp or Kind.Time => $"{Kind} without time zone".ToLowerInvariant(),
        Kind.Array => $"{SqlNesting.Descend(Element!).Name}[]",
        _ => Kind.ToString().ToLowerInvariant(),
    };

    /// <summary>The type that an untyped literal gets beside a value of this one.</summary>
    public SqlType Base => Kind switch
    {
        Kind.Unknown => Text,
        Kind.Numeric or Kind.Approximate => AnyNumeric,
        Kind.Array => ArrayOf(SqlNesting.Descend(Element!).Base),
        _ => Array.Find(s_simple, type => type.Kind == Kind) ?? this,
    };

    public static SqlType Decimal(int precision, int scale)
    {
        if (scale > MaxPrecision)
            throw Errors.Unsupported($"A numeric with more than {MaxPrecision} decimal places", "Round it, or use double precision.");
        precision = Math.Clamp(precision, Math.Max(scale, 1), MaxPrecision);
        return new SqlType(Kind.Numeric, $"DECIMAL({precision},{scale})") { Precision = precision, Scale = scale };
    }

    /// <summary>The type of a quotient, or of a product that is rounded.</summary>
    public static SqlType Rounded(int scale, Rounding rounding = Rounding.Quotient) =>
        Decimal(MaxPrecision, scale) with { Rounding = rounding, PrintsAlike = false };

    /// <summary>The rounding of a result of two operands.</summary>
    public static Rounding RoundingOf(SqlType one, SqlType other) => one.Rounding > other.Rounding ? one.Rounding : other.Rounding;

    /// <summary>The type of a table's column. In PostgreSQL, each value of a plain <c>numeric</c> has a scale of its own.</summary>
    public static SqlType OfColumn(ColumnSchema column) => FromDuckDb(column.Type) switch
    {
        var text when column.PostgresType is { IsEnum: true } or { IsPadded: true } => text with { Declared = column.PostgresType },
        _ when column.PostgresType?.Name == "jsonb" => Jsonb,
        var number when number == StoredNumeric => number with { PrintsAlike = false },
        var array when array.Element == StoredNumeric => array with { Element = StoredNumeric with { PrintsAlike = false } },
        var other => other,
    };

    public static SqlType ArrayOf(SqlType element) => new(Kind.Array, $"{element.DuckDb}[]") { Element = element };

    /// <summary>The type with a name in PostgreSQL's catalog, such as <c>int4</c>; null for other names.</summary>
    public static SqlType? Named(string name) =>
        name == "numeric" ? AnyNumeric : Array.Find(s_simple, type => SqlNames.Same(type.Kind.ToString(), name));

    public static SqlType FromDuckDb(string type) => FromDuckDb(DuckDbType.Parse(type));

    public static SqlType FromDuckDb(DuckDbType type)
    {
        var known = type.Name switch
        {
            "TINYINT" or "UTINYINT" => Int2,
            "USMALLINT" => Int4,
            "UINTEGER" => Int8,
            "UBIGINT" or "HUGEINT" or "UHUGEINT" => Decimal(MaxPrecision, 0),
            "DECIMAL" => DecimalOf(type.Text),
            "TIMESTAMP_S" or "TIMESTAMP_MS" or "TIMESTAMP_NS" => Timestamp,
            "TIMESTAMPTZ" => TimestampTz,
            "TIME_NS" => Time,
            "ENUM" => Text,
            "\"NULL\"" => Unresolved,
            "LIST" or "ARRAY" when type.Children is [var element] => ArrayOf(FromDuckDb(element.Type)),
            _ => Array.Find(s_simple, simple => simple.DuckDb == type.Name),
        };
        return known is null ? new SqlType(Kind.Other, type.Text) : known with { DuckDb = type.Text };
    }

    private static SqlType? DecimalOf(string text) =>
        text.Split('(', ',', ')') is [_, var first, var second, _]
        && byte.TryParse(first, CultureInfo.InvariantCulture, out var precision)
        && byte.TryParse(second, CultureInfo.InvariantCulture, out var scale)
            ? Decimal(precision, scale) with { Rounding = StoredRounding(precision, scale) } : null;

    private static Rounding StoredRounding(int precision, int scale) =>
        (precision, scale) == (MaxPrecision, Decimals.QuotientScale) ? Rounding.Quotient : Rounding.None;
}
