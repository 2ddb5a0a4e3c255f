using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Spells lists, structs and maps as JSON in which every scalar is a string.</summary>
internal sealed class NestedSpeller : CellSpeller
{
    private readonly DuckDbType _type;
    private readonly List<CellSpeller> _children;
    private readonly Dictionary<string, int> _fields;

    public NestedSpeller(DuckDbType type, CellColumn column, ReadContext context)
        : base(column, context)
    {
        _type = type;
        _children = [.. type.Children.Select(child => For(child.Type, column with { Form = default }, context with { IsJson = true }))];
        _fields = type.Children.Index().Where(child => child.Item.Field is not null)
            .ToDictionary(child => child.Item.Field!, child => child.Index, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>A string as JSON.</summary>
    public static string Quote(ReadOnlySpan<char> text) =>
        $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    /// <summary>The object or array in a string; null if it has none.</summary>
    public static JsonElement? ParseOrNull(ReadOnlySpan<char> text)
    {
        if (text is not ['[' or '{', ..]) return null;
        try
        {
            return JsonElement.Parse(JsonRows.QuoteNonFinite(text.ToString()), JsonShape.Options);
        }
        catch (Exception e) when (e is JsonException or IndexOutOfRangeException)
        {
            return null;
        }
    }

    protected override string? Spell(CellKind kind, ReadOnlySpan<char> value)
    {
        var json = new StringBuilder();
        return (ParseOrNull(value) ?? PrintedList.ParseOrNull(value)) is { } parsed && TryWrite(parsed, json) ? json.ToString() : null;
    }

    private static bool TryWrite(CellSpeller speller, JsonElement value, StringBuilder json)
    {
        string? spelled = null;
        if (value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined))
        {
            if (speller is NestedSpeller nested) return nested.TryWrite(value, json);
            var cell = value.ValueKind switch
            {
                JsonValueKind.String => new Cell(CellKind.String, value.GetString()),
                JsonValueKind.Object or JsonValueKind.Array => new Cell(CellKind.Nested, value.GetRawText()),
                _ => new Cell(CellKind.Literal, value.GetRawText()),
            };
            if (!speller.TrySpell(cell, out spelled)) return false;
        }

        json.Append(spelled is null ? "null" : Quote(spelled));
        return true;
    }

    private bool TryWrite(JsonElement value, StringBuilder json) => (_type.Name, value.ValueKind) switch
    {
        ("LIST" or "ARRAY", JsonValueKind.Array) => TryWriteList(value, json),
        ("MAP", JsonValueKind.Object) => TryWriteMembers(value.EnumerateObject().Select(m => (m.Name, m.Value, _children[1])), json),
        ("STRUCT", JsonValueKind.Object) => TryWriteStruct(value, json),
        _ => false,
    };

    private bool TryWriteList(JsonElement value, StringBuilder json)
    {
        json.Append('[');
        foreach (var (index, item) in value.EnumerateArray().Index())
        {
            if (!TryWrite(_children[0], item, index == 0 ? json : json.Append(','))) return false;
        }

        json.Append(']');
        return true;
    }

    private bool TryWriteStruct(JsonElement value, StringBuilder json)
    {
        var values = new JsonElement[_children.Count];
        foreach (var member in value.EnumerateObject())
        {
            // A value would be lost if the type lacks its field, or the object has it twice.
            var hasPlace = _fields.TryGetValue(member.Name, out var field) && values[field].ValueKind == JsonValueKind.Undefined;
            if (hasPlace) values[field] = member.Value;
            else if (member.Value.ValueKind != JsonValueKind.Null) return false;
        }

        return TryWriteMembers(_type.Children.Select((child, i) => (child.Field!, values[i], _children[i])), json);
    }

    private static bool TryWriteMembers(IEnumerable<(string Name, JsonElement Value, CellSpeller Speller)> members, StringBuilder json)
    {
        json.Append('{');
        foreach (var (index, member) in members.Index())
        {
            json.Append(index == 0 ? "" : ",").Append(Quote(member.Name)).Append(':');
            if (!TryWrite(member.Speller, member.Value, json)) return false;
        }

        json.Append('}');
        return true;
    }
}
