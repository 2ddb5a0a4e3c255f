using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Says which fields of a spec each kind of statement may set, and words errors in a spec as errors in its statement.</summary>
internal static class PartOptions
{
    /// <summary>The options of a view, or of a sink with a query, that concern its whole stream.</summary>
    public static readonly string[] OfStream =
        ["from", "watermark", "late", "state", "score", "process", "emptyWindows", "keepStaleRows", "allowDataLoss", "latency"];

    private static readonly string[] s_ofView = [.. OfStream, "partitionBy", "timeColumn", "compression", "key"];

    private static readonly string[] s_ofSource =
    [
        "hub", "kafka", "topic", "registry", "format", "columns", "properties", "pseudonyms", "eventTime", "partitionKey", "primaryKey",
        "watermark", "deduplicate",
    ];

    /// <summary>Checks the names of the options, and makes a list of a single column where a spec has a list.</summary>
    /// <exception cref="SpecException">An option does not belong to this kind.</exception>
    public static StreamPart Normalize(StreamPart part)
    {
        var options = part.ReadOptions();
        if (part.Kind == StreamPartKind.Source) EnsureAmong(s_ofSource, options, part);
        if (part.Kind == StreamPartKind.View) EnsureAmong(s_ofView, options, part);
        foreach (var field in (string[])["pseudonyms", "partitionKey", "primaryKey"]) MakeList(options, field);
        if (options["deduplicate"] is JsonObject deduplicate) MakeList(deduplicate, "by");
        foreach (var section in new[] { options["process"], options["alert"] }.OfType<JsonObject>()) MakeList(section, "key");
        if (!options.ContainsKey("hub") && !options.ContainsKey("topic")) MakeList(options, "key");
        return part with { Options = options.ToJsonString() };
    }

    /// <summary>The errors of a lowered spec, at the statement and with the names of its options.</summary>
    public static SpecException InStatement(SpecException error, string context = "") => new(
        [.. error.Faults.Select(fault => fault with { Pointer = "/query", Detail = context + PlaceOf(fault.Pointer) + fault.Detail })],
        error.Type);

    private static string PlaceOf(string pointer) => pointer.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
    {
        [] or ["query" or "tables", ..] or ["sinks"] or ["sinks", _] => "",
        ["columns", var column, ..] => $"Column {column}: ",
        ["sinks" or "join", _, .. var path] => $"Option {WithOptions.NameOf(path)}: ",
        var path => $"Option {WithOptions.NameOf(path)}: ",
    };

    private static void EnsureAmong(string[] known, JsonObject options, StreamPart part)
    {
        if (options.Select(option => option.Key).Except(known).FirstOrDefault() is not { } unknown) return;
        var names = known.Where(field => field != "columns").Select(field => WithOptions.NameOf([field])).ToList();
        var name = WithOptions.NameOf([unknown]);
        throw new SpecException("",
            $"A {part.Noun()} has no option {name}.{NearestName.Hint(name, names)} It has {string.Join(", ", names)}.");
    }

    private static void MakeList(JsonObject options, string field)
    {
        if (options[field] is JsonValue single) options[field] = new JsonArray(single.DeepClone());
    }
}
