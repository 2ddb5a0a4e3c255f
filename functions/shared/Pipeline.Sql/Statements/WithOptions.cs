using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>
/// Reads and writes the fields of a stream's spec as SQL options: <c>WITH (state.max_keys = 5)</c> is <c>{"state": {"maxKeys": 5}}</c>.
/// </summary>
internal sealed class WithOptions(SqlTokens tokens)
{
    private const int MaxDepth = 4;

    private readonly JsonObject _fields = [];

    /// <summary>The WITH clause of some fields, after a space; empty for none.</summary>
    public static string ToSql(JsonObject fields) => fields.Count == 0 ? "" : $" WITH ({string.Join(", ", Assignments(fields, []))})";

    /// <summary>The name of the option that sets a field.</summary>
    public static string NameOf(IReadOnlyList<string> path) => string.Join('.', path.Select((part, i) =>
        NamesColumn(path, i) || !part.All(char.IsAsciiLetter) ? SqlText.Name(part) : JsonNamingPolicy.SnakeCaseLower.ConvertName(part)));

    /// <summary>Consumes the WITH clause, and returns all fields as JSON.</summary>
    public string Read()
    {
        tokens.Expect("WITH (");
        do
        {
            var path = ReadPath();
            tokens.Expect("=");
            Set(path, tokens.At("(") ? new JsonArray([.. tokens.List(ReadScalar)]) : ReadScalar());
        }
        while (tokens.Accept(","));
        tokens.Expect(")");
        return _fields.ToJsonString();
    }

    /// <summary>Sets a field that has no value yet.</summary>
    public void Set(IReadOnlyList<string> path, JsonNode value)
    {
        var parent = _fields;
        foreach (var name in path.SkipLast(1)) parent = (parent[name] ??= new JsonObject()) as JsonObject ?? throw SetTwice();
        if (!parent.TryAdd(path[^1], value)) throw SetTwice();

        SqlException SetTwice() => tokens.Error($"{NameOf(path)} is set twice. Remove one.");
    }

    public string ReadString() => tokens.Peek().StartsWith('\'') ? tokens.Name("") : throw tokens.Unexpected("a value in single quotes");

    private static bool NamesColumn(IReadOnlyList<string> path, int index) => index == 1 && path[0] is "properties" or "columns";

    private static IEnumerable<string> Assignments(JsonNode? value, IReadOnlyList<string> path)
    {
        Nesting.EnsureStack();
        return value switch
        {
            JsonObject fields => fields.SelectMany(field => Assignments(field.Value, [.. path, field.Key])),
            JsonArray items => [$"{NameOf(path)} = ({string.Join(", ", items.Select(Literal))})"],
            _ => [$"{NameOf(path)} = {Literal(value)}"],
        };
    }

    private static string Literal(JsonNode? value) =>
        value!.GetValueKind() == JsonValueKind.String ? SqlText.Literal((string)value!) : value.ToJsonString();

    // event_time, EVENT_TIME and eventTime are one option.
    private static string CamelCase(string name)
    {
        var words = JsonNamingPolicy.SnakeCaseLower.ConvertName(name).Split('_');
        return words[0] + string.Concat(words.Skip(1).Select(CultureInfo.InvariantCulture.TextInfo.ToTitleCase));
    }

    private List<string> ReadPath()
    {
        var path = new List<string>();
        do
        {
            // Flink puts the whole name into single quotes.
            var isString = tokens.Peek().StartsWith('\'');
            var name = tokens.Name("an option");
            foreach (var part in isString ? name.Split('.') : [name]) path.Add(NamesColumn(path, path.Count) ? part : CamelCase(part));
        }
        while (tokens.Accept("."));
        return path.Count <= MaxDepth ? path : throw tokens.Error($"The name of an option has at most {MaxDepth} parts.");
    }

    private JsonNode ReadScalar()
    {
        if (tokens.Accept("TRUE")) return true;
        if (tokens.Accept("FALSE")) return false;
        if (!decimal.TryParse(tokens.Peek(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
            return ReadString();
        tokens.Skip();
        return number;
    }
}
