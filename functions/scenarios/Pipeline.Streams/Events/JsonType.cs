using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The type of a column that a batch holds as JSON. It checks the values, as DuckDB's cast would round and guess.</summary>
internal abstract record JsonType
{
    /// <summary>The type that every value has.</summary>
    public static readonly JsonType Any = new JsonScalar("JSON");

    /// <summary>The type in DuckDB's dialect.</summary>
    public abstract string Sql { get; }

    /// <summary>The type as <c>json_transform</c> takes it.</summary>
    public abstract JsonNode Structure { get; }

    /// <summary>SQL that gives the value of a string with its JSON.</summary>
    public string FromString(string expression) =>
        Structure.ToJsonString() is var structure && structure.Contains('{', StringComparison.Ordinal)
            ? $"json_transform(CAST({expression} AS JSON), {SqlText.Literal(structure)})"
            : $"CAST(CAST({expression} AS JSON) AS {Sql})";

    /// <summary>Whether JSON is a value of this type.</summary>
    public bool Fits(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        try
        {
            return reader.Read() && Fits(ref reader) && !reader.Read();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Whether the value that a reader is at is null or of this type. If so, the reader is then at its last token.</summary>
    public bool Fits(ref Utf8JsonReader reader) => reader.TokenType == JsonTokenType.Null || FitsValue(ref reader);

    protected abstract bool FitsValue(ref Utf8JsonReader reader);
}

/// <summary>One of the <see cref="Names"/>.</summary>
internal sealed record JsonScalar(string Name) : JsonType
{
    public static readonly string[] Names = ["BOOLEAN", "BIGINT", "DOUBLE", "VARCHAR", "JSON"];

    public override string Sql => Name;

    public override JsonNode Structure => Name;

    protected override bool FitsValue(ref Utf8JsonReader reader) => Name switch
    {
        "BOOLEAN" => reader.TokenType is JsonTokenType.True or JsonTokenType.False,
        "BIGINT" => reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out _),
        "DOUBLE" when reader.TokenType == JsonTokenType.String =>
            reader.ValueTextEquals("NaN"u8) || reader.ValueTextEquals("Infinity"u8) || reader.ValueTextEquals("-Infinity"u8),
        "DOUBLE" => reader.TokenType == JsonTokenType.Number && reader.TryGetDouble(out var number) && double.IsFinite(number),
        "VARCHAR" => reader.TokenType == JsonTokenType.String,
        _ => reader.TrySkip(),
    };
}

/// <summary>An array.</summary>
internal sealed record JsonList(JsonType Element) : JsonType
{
    public override string Sql => $"{Element.Sql}[]";

    public override JsonNode Structure => new JsonArray(Element.Structure);

    protected override bool FitsValue(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartArray) return false;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (!Element.Fits(ref reader)) return false;
        }

        return true;
    }
}

/// <summary>An object. Its other fields are ignored, and those that it lacks are null.</summary>
internal sealed record JsonStruct(IReadOnlyList<(string Name, JsonType Type)> Fields) : JsonType
{
    public const int MaxFields = 64;

    public override string Sql => $"STRUCT({string.Join(", ", Fields.Select(own => $"{SqlText.Name(own.Name)} {own.Type.Sql}"))})";

    public override JsonNode Structure =>
        new JsonObject(Fields.Select(own => KeyValuePair.Create(own.Name, (JsonNode?)own.Type.Structure)));

    protected override bool FitsValue(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return false;
        Span<bool> isRead = stackalloc bool[MaxFields];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var index = 0;
            while (index < Fields.Count && !reader.ValueTextEquals(Fields[index].Name)) index++;
            reader.Read();
            var isKnown = index < Fields.Count;
            if ((isKnown && isRead[index]) || !(isKnown ? Fields[index].Type : Any).Fits(ref reader)) return false;
            if (isKnown) isRead[index] = true;
        }

        return true;
    }
}
