using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>The types that casts and column definitions name, with their lengths and precisions.</summary>
internal static class DeclaredTypes
{
    private const int MaxTimePrecision = PostgresType.MaxTimePrecision;

    public static string ToDuckDb(TypeName name) => Find(name)?.DuckDb ?? DuckDbText(name);

    /// <summary>Whether a name may be that of a domain or an enum.</summary>
    public static bool MayBeUserDefined(TypeName name) => name.Schema is not null || (name.Name != "tsvector"
        && IdentityColumn.TypeOfSerial(name.Name.ToUpperInvariant()) is null && Find(name with { Dimensions = 0 }) is null);

    /// <summary>An explicit cast.</summary>
    public static Value Cast(Value value, TypeName name, TranslationContext context)
    {
        if (name.Name.StartsWith("reg", StringComparison.Ordinal) && context.Catalog.Rename(name.Name) is { } lookup)
            return context.InDuckDb(sql => $"{lookup}({sql[0]})", value);
        NoteDifferences(name, context);
        if (Find(name) is not { } type) return DuckDbCast(value, name, context);
        if (value.Kind == Kind.Unresolved) return value.As(type == SqlType.AnyNumeric ? SqlType.Approximate : type);
        if (!value.Type.IsExact && type.IsExact) context.Differs("A cast to an integer or numeric rounds and checks differently");
        if (name.Name == "char" && value.Type.IsNumber) throw Errors.Unsupported("A cast from a number to \"char\"", "Use chr().");
        if (value.Type.IsPadded && name is { Name: "bpchar", Modifiers: [], Dimensions: 0 }) return value;
        var cast = context.Casts.To(value, type);
        if (name.Dimensions == 0) return Constrain(cast, name);
        return name.Modifiers.Count == 0 && name.Name != "bpchar" ? cast : Map(cast, element => Constrain(element, name));
    }

    /// <summary>A new column as it is stored, and the type of its values. A notice says what it cannot do.</summary>
    public static ColumnSchema OfColumn(string column, TypeName name, TranslationContext context, out SqlType type)
    {
        NoteDifferences(name, context);
        var notice = (name.Name, name.Modifiers) switch
        {
            ("numeric", []) => "numeric(38,10); a value with more digits is rejected. Declare a precision and scale to choose another",
            ("varchar", [_]) when name.Dimensions > 0 => "text[], with elements of any length. To limit the length, add a CHECK",
            ("tsvector", _) => "text, which keeps each value as it was written. There is no text search",
            ("jsonb", _) => "json, which keeps each document as it was written",
            _ => null,
        };
        if (notice is not null) context.ChangesType(column, notice);
        var declared = DeclaredBy(name);
        if (name.Dimensions > 0 && declared?.Name is not (null or "varchar" or "jsonb"))
            throw Errors.Unsupported($"An array of {name.Sql}", "Use an array of text, or leave out the precision.");
        var found = Find(name.Name == "tsvector" || declared?.IsEnum == true ? name with { Name = "text" } : name);
        var stored = new ColumnSchema(column, found?.DuckDb ?? DuckDbText(name)) { PostgresType = name.Dimensions == 0 ? declared : null };
        type = found is null ? SqlType.Unresolved with { DuckDb = stored.Type }
            : stored.PostgresType is null ? SqlType.FromDuckDb(stored.Type) : SqlType.OfColumn(stored);
        return stored;
    }

    private static PostgresType? DeclaredBy(TypeName name) => PostgresType.Parse((name.Name, name.Modifiers) switch
    {
        ("enum", _) => $"enum({string.Join(", ", LabelsOf(name))})",
        ("bpchar", [var length]) => $"char({length})",
        ("bpchar", _) => throw Errors.Unsupported("A column of bpchar without a length", "Use char(n) or text."),
        ("timestamptz", [var places]) => $"timestamp({places})",
        (_, [var size]) => $"{name.Name}({size})",
        _ => name.Name,
    });

    private static IEnumerable<string> LabelsOf(TypeName name)
    {
        for (var tokens = new TokenCursor(name.Sql); !tokens.AtEnd;)
        {
            if (tokens.Next() is { Kind: TokenKind.String } label) yield return SqlText.Literal(label.Text);
        }
    }

    // Null for a type that only DuckDB has.
    private static SqlType? Find(TypeName name)
    {
        if (name.Schema is not null)
            throw Errors.Unsupported($"The type {name.Sql}", "Only a table's definition can name a domain or an enum, once it is created.");
        var scalar = name.Name switch
        {
            "numeric" when name.Modifiers.Count > 0 => Decimal(name.Modifiers[0], name.Modifiers.ElementAtOrDefault(1)),
            "varchar" or "bpchar" or "name" or "char" => SqlType.Text,
            "oid" => SqlType.Int8,
            "double" => SqlType.Float8,
            "bit" or "varbit" or "timetz" or "inet" or "cidr" or "macaddr" or "money" or "xml" or "point" or "tsvector" or "tsquery" =>
                throw Errors.Unsupported($"The type {name.Name}", "Use text or a number."),
            _ => SqlType.Named(name.Name),
        };
        if (scalar is null || name.Dimensions == 0) return scalar;
        return name.Dimensions == 1 ? SqlType.ArrayOf(scalar) : null;
    }

    private static SqlType Decimal(int precision, int scale) =>
        precision is > 0 and <= SqlType.MaxPrecision && scale <= precision ? SqlType.Decimal(precision, scale)
            : throw Errors.Unsupported($"numeric({precision},{scale})", $"Use a precision from the scale up to {SqlType.MaxPrecision}.");

    private static string DuckDbText(TypeName name) => name.Sql + string.Concat(Enumerable.Repeat("[]", name.Dimensions));

    private static Value DuckDbCast(Value value, TypeName name, TranslationContext context)
    {
        if (name.Dimensions > 1 && value.Type.Element?.Kind != Kind.Array) throw ArrayFunctions.Multidimensional();
        var type = context.TypeInDuckDb(_ => $"CAST(NULL AS {DuckDbText(name)})", []);
        if (value.Parameter > 0) context.Parameters.Infer(value.Parameter, type);
        return new Value($"CAST({value} AS {DuckDbText(name)})", type);
    }

    private static void NoteDifferences(TypeName name, TranslationContext context)
    {
        if (name is { Name: "numeric", Modifiers: [] }) context.Differs("numeric without a scale keeps more than three decimal places");
        if (name.Sql == "float") context.Differs("float has eight bytes");
        if (name is { Name: not "numeric", Modifiers: [_] }) context.Differs($"{name.Sql} limits the length of its values");
    }

    private static Value Constrain(Value value, TypeName name) => (name.Name, name.Modifiers) switch
    {
        ("varchar", [var length]) => Value.Text($"left({value}, {length})"),
        ("char", _) => Value.Text($"left({value}, 1)"),
        ("bpchar", [var length]) => WithoutPadding(Value.Text($"left({value}, {length})"), length),
        ("bpchar", _) => WithoutPadding(value, 0),
        ("timestamp" or "timestamptz", [< MaxTimePrecision and var places]) => RoundTimestamp(value, places),
        ("time" or "interval", [< MaxTimePrecision]) => throw Errors.Unsupported($"A cast to {name.Sql}", "Remove the precision."),
        _ => value,
    };

    // Trailing spaces are printed, but ignored in comparisons. A string without them behaves as text.
    private static Value WithoutPadding(Value text, int length) => Value.Text(Let(text, x => Errors.FailIf(
        $"length({x}) < {length} OR ends_with({x}, ' ')", "char(n) with trailing spaces is not supported. Use varchar(n) or rpad().",
            x.Sql)));

    /// <summary>Rounds a timestamp to some decimal places of its seconds.</summary>
    public static Value RoundTimestamp(Value time, int places) =>
        Value.Cast(Let(time.As(SqlType.Timestamp), x => $"coalesce({PostgresType.Round(x.Sql, places)}, {x})"), time.Type.Base);
}
