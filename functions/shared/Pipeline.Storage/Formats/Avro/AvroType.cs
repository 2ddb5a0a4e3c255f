using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro;

namespace Pipeline.Storage;

/// <summary>What an Avro value stands for.</summary>
internal enum AvroMeaning
{
    Plain,
    Decimal,
    VariableScaleDecimal,
    Date,
    Milliseconds,
    Microseconds,
    Nanoseconds,
}

/// <summary>A field of an Avro record.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Aliases">Its names in earlier versions.</param>
/// <param name="Type">Its type.</param>
/// <param name="Default">Its value in records that lack it; null for none.</param>
internal sealed record AvroField(string Name, IList<string> Aliases, AvroType Type, JsonElement? Default);

/// <summary>An Avro type with its logical type resolved. A recursive record refers to itself.</summary>
internal sealed class AvroType
{
    // Apache Avro refuses a logical type that is unknown or invalid, which readers must ignore. So it does not get to see any.
    private const string LogicalType = "pipeline.logicalType";

    private AvroType(Schema schema) => (Tag, Name, FullName) = (schema.Tag, schema.Name, schema.Fullname);

    /// <summary>How values are encoded.</summary>
    public Schema.Type Tag { get; }

    /// <summary>The name of a record, enum or fixed, without its namespace.</summary>
    public string Name { get; }

    /// <summary>The name of this type as a branch of a union.</summary>
    public string FullName { get; }

    /// <summary>What values stand for.</summary>
    public AvroMeaning Meaning { get; private set; }

    /// <summary>The name of its logical type, which may be unknown or invalid; null for none.</summary>
    public string? LogicalName { get; private set; }

    /// <summary>The digits of a decimal.</summary>
    public (int Precision, int Scale) Digits { get; private set; }

    /// <summary>The bytes of a fixed.</summary>
    public int Size { get; private set; }

    /// <summary>The symbols of an enum.</summary>
    public IList<string> Symbols { get; private set; } = [];

    /// <summary>The fields of a record.</summary>
    public AvroField[] Fields { get; private set; } = [];

    /// <summary>The branches of a union, or the one type of the items of an array or map.</summary>
    public AvroType[] Parts { get; private set; } = [];

    /// <summary>The type of a nullable union's values; otherwise this one.</summary>
    public AvroType NonNull =>
        Tag == Schema.Type.Union && Array.FindAll(Parts, part => part.Tag != Schema.Type.Null) is [var only] ? only : this;

    /// <summary>Parses a schema.</summary>
    /// <param name="text">The schema.</param>
    /// <param name="references">The schemas that it refers to, each after its own references.</param>
    public static AvroType Parse(string text, IEnumerable<string> references)
    {
        var names = new Avro.SchemaNames();
        foreach (var reference in references)
            Schema.Parse(HideLogicalTypes(reference), names);
        return Of(Schema.Parse(HideLogicalTypes(text), names), new Dictionary<string, AvroType>(StringComparer.Ordinal));
    }

    private static string HideLogicalTypes(string text)
    {
        var root = JsonNode.Parse(text, documentOptions: new() { MaxDepth = 256, CommentHandling = JsonCommentHandling.Skip });
        Hide(root);
        return root?.ToJsonString(new() { MaxDepth = 256 }) ?? text;

        static void Hide(JsonNode? node)
        {
            Nesting.EnsureStack();
            if (node is JsonObject schema && schema.Remove("logicalType", out var name))
                schema[LogicalType] = name;
            var parts = node as JsonArray ?? (node as JsonObject)?.Where(p => p.Key != "default").Select(p => p.Value) ?? [];
            foreach (var part in parts)
                Hide(part);
        }
    }

    private static AvroType Of(Schema schema, Dictionary<string, AvroType> named)
    {
        Nesting.EnsureStack();
        if (schema is NamedSchema && named.TryGetValue(schema.Fullname, out var known))
            return known;
        var type = new AvroType(schema);
        if (schema is NamedSchema)
            named[schema.Fullname] = type;
        type.Digits = (Number(schema, "precision"), Number(schema, "scale"));
        type.LogicalName = Property(schema, LogicalType);
        type.Meaning = MeaningOf(type.LogicalName ?? Property(schema, "connect.name"), schema.Tag);
        if (type is { Meaning: AvroMeaning.Decimal, Digits: var (precision, scale) } && (scale < 0 || precision < Math.Max(scale, 1)))
            type.Meaning = AvroMeaning.Plain;
        type.Size = (schema as FixedSchema)?.Size ?? 0;
        type.Symbols = (schema as EnumSchema)?.Symbols ?? [];
        type.Fields = [.. ((schema as RecordSchema)?.Fields ?? []).Select(field => new AvroField(
            field.Name, field.Aliases ?? [], Of(field.Schema, named),
            field.DefaultValue is { } value ? JsonElement.Parse(value.ToString(Newtonsoft.Json.Formatting.None)) : null))];
        type.Parts = schema switch
        {
            UnionSchema union => [.. union.Schemas.Select(branch => Of(branch, named))],
            ArraySchema array => [Of(array.ItemSchema, named)],
            MapSchema map => [Of(map.ValueSchema, named)],
            _ => [],
        };
        if (type is { FullName: "io.debezium.data.VariableScaleDecimal", Fields: [{ Type.Tag: Schema.Type.Int }, var unscaled] }
            && unscaled.Type.Tag == Schema.Type.Bytes)
            type.Meaning = AvroMeaning.VariableScaleDecimal;
        return type;
    }

    // Debezium names its times in Kafka Connect's property, and not as logical types.
    private static AvroMeaning MeaningOf(string? name, Schema.Type tag) => (name, tag) switch
    {
        ("decimal", Schema.Type.Bytes or Schema.Type.Fixed) => AvroMeaning.Decimal,
        ("date" or "io.debezium.time.Date", Schema.Type.Int) => AvroMeaning.Date,
        ("timestamp-millis" or "local-timestamp-millis" or "io.debezium.time.Timestamp", Schema.Type.Long) => AvroMeaning.Milliseconds,
        ("timestamp-micros" or "local-timestamp-micros" or "io.debezium.time.MicroTimestamp", Schema.Type.Long) => AvroMeaning.Microseconds,
        ("timestamp-nanos" or "local-timestamp-nanos" or "io.debezium.time.NanoTimestamp", Schema.Type.Long) => AvroMeaning.Nanoseconds,
        ("io.debezium.time.ZonedTimestamp", Schema.Type.String) => AvroMeaning.Microseconds,
        _ => AvroMeaning.Plain,
    };

    private static string? Property(Schema schema, string name) => schema.GetProperty(name)?.Trim('"');

    private static int Number(Schema schema, string name) =>
        int.TryParse(Property(schema, name), CultureInfo.InvariantCulture, out var number) ? number : 0;
}
