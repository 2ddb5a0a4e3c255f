using System.Text.Json.Nodes;

namespace Pipeline.Streams;

/// <summary>Writes the fields of a schema as the <c>columns</c> of a spec.</summary>
internal static class SchemaColumns
{
    /// <summary>How many fields of a schema are looked at.</summary>
    public const int MaxFields = 2_000;

    /// <summary>How deep a column's field may be nested.</summary>
    public const int MaxDepth = 8;

    private const int MaxColumns = 300;

    private static readonly string[] s_builtIn =
        [EventBatch.EnqueuedTimeColumn, EventBatch.SequenceNumberColumn, EventTimes.Column, "window_start", "window_end"];

    /// <summary>The columns. Nested fields are named <c>outer_inner</c>, and a name that is taken gets a trailing underscore.</summary>
    /// <param name="fields">The fields that are not records themselves.</param>
    /// <param name="source">The source's object in the spec.</param>
    /// <exception cref="FormatException">There are none, or too many.</exception>
    public static JsonObject ToSpec(IReadOnlyList<StreamColumn> fields, JsonObject source)
    {
        // The columns of a change event are those of its row.
        if (source["format"]?.ToString() == "debezium")
            fields =
                [.. fields.Where(field => field.Path is ["after", _, ..]).Select(field => field with { Path = [.. field.Path.Skip(1)] })];
        if (fields.Count is 0 or > MaxColumns)
            throw new FormatException(
                $"The schema has {(fields.Count == 0 ? "no" : $"more than {MaxColumns}")} fields. Specify 'columns'.");
        var taken = new HashSet<string>(s_builtIn, StringComparer.OrdinalIgnoreCase);
        if (source["eventTime"] is null or JsonValue
            && source["eventTime"]?.ToString().All(c => char.IsLetterOrDigit(c) || c == '_') != false)
            taken.Remove(EventTimes.Column);
        taken.UnionWith((source["properties"] as JsonObject ?? []).Select(property => property.Key));
        var columns = new JsonObject();
        foreach (var field in fields)
        {
            var name = string.Join('_', field.Path);
            while (!taken.Add(name))
                name += "_";
            columns[name] = field.Path is [var only] && only == name
                ? field.Type
                : new JsonObject { ["type"] = field.Type, ["path"] = "$" + string.Concat(field.Path.Select(Step)) };
        }

        return columns;
    }

    private static string Step(string name) => name.AsSpan().ContainsAny('.', '[') ? $"['{name}']" : $".{name}";
}
