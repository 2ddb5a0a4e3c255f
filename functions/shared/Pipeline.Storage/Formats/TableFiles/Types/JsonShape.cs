using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What the JSON values at one path of a column can be: objects with fields, arrays, or scalars.</summary>
internal sealed class JsonShape
{
    // Objects with more keys, all of one type, are maps.
    private const int MaxUniformFields = 200;
    private const int MaxFields = 1_000;

    // It holds any value as it was written.
    private const string Json = "JSON";

    private OrderedDictionary<string, JsonShape>? _fields;
    private JsonShape? _furtherFields;
    private JsonShape? _element;
    private TextColumn? _scalars;
    private bool _hasText;

    /// <summary>The options with which nested values are parsed.</summary>
    public static JsonDocumentOptions Options { get; } = new() { MaxDepth = Nesting.MaxDepth + 1, AllowTrailingCommas = true };

    private bool IsEmpty => _fields is null && _element is null && _scalars is null;

    /// <summary>Adds an object or array, which the reader has validated.</summary>
    public void Add(ReadOnlySpan<char> json) => Add(JsonElement.Parse(json, Options));

    /// <summary>The SQL type that holds the values.</summary>
    /// <param name="infer">Gives the type of scalars.</param>
    public string TypeOf(Func<TextColumn, TextForm> infer) => (_fields, _element, _scalars) switch
    {
        ({ } fields, null, null) => ObjectType(fields, infer),
        (null, { } element, null) => $"{element.TypeOf(infer)}[]",
        (null, null, { } scalars) => ScalarType(scalars, infer),
        _ => Json,
    };

    private void Add(JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                _fields ??= [];
                foreach (var property in value.EnumerateObject()) Field(_fields, property.Name).Add(property.Value);
                break;
            case JsonValueKind.Array:
                _element ??= new JsonShape();
                foreach (var item in value.EnumerateArray()) _element.Add(item);
                break;
            case JsonValueKind.String:
                AddString(value.GetString()!);
                break;
            case not JsonValueKind.Null:
                (_scalars ??= new TextColumn(TextOptions.None)).Add(new Cell(CellKind.Literal, value.GetRawText()));
                break;
        }
    }

    // Nested strings become only what JSON has no literal for: ISO dates, times, UUIDs, and numbers that are not finite.
    private void AddString(string text)
    {
        _scalars ??= new TextColumn(TextOptions.None);
        _hasText |= text is not ([_, _, _, _, '-', _, _, '-', ..] or [_, _, ':', _, _, ':', _, _])
            && !Guid.TryParseExact(text, "D", out _) && !TextNumbers.IsInfinity(text) && !TextNumbers.IsNaN(text);
        if (!_hasText) _scalars.Add(new Cell(CellKind.String, text));
    }

    private JsonShape Field(OrderedDictionary<string, JsonShape> fields, string name)
    {
        if (fields.TryGetValue(name, out var field)) return field;
        if (fields.Count == MaxFields) return _furtherFields ??= new JsonShape();
        return fields[name] = new JsonShape();
    }

    private string ScalarType(TextColumn scalars, Func<TextColumn, TextForm> infer)
    {
        var form = _hasText ? default : infer(scalars);
        return form.Type == TextType.Text && scalars.HasLiterals ? Json : form.SqlType;
    }

    private string ObjectType(OrderedDictionary<string, JsonShape> fields, Func<TextColumn, TextForm> infer)
    {
        var types = fields.Select(field => (field.Key, field.Value.IsEmpty, Type: field.Value.TypeOf(infer))).ToList();
        var valueTypes = types.Where(field => !field.IsEmpty).Select(field => field.Type).ToHashSet();
        if (_furtherFields is { IsEmpty: false }) valueTypes.Add(_furtherFields.TypeOf(infer));
        var canBeStruct = types.Count > 0 && _furtherFields is null && !fields.ContainsKey("")
            && fields.Keys.Distinct(StringComparer.OrdinalIgnoreCase).Count() == types.Count;
        return canBeStruct && (types.Count <= MaxUniformFields || valueTypes.Count > 1)
            ? $"STRUCT({string.Join(", ", types.Select(field => $"{SqlText.Name(field.Key)} {field.Type}"))})"
            : $"MAP(VARCHAR, {(valueTypes.Count == 1 ? valueTypes.First() : Json)})";
    }
}
