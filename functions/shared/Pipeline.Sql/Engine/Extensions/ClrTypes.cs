using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>The SQL types of the values that C# functions take and return.</summary>
internal static class ClrTypes
{
    public const string Supported =
        "bool, int, long, float, double, decimal, string, Guid, DateOnly, DateTime, DateTimeOffset, an array or list of one of these";

    private static readonly Dictionary<Type, string> s_plain = new()
    {
        [typeof(bool)] = "BOOLEAN",
        [typeof(int)] = "INTEGER",
        [typeof(long)] = "BIGINT",
        [typeof(float)] = "FLOAT",
        [typeof(double)] = "DOUBLE",
        [typeof(decimal)] = "DECIMAL(38,18)",
        [typeof(string)] = "VARCHAR",
        [typeof(Guid)] = "UUID",
        [typeof(DateOnly)] = "DATE",
        [typeof(DateTime)] = "TIMESTAMP",
        [typeof(DateTimeOffset)] = "TIMESTAMPTZ",
    };

    private static readonly JsonSerializerOptions s_json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals | JsonNumberHandling.WriteAsString,
    };

    /// <summary>The SQL type of a plain value or a list of them; null for other types.</summary>
    public static string? SqlTypeOf(Type type) => PlainTypeOf(type)
        ?? (ElementOf(type) is { } element && (type.IsArray || type.IsAssignableFrom(AsRead(type))) && PlainTypeOf(element) is { } plain
            ? $"{plain}[]" : null);

    /// <summary>The STRUCT for a record or class whose public properties all have SQL types; otherwise null.</summary>
    public static string? StructOf(Type type)
    {
        var properties = (Nullable.GetUnderlyingType(type) ?? type).GetProperties(BindingFlags.Public | BindingFlags.Instance);
        return properties.Length == 0 || properties.Any(property => SqlTypeOf(property.PropertyType) is null)
            || type.Namespace?.StartsWith(nameof(System), StringComparison.Ordinal) == true ? null
            : $"STRUCT({string.Join(", ", properties.Select(p => $"{SqlText.Name(NameOf(p))} {SqlTypeOf(p.PropertyType)}"))})";
    }

    /// <summary>The type of a sequence's elements; null for strings and for types that are no sequence.</summary>
    public static Type? ElementOf(Type type) => type == typeof(string) ? null : type.GetInterfaces().Prepend(type)
        .FirstOrDefault(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IEnumerable<>))?.GenericTypeArguments[0];

    /// <summary>The type in which DuckDB's library reads an argument.</summary>
    public static Type AsRead(Type type) =>
        ElementOf(type) is { } element ? typeof(List<>).MakeGenericType(element) : Nullable.GetUnderlyingType(type) ?? type;

    /// <summary>Records travel as JSON, because the library cannot write structs. Numbers are strings there, so no digit is lost.</summary>
    public static string? ToJson<T>(T value) => value is null ? null : JsonSerializer.Serialize(value, s_json);

    private static string? PlainTypeOf(Type type) => s_plain.GetValueOrDefault(Nullable.GetUnderlyingType(type) ?? type);

    /// <summary>The name of a property in SQL.</summary>
    public static string NameOf(PropertyInfo property) =>
        property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? JsonNamingPolicy.SnakeCaseLower.ConvertName(property.Name);
}
