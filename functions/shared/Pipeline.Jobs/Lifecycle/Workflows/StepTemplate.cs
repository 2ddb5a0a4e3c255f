using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Jobs;

/// <summary>
/// Applies parameters to a step's spec. In ordinary fields <c>${name}</c> is replaced. SQL refers to them as <c>$name</c> and gets them
/// as constants, so that no value can become SQL code.
/// </summary>
/// <param name="values">The workflow's parameters and the step's <c>forEach</c> variables.</param>
/// <param name="used">Collects the names that were referenced.</param>
/// <param name="faults">Collects errors.</param>
internal sealed partial class StepTemplate(IReadOnlyDictionary<string, JsonElement> values, ISet<string> used, List<SpecFault> faults)
{
    // Characters inserted so far: a small spec must not expand without bound.
    private long _inserted;

    /// <summary>The names of the parameters that SQL references, outside its strings and comments.</summary>
    public static IEnumerable<string> ParametersOf(string sql) =>
        SqlToken().Matches(sql).Select(token => token.Groups["name"].Value).Where(name => name.Length > 0)
            .Distinct(StringComparer.OrdinalIgnoreCase);

    /// <summary>The names that a text has as <c>${name}</c>.</summary>
    public static IEnumerable<string> PlaceholdersOf(string text) =>
        Placeholder().Matches(text).Where(match => !match.Groups["escape"].Success).Select(match => match.Groups["name"].Value);

    /// <summary>Whether a parameter or variable may have this name.</summary>
    public static bool IsName(string name) => Name().IsMatch(name);

    /// <summary>Returns the spec of the step's job.</summary>
    public JsonObject Apply(IEnumerable<JsonProperty> step, string pointer)
    {
        var spec = new JsonObject();
        string? query = null;
        foreach (var field in step)
        {
            var at = $"{pointer}/{SpecReader.Escape(field.Name)}";
            if (field.Name == "query")
                RejectPlaceholders(query = Lines(field.Value), at);
            // A nested workflow has parameters of its own, and a simulation's "steps" is a number.
            var isLiteral = field.Name is "query" or "kind" || (field.Name is "steps" or "backfill" && IsObject(field.Value));
            spec[field.Name] = isLiteral ? Copy(field.Value) : Fill(field.Value, at);
        }
        if (query is not null)
            Bind(spec, query);
        return spec;
    }

    /// <summary>Replaces the placeholders in a value. A string that is a single placeholder takes the type of its parameter.</summary>
    public JsonNode? Fill(JsonElement value, string pointer)
    {
        Nesting.EnsureStack();
        return value.ValueKind switch
        {
            JsonValueKind.Object => new JsonObject(value.EnumerateObject().Select(
                field => KeyValuePair.Create(field.Name, Fill(field.Value, $"{pointer}/{SpecReader.Escape(field.Name)}")))),
            JsonValueKind.Array => new JsonArray([.. value.EnumerateArray().Select((item, i) => Fill(item, $"{pointer}/{i}"))]),
            JsonValueKind.String when pointer.EndsWith("/data/where", StringComparison.Ordinal) => FillSql(value.GetString()!, pointer),
            JsonValueKind.String => Fill(value.GetString()!, pointer),
            _ => Copy(value),
        };
    }

    private JsonNode? Fill(string text, string pointer)
    {
        if (Placeholder().Match(text) is { Success: true } whole && whole.Length == text.Length && !whole.Groups["escape"].Success)
            return Find(whole.Groups["name"].Value, pointer) is { } typed ? Copy(typed) : text;
        return Placeholder().Replace(text, match =>
        {
            if (match.Groups["escape"].Success)
                return match.Value[1..];
            var value = Find(match.Groups["name"].Value, pointer);
            if (value is { ValueKind: JsonValueKind.Array or JsonValueKind.Object or JsonValueKind.Null })
                faults.Add(new SpecFault(pointer, $"{match.Value} is {SpecValue.Kind(value.Value)} and cannot be part of a string."));
            return value is { ValueKind: JsonValueKind.String } ? value.Value.GetString()! : value?.GetRawText() ?? match.Value;
        });
    }

    // A training's condition has no "parameters" of its own.
    private string FillSql(string sql, string pointer)
    {
        RejectPlaceholders(sql, pointer);
        return SqlToken().Replace(sql, token =>
            token.Groups["name"].Success && Find(token.Groups["name"].Value, pointer) is { } value
                && SqlParameters.Constant(value) is { } constant ? $"({constant})" : token.Value);
    }

    // A job rejects parameters that its query does not use, so it gets only those that it does. Its own come first.
    private void Bind(JsonObject spec, string query)
    {
        foreach (var name in ParametersOf(query))
        {
            if (values.Keys.FirstOrDefault(key => Same(key, name)) is { } known
                && (spec["parameters"] ??= new JsonObject()) is JsonObject own
                && !own.Any(parameter => Same(parameter.Key, name)))
                own[known] = Copy(Find(known, "")!.Value);
        }
    }

    private void RejectPlaceholders(string sql, string pointer)
    {
        if (Placeholder().Matches(sql).Select(match => match.Groups["name"].Value).FirstOrDefault(values.ContainsKey) is { } name)
            faults.Add(new SpecFault(pointer, $"Values are not pasted into SQL. Write ${name}, without quotes, instead of ${{{name}}}."));
    }

    private JsonElement? Find(string name, string pointer)
    {
        if (!values.TryGetValue(name, out var value))
        {
            // In a program's arguments, it is a variable of a shell.
            if (pointer.Split('/') is ["", "steps", _, "command", not "0"])
                return null;
            faults.Add(new SpecFault(pointer,
                $"There is no parameter '{name}'.{NearestName.Hint(name, values.Keys)} Add it to the workflow's \"parameters\"."));
            return null;
        }
        used.Add(name);
        if ((_inserted += value.GetRawText().Length) > SpecJson.MaxBytes)
            throw new SpecException("/parameters", $"With its parameters, a step is larger than {ByteSize.Format(SpecJson.MaxBytes)}.");
        return value;
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    private static bool IsObject(JsonElement value) => value.ValueKind == JsonValueKind.Object;

    private static JsonNode? Copy(JsonElement value) => JsonSerializer.SerializeToNode(value);

    private static string Lines(JsonElement query) =>
        query.ValueKind == JsonValueKind.Array ? string.Join('\n', query.EnumerateArray()) : query.ToString();

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,63}\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"(?<escape>\$)?\$\{(?<name>\w+)\}")]
    private static partial Regex Placeholder();

    // A string, a quoted identifier, a comment or a parameter. What is not closed extends to the end, which keeps the scan linear.
    [GeneratedRegex("""
        \b[eE]'(?>\\.|''|[^'\\])*'? | '[^']*'? | "[^"]*"? | --[^\n]* | /\*.*?(\*/|\z)
        | (?<!\w)\$(?<tag>\w*)\$.*?(\$\k<tag>\$|\z) | (?<!\w)\$(?<name>[A-Za-z_]\w*)
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex SqlToken();
}
