using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Writes what follows the name in the statement that creates a source, a sink or a view over a source.</summary>
internal static class StreamDefinitionWriter
{
    public static string Write(ViewDefinition definition)
    {
        var options = definition.Stream!.ReadOptions();
        switch (definition.Stream.Kind)
        {
            case StreamPartKind.Source:
                var columns = options["columns"]!.AsObject().Select(column => $"  {SqlText.Name(column.Key)} {TypeOf(column.Value!)}");
                options.Remove("columns");
                return $" (\n{string.Join(",\n", columns)}\n){WithOptions.ToSql(options)}";
            case StreamPartKind.ViewSink:
                return $" {definition.Query}{WithOptions.ToSql(options)}";
            default:
                return $"{WithOptions.ToSql(options)} AS\n{definition.Query}";
        }
    }

    private static string TypeOf(JsonNode column) => column switch
    {
        JsonObject fields when (string?)fields["path"] is { } path => $"{fields["type"]} PATH {SqlText.Literal(path)}",
        JsonObject fields => $"{fields["type"]}",
        _ => $"{column}",
    };
}
