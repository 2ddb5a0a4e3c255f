using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Turns each live view whose changelog a stream reads into a source, and a plain view that restores its columns.</summary>
internal static class ViewSources
{
    private const string Table = "changelog";

    /// <summary>All parts as one of them sees them.</summary>
    public static Dictionary<string, ViewDefinition> For(string reader, IReadOnlyDictionary<string, ViewDefinition> parts)
    {
        var seen = parts.ToDictionary();
        foreach (var input in parts[reader].Stream!.ViewInputs ?? [])
        {
            var hub = ViewHub.NameOf(input.View);
            var source = new StreamPart(StreamPartKind.Source, OptionsOf(input).ToJsonString()) { Hubs = [hub] };
            var values = input.Columns.Select(column => column.Name == input.EventTime ? SqlText.Name(column.Name) : Restore(column));
            var query = $"SELECT {string.Join(", ", values)} FROM {Table}";
            seen[hub] = new ViewDefinition("", new Dictionary<string, string>()) { Stream = source };
            seen[input.View] = new ViewDefinition(query, new Dictionary<string, string> { [Table] = hub })
            {
                Stream = new StreamPart(StreamPartKind.PlainView),
            };
        }

        return seen;
    }

    private static JsonObject OptionsOf(ViewInput input)
    {
        var columns = new JsonObject();
        foreach (var column in input.Columns.Where(column => column.Name != input.EventTime))
        {
            columns[EventName(column)] = EventName(column) == column.Name ? EventType(column)
                : new JsonObject { ["type"] = EventType(column), ["path"] = $"$.{column.Name}" };
        }

        var options = new JsonObject { ["view"] = input.View, ["appendOnly"] = input.IsAppendOnly, ["columns"] = columns };
        if (input.EventTime is { } time) (options["eventTime"], columns[time]) = (time, "TIMESTAMP");
        return options;
    }

    private static string Restore(ColumnSchema column)
    {
        var value = SqlText.Name(EventName(column));
        return $"{(EventType(column) == column.Type ? value : $"CAST({value} AS {column.Type})")} AS {SqlText.Name(column.Name)}";
    }

    private static string EventName(ColumnSchema column) =>
        StreamSpecReader.Reserved.Contains(column.Name, StringComparer.OrdinalIgnoreCase) ? $"{column.Name} (stored)" : column.Name;

    // Events lack most types, and values such as NaN and infinity. Text holds all of them exactly.
    private static string EventType(ColumnSchema column) => column.Type switch
    {
        "BOOLEAN" => column.Type,
        "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" => "BIGINT",
        _ => "VARCHAR",
    };
}
