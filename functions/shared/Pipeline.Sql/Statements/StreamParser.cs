using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Parses CREATE SOURCE and CREATE SINK. Both define a name as a plain view does.</summary>
internal sealed class StreamParser(SqlTokens tokens)
{
    private static readonly Dictionary<string, string> s_units = new()
    {
        ["MILLISECOND"] = "ms",
        ["SECOND"] = "s",
        ["MINUTE"] = "m",
        ["HOUR"] = "h",
        ["DAY"] = "d",
    };

    private static readonly string[] s_afterType = [",", "PATH", "PRIMARY KEY", "NOT NULL", "DEFAULT", "METADATA"];

    private readonly WithOptions _options = new(tokens);

    /// <summary>Reads what follows a source's name: <c>(page string, time timestamp) with (hub = 'clicks')</c>.</summary>
    public CatalogStatement Source(CatalogStatement head)
    {
        if (tokens.Accept("("))
        {
            do Element();
            while (tokens.Accept(","));
            tokens.Expect(")");
        }

        return head with { Stream = new StreamPart(StreamPartKind.Source, _options.Read()), Query = "SELECT 1" };
    }

    /// <summary>Reads what follows a sink's name: <c>from per_page with (…)</c>, or <c>with (…) as select …</c>.</summary>
    public CatalogStatement Sink(CatalogStatement head)
    {
        if (tokens.Accept("FROM"))
        {
            var query = $"FROM {SqlText.Name(tokens.TableName())}";
            return head with { Stream = new StreamPart(StreamPartKind.ViewSink, _options.Read()), Query = query };
        }

        if (!tokens.At("WITH")) throw tokens.Unexpected("FROM and a materialized view, or WITH (…) AS and a query");
        var part = new StreamPart(StreamPartKind.QuerySink, _options.Read());
        tokens.Expect("AS");
        return head with { Stream = part, Query = tokens.Until("a query").Text };
    }

    private void Element()
    {
        if (tokens.Accept("PRIMARY KEY")) PrimaryKey(tokens.List(tokens.ColumnName));
        else if (tokens.Accept("WATERMARK FOR")) Watermark();
        else Column();
    }

    private void Column()
    {
        var name = tokens.ColumnName();
        if (tokens.At("AS")) throw tokens.Unsupported("A computed column", "Compute it in the view, or give event_time an expression.");
        var type = tokens.Until("a type", s_afterType).Text;
        // The commas of ROW<a INT, b INT> do not end the column.
        while (type.Count('<') > type.Count('>') && tokens.Accept(",")) type += $", {tokens.Until("a field", s_afterType).Text}";
        JsonNode column = tokens.Accept("PATH") ? new JsonObject { ["type"] = type, ["path"] = _options.ReadString() } : type;
        _options.Set(["columns", name], column);
        if (tokens.Accept("PRIMARY KEY")) PrimaryKey([name]);
        if (tokens.At("METADATA")) throw tokens.Unsupported("METADATA", "Write properties.COLUMN = 'PROPERTY' among the options.");
        if (tokens.Peek() is "NOT" or "DEFAULT")
            throw tokens.Unsupported("A constraint or default of a source", "A missing field is null: handle that in the view.");
    }

    private void PrimaryKey(List<string> columns)
    {
        _options.Set(["primaryKey"], new JsonArray([.. columns.Select(column => (JsonNode)column)]));
        tokens.Accept("NOT ENFORCED");
    }

    // WATERMARK FOR time AS time - INTERVAL '5' SECOND
    private void Watermark()
    {
        var column = tokens.ColumnName();
        tokens.Expect("AS");
        if (!SqlNames.Same(tokens.ColumnName(), column)) throw InvalidWatermark();
        _options.Set(["eventTime"], column);
        if (!tokens.Accept("- INTERVAL")) return;
        var words = tokens.Until("an interval", ",").Text.ToUpperInvariant().Split(['\'', ' '], StringSplitOptions.RemoveEmptyEntries);
        if (words is not [var count, var word] || !s_units.TryGetValue(word.TrimEnd('S'), out var unit)) throw InvalidWatermark();
        _options.Set(["watermark", "delay"], count + unit);
    }

    private SqlException InvalidWatermark() => tokens.Error("Write a watermark as in WATERMARK FOR time AS time - INTERVAL '5' SECOND.");
}
