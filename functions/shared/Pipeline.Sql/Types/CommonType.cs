using System.Globalization;

namespace Pipeline.Sql;

/// <summary>Finds the type that holds the values of two others without losing any of them.</summary>
internal static class CommonType
{
    private static readonly string[] s_signed = ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "HUGEINT"];
    private static readonly string[] s_unsigned = ["UTINYINT", "USMALLINT", "UINTEGER", "UBIGINT"];

    /// <summary>The common type, as DuckDB prints it; null where there is none.</summary>
    public static string? Of(string a, string b) => a == b ? a : Of(DuckDbType.Parse(a), DuckDbType.Parse(b));

    private static string? Of(DuckDbType a, DuckDbType b)
    {
        if (a.Text == b.Text) return a.Text;
        if (a.Name == b.Name && a.Name is "STRUCT") return Fields(a, b);
        if (a.Name is "LIST" or "ARRAY" && b.Name is "LIST" or "ARRAY") return Of(a.Children[0].Type, b.Children[0].Type) is { } element ? $"{element}[]" : null;
        if (a.Name == "MAP" && b.Name == "MAP")
            return Of(a.Children[0].Type, b.Children[0].Type) is { } key && Of(a.Children[1].Type, b.Children[1].Type) is { } value ? $"MAP({key}, {value})" : null;
        return Whole(a.Name, b.Name) ?? Decimal(a, b) ?? Float(a, b) ?? Float(b, a) ?? Other(a, b) ?? Other(b, a);
    }

    private static string? Whole(string a, string b)
    {
        var (sa, sb) = (Array.IndexOf(s_signed, a), Array.IndexOf(s_signed, b));
        var (ua, ub) = (Array.IndexOf(s_unsigned, a), Array.IndexOf(s_unsigned, b));
        if ((sa < 0 && ua < 0) || (sb < 0 && ub < 0)) return null;
        // A signed number holds an unsigned one of half its length.
        return ua >= 0 && ub >= 0 ? s_unsigned[Math.Max(ua, ub)] : s_signed[Math.Max(sa < 0 ? ua + 1 : sa, sb < 0 ? ub + 1 : sb)];
    }

    private static string? Decimal(DuckDbType a, DuckDbType b)
    {
        if (Digits(a) is not var (wholeA, scaleA) || Digits(b) is not var (wholeB, scaleB)) return null;
        var (whole, scale) = (Math.Max(wholeA, wholeB), Math.Max(scaleA, scaleB));
        return whole + scale <= 38 ? string.Create(CultureInfo.InvariantCulture, $"DECIMAL({whole + scale},{scale})") : null;
    }

    // A double holds 15 digits, a float 6.
    private static string? Float(DuckDbType a, DuckDbType b) => a.Name is not ("FLOAT" or "DOUBLE") ? null
        : b.Name is "FLOAT" or "DOUBLE" || Digits(b) is var (whole, scale) && whole + scale <= 15 ? "DOUBLE"
        : null;

    private static (int Whole, int Scale)? Digits(DuckDbType type)
    {
        if (type.Name == "DECIMAL" && type.Text.Split('(', ',', ')') is [_, var width, var scale, ..])
            return (int.Parse(width, CultureInfo.InvariantCulture) - int.Parse(scale, CultureInfo.InvariantCulture), int.Parse(scale, CultureInfo.InvariantCulture));
        return type.Name switch
        {
            "TINYINT" or "UTINYINT" => (3, 0),
            "SMALLINT" or "USMALLINT" => (5, 0),
            "INTEGER" or "UINTEGER" => (10, 0),
            "BIGINT" => (19, 0),
            "UBIGINT" => (20, 0),
            _ => null,
        };
    }

    private static string? Other(DuckDbType a, DuckDbType b) => (a.Name, b.Name) switch
    {
        ("DATE", "TIMESTAMP" or "TIMESTAMP_NS" or "TIMESTAMP_MS" or "TIMESTAMP_S" or "TIMESTAMP WITH TIME ZONE") => b.Name,
        ("TIMESTAMP_S", "TIMESTAMP_MS") => b.Name,
        ("TIMESTAMP_S" or "TIMESTAMP_MS", "TIMESTAMP" or "TIMESTAMP_NS") => b.Name,
        ("TIMESTAMP", "TIMESTAMP_NS") => b.Name,
        // Times without a zone are in UTC, everywhere in Pipeline.
        ("TIMESTAMP" or "TIMESTAMP_S" or "TIMESTAMP_MS", "TIMESTAMP WITH TIME ZONE") => b.Name,
        ("JSON" or "ENUM" or "UUID", "VARCHAR") => b.Name,
        ("DECIMAL", "HUGEINT") when Digits(a)?.Scale == 0 => b.Name,
        _ => null,
    };

    // Those of the first, then what the second has beyond them.
    private static string? Fields(DuckDbType a, DuckDbType b)
    {
        var fields = new List<string>();
        foreach (var (field, type) in a.Children)
        {
            var other = b.Children.FirstOrDefault(c => string.Equals(c.Field, field, StringComparison.OrdinalIgnoreCase)).Type;
            if (field is null || (other is null ? type.Text : Of(type, other)) is not { } common) return null;
            fields.Add($"{SqlText.Name(field)} {common}");
        }

        fields.AddRange(b.Children.Where(c => !a.Children.Any(o => string.Equals(c.Field, o.Field, StringComparison.OrdinalIgnoreCase))).Select(c => $"{SqlText.Name(c.Field ?? "")} {c.Type.Text}"));
        return $"STRUCT({string.Join(", ", fields)})";
    }
}
