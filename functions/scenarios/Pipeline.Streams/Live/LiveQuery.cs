using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>A query over the events of a hub as they come: <c>SELECT … FROM stream('trades') …</c></summary>
/// <param name="Source">The name in quotes: a hub, or a stream that reads one.</param>
/// <param name="Sql">The query over the table <see cref="StreamSource.Table"/>, without its LIMIT.</param>
/// <param name="Limit">After how many rows it ends; null where it goes on.</param>
internal sealed record LiveQuery(string Source, string Sql, int? Limit)
{
    private const string Function = "stream";

    /// <summary>How such a query looks.</summary>
    public const string Advice = "Specify a hub or stream name in quotes, for example: select * from stream('trades') limit 20";

    /// <summary>Reads a query; null where it reads no stream.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="parameters">The values of its parameters.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="SqlException">It is no query, or does what makes no sense for events that are still to come.</exception>
    public static async Task<LiveQuery?> ReadAsync(string sql, IReadOnlyList<KeyValuePair<string, string>> parameters, CancellationToken cancellationToken)
    {
        if (!sql.Contains(Function, StringComparison.OrdinalIgnoreCase)) return null;
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseAsync(sql.Trim('\uFEFF'), parameters, cancellationToken);
        var calls = query.Everything().Where(n => n.Type() == "TABLE_FUNCTION" && IsCall(n.Object("function")!)).ToList();
        if (calls.Count == 0) return null;
        if (calls.Count > 1) throw Fault("A query can read only one stream", calls[1]);
        var table = calls[0];
        if (table.Object("function")!.Objects("children").ToList() is not [var argument] || argument.ConstantText() is not { } source) throw Fault(Advice, table);
        var limit = TakeLimit(query);
        var events = (await binder.Parser.ParseAsync($"SELECT 1 FROM {StreamSource.Table}", cancellationToken)).Object("from_table")!.Copy();
        events["alias"] = table.Text("alias") is { Length: > 0 } alias ? alias : source;
        events["column_name_alias"] = table["column_name_alias"]?.DeepClone();
        table.Become(events);
        return new LiveQuery(source, await binder.Parser.PrintAsync(query, cancellationToken), limit);

        int? TakeLimit(JsonObject select)
        {
            var modifiers = select["modifiers"] as JsonArray ?? [];
            if (modifiers.OfType<JsonObject>().FirstOrDefault(m => m.Type() == "LIMIT_MODIFIER") is not { } modifier) return null;
            modifiers.Remove(modifier);
            return modifier["offset"] is null && modifier.Object("limit").WholeNumber() is { } number and > 0 and <= int.MaxValue ? (int)number
                : throw Fault("LIMIT ends the query after that many rows: it must be a positive integer, without OFFSET", modifier);
        }

        SqlException Fault(string message, JsonObject node) => new(SqlErrorKind.Forbidden, message + ".", SqlPosition.Of(node, sql));
    }

    private static bool IsCall(JsonObject function) => string.Equals(function.Text("function_name"), Function, StringComparison.OrdinalIgnoreCase);
}
