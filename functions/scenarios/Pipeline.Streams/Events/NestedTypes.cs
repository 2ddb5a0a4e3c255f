using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Parses the types of structs and arrays, and infers them from events.</summary>
internal static class NestedTypes
{
    private const int MaxDepth = 8;

    /// <summary>The length of the longest type that a spec may have.</summary>
    public const int MaxLength = 4_000;

    private static readonly JsonType s_double = new JsonScalar("DOUBLE");

    /// <summary>Reads <c>STRUCT(a INT)[]</c>, or Flink's and Spark's <c>ARRAY&lt;ROW&lt;a INT&gt;&gt;</c>; null for other types.</summary>
    public static JsonType? Parse(string type)
    {
        var tokens = new SqlTokens(type.Replace('`', '"'));
        return Parse(tokens, 0) is { } parsed and not JsonScalar && tokens.AtEnd ? parsed : null;
    }

    /// <summary>The types of those fields of JSON events that are always objects, or always arrays.</summary>
    public static Dictionary<string, string> Infer(IEnumerable<StreamEvent> events)
    {
        var fields = new List<JsonProperty>();
        foreach (var record in events.SelectMany(one => EventBodies.Records(one.Body, StreamFormat.Json) ?? [one.Body]))
        {
            try
            {
                if (JsonElement.Parse(record.Span) is { ValueKind: JsonValueKind.Object } root) fields.AddRange(root.EnumerateObject());
            }
            catch (JsonException)
            {
                // Others say what the columns are.
            }
        }

        return fields.GroupBy(field => field.Name, field => field.Value, StringComparer.OrdinalIgnoreCase)
            .Select(field => (field.Key, Type: Infer(field, 0))).Where(field => field.Type is not JsonScalar)
            .ToDictionary(field => field.Key, field => field.Type.Sql.Length <= MaxLength ? field.Type.Sql : JsonType.Any.Sql);
    }

    private static JsonType Infer(IEnumerable<JsonElement> all, int depth)
    {
        Nesting.EnsureStack();
        var values = all.Where(value => value.ValueKind != JsonValueKind.Null).ToList();
        var kinds = values.Select(value => value.ValueKind == JsonValueKind.False ? JsonValueKind.True : value.ValueKind).Distinct();
        return kinds.ToList() switch
        {
            [JsonValueKind.True] => new JsonScalar("BOOLEAN"),
            [JsonValueKind.String] => new JsonScalar("VARCHAR"),
            [JsonValueKind.Number] => values.TrueForAll(value => value.TryGetInt64(out _)) ? new JsonScalar("BIGINT") : s_double,
            [JsonValueKind.Array] when depth < MaxDepth => new JsonList(Infer(values.SelectMany(list => list.EnumerateArray()), depth + 1)),
            [JsonValueKind.Object] when depth < MaxDepth => StructOf([.. values.SelectMany(value => value.EnumerateObject())
                .GroupBy(field => field.Name, field => field.Value).Select(field => (field.Key, Infer(field, depth + 1)))]) ?? JsonType.Any,
            _ => JsonType.Any,
        };
    }

    // Null for what is rather a map, and for names that SQL cannot tell apart.
    private static JsonStruct? StructOf(List<(string Name, JsonType Type)> fields) =>
        fields.Count is > 0 and <= JsonStruct.MaxFields
        && fields.TrueForAll(field => field.Name.Length > 0 && !field.Name.Any(c => c == '`' || char.IsControl(c)))
        && fields.DistinctBy(field => field.Name, StringComparer.OrdinalIgnoreCase).Count() == fields.Count ? new JsonStruct(fields) : null;

    private static JsonType? Parse(SqlTokens tokens, int depth)
    {
        Nesting.EnsureStack();
        if (depth > MaxDepth) return null;
        JsonType? type;
        if (tokens.Accept("ARRAY <"))
            type = Parse(tokens, depth + 1) is { } element && tokens.Accept(">") ? new JsonList(element) : null;
        else if (tokens.Accept("STRUCT") || tokens.Accept("ROW"))
            type = ParseStruct(tokens, depth);
        else
            type = ParseScalar(tokens);
        while (type is not null && depth++ <= MaxDepth && tokens.Accept("[ ]")) type = new JsonList(type);
        return type;
    }

    private static JsonStruct? ParseStruct(SqlTokens tokens, int depth)
    {
        var close = tokens.At("<") ? ">" : ")";
        if (!tokens.Accept("<") && !tokens.Accept("(")) return null;
        var fields = new List<(string, JsonType)>();
        do
        {
            if (!tokens.AtName) return null;
            var name = tokens.ColumnName();
            tokens.Accept(":");
            if (Parse(tokens, depth + 1) is not { } type) return null;
            fields.Add((name, type));
        }
        while (tokens.Accept(","));
        return tokens.Accept(close) ? StructOf(fields) : null;
    }

    private static JsonScalar? ParseScalar(SqlTokens tokens)
    {
        var name = "";
        for (var depth = tokens.Depth; tokens.AtName || tokens.At("(") || name.Count('(') > name.Count(')'); tokens.Skip())
        {
            if (tokens.Depth < depth) return null;
            name += tokens.Peek();
        }

        return EventTypeNames.Normalize(name) is var normal && JsonScalar.Names.Contains(normal) ? new JsonScalar(normal) : null;
    }
}
