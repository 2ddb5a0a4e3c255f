using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A column of a Delta table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type as the log has it: a word, or an object for nested ones.</param>
/// <param name="Nullable">Whether it may hold nulls.</param>
/// <param name="Metadata">What writers say of it.</param>
internal sealed record DeltaColumn(string Name, JsonNode Type, bool Nullable, JsonObject Metadata)
{
    // The type that a column had before it was written in the nearest one that other programs read.
    private const string OwnType = "pipeline.type";
    private const string PhysicalName = "delta.columnMapping.physicalName";

    /// <summary>The name in the data files.</summary>
    public string StoredName => (string?)Metadata[PhysicalName] ?? Name;

    /// <summary>The DuckDB type of its values: as it was written, not as it is stored.</summary>
    public string SqlType => (string?)Metadata[OwnType] ?? DeltaSchema.SqlType(Type);

    /// <summary>A column as it is added to a table.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="type">Its DuckDB type.</param>
    /// <param name="nullable">Whether it may hold nulls.</param>
    public static DeltaColumn Of(string name, string type, bool nullable = true)
    {
        var stored = DeltaTypes.Stored(type);
        var metadata = new JsonObject();
        if (stored != type && DeltaTypes.ComesBack(type)) metadata[OwnType] = type;
        return new DeltaColumn(name, DeltaTypes.Write(DuckDbType.Parse(stored)), nullable, metadata);
    }

    /// <summary>This column with the rules, the comment and the other metadata of the one that it succeeds.</summary>
    public DeltaColumn Inheriting(DeltaColumn old)
    {
        var isSameType = DeltaSchema.SqlType(old.Type) == DeltaSchema.SqlType(Type);
        var metadata = Metadata.DeepClone().AsObject();
        foreach (var (key, value) in old.Metadata)
        {
            // The files have the column under its new name.
            if (key == PhysicalName && Name != old.Name) continue;
            if (key != OwnType && (isSameType || key != ColumnRules.DeclaredType)) metadata[key] = value?.DeepClone();
        }
        return new DeltaColumn(Name, isSameType ? old.Type : Type, old.Nullable, metadata);
    }

    public JsonObject ToJson() => new() { ["name"] = Name, ["type"] = Type.DeepClone(), ["nullable"] = Nullable, ["metadata"] = Metadata.DeepClone() };
}

/// <summary>The schema of a Delta table, and how its data files become its columns.</summary>
internal static class DeltaSchema
{
    private static readonly System.Text.Json.JsonSerializerOptions s_deep = new() { MaxDepth = Nesting.MaxDocumentDepth };

    /// <summary>Reads a schema.</summary>
    /// <exception cref="DeltaException">It is corrupt.</exception>
    public static IReadOnlyList<DeltaColumn> Parse(string dataset, string schema)
    {
        try
        {
            IReadOnlyList<DeltaColumn> columns = [.. Fields(JsonNode.Parse(schema, null, new() { MaxDepth = Nesting.MaxDocumentDepth })!)];
            return columns.FirstOrDefault(column => !DuckDbType.Parse(column.SqlType).IsWellFormed) is { } invalid
                ? throw new NotSupportedException($"column '{invalid.Name}' has an invalid type in its metadata")
                : columns;
        }
        catch (SqlException e)
        {
            throw new DeltaException(dataset, "its schema is not supported", e.Message, e);
        }
        catch (System.Text.Json.JsonException e) when (JsonDepthScanner.IsTooDeep(Encoding.UTF8.GetBytes(schema), Nesting.MaxDocumentDepth))
        {
            throw new DeltaException(dataset, $"its schema is {Nesting.TooDeep}", "Write the table with flatter columns.", e);
        }
        catch (NotSupportedException e)
        {
            throw new DeltaException(dataset, e.Message, "Write the table without that column.", e);
        }
        catch (Exception e) when (e is System.Text.Json.JsonException or InvalidOperationException or NullReferenceException or FormatException)
        {
            throw new DeltaException(dataset, $"its schema is corrupt ({e.Message.TrimEnd('.')})", "Write the table again.", e);
        }
    }

    /// <summary>Writes a schema.</summary>
    public static string Write(IEnumerable<DeltaColumn> columns) =>
        new JsonObject { ["type"] = "struct", ["fields"] = new JsonArray([.. columns.Select(c => c.ToJson())]) }.ToJsonString(s_deep);

    /// <summary>SQL that gives a column's value from a data file that has other names or types for it; otherwise null.</summary>
    public static string? Source(DeltaColumn column) => column.StoredName == column.Name && !IsConverted(column.Type) ? null
        : Read(column.Name, SqlText.Name(column.StoredName), column.Type);

    /// <summary>Whether a type is or contains a <see cref="ReadOnlyType"/>.</summary>
    public static bool IsReadOnly(JsonNode type)
    {
        Nesting.EnsureStack();
        return NameOf(type) switch
        {
            "struct" => Fields(type).Any(field => IsReadOnly(field.Type)),
            "array" => IsReadOnly(type["elementType"]!),
            "map" => IsReadOnly(type["keyType"]!) || IsReadOnly(type["valueType"]!),
            var name => ScalarType(name) is null,
        };
    }

    /// <summary>The DuckDB type of a type of the log.</summary>
    internal static string SqlType(JsonNode type)
    {
        Nesting.EnsureStack();
        return NameOf(type) switch
        {
            "struct" => $"STRUCT({string.Join(", ", Fields(type).Select(f => $"{SqlText.Name(f.Name)} {SqlType(f.Type)}"))})",
            "array" => SqlType(type["elementType"]!) + "[]",
            "map" => $"MAP({SqlType(type["keyType"]!)}, {SqlType(type["valueType"]!)})",
            var name => ScalarType(name) ?? ReadOnlyType.Of(name).SqlType,
        };
    }

    private static string NameOf(JsonNode type) => (string)(type is JsonObject nested ? nested["type"] : type)!;

    private static bool IsConverted(JsonNode type) => HasOtherNames(type) || IsReadOnly(type);

    private static string? ScalarType(string name)
    {
        return name switch
        {
            "string" => "VARCHAR",
            "long" => "BIGINT",
            "integer" => "INTEGER",
            "short" => "SMALLINT",
            "byte" => "TINYINT",
            "float" => "FLOAT",
            "double" => "DOUBLE",
            "boolean" => "BOOLEAN",
            "binary" => "BLOB",
            "date" => "DATE",
            "timestamp" => "TIMESTAMP WITH TIME ZONE",
            "timestamp_ntz" => "TIMESTAMP",
            "void" => "INTEGER",
            _ when name.StartsWith("decimal(", StringComparison.Ordinal) => name.ToUpperInvariant(),
            _ when name.StartsWith("char(", StringComparison.Ordinal) || name.StartsWith("varchar(", StringComparison.Ordinal) => "VARCHAR",
            _ => null,
        };
    }

    private static IEnumerable<DeltaColumn> Fields(JsonNode type) => type["fields"]!.AsArray().Select(field => new DeltaColumn(
        (string)field!["name"]!, field["type"]!, (bool?)field["nullable"] ?? true, field["metadata"] as JsonObject ?? []));

    private static bool HasOtherNames(JsonNode type)
    {
        Nesting.EnsureStack();
        return type is JsonObject nested && (string?)nested["type"] switch
        {
            "struct" => Fields(nested).Any(f => f.StoredName != f.Name || HasOtherNames(f.Type)),
            "array" => HasOtherNames(nested["elementType"]!),
            "map" => HasOtherNames(nested["keyType"]!) || HasOtherNames(nested["valueType"]!),
            _ => false,
        };
    }

    private static string Read(string column, string value, JsonNode type, int depth = 0)
    {
        Nesting.EnsureStack();
        if (!IsConverted(type)) return value;
        var item = $"x{depth}";
        return NameOf(type) switch
        {
            "struct" => $"CASE WHEN {value} IS NULL THEN NULL ELSE struct_pack({string.Join(", ", Fields(type).Select(Field))}) END",
            "array" => $"list_transform({value}, lambda {item}: {Item(item, "elementType")})",
            "map" => $"map_from_entries(list_transform(map_entries({value}), lambda {item}: "
                + $"struct_pack(k := {Item($"{item}.key", "keyType")}, v := {Item($"{item}.value", "valueType")})))",
            var name => ReadOnlyType.Of(name, column).Read(value),
        };

        string Field(DeltaColumn own) =>
            $"{SqlText.Name(own.Name)} := {Read(column, $"struct_extract({value}, {SqlText.Literal(own.StoredName)})", own.Type, depth)}";

        string Item(string own, string member) => Read(column, own, type[member]!, depth + 1);
    }
}
