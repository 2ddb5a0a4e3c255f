using System.Text.Json;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>
/// The tables <c>orders</c> and <c>shops</c>, whose random changes Debezium sends to two hubs, and random queries over them.
/// With <c>isReference</c>, <c>shops</c> is a dataset instead.
/// </summary>
internal sealed class TwoTables(StreamBed bed, Random random, bool isReference)
{
    /// <summary>The two keys that every query's result has.</summary>
    public static readonly string[][] Keys = [["place", "name"], ["code"]];

    private readonly Dictionary<int, string>[] _rows = [[], []];
    private readonly bool[] _hasPrimaryKey = [random.Next(4) > 0 && !isReference, random.Next(4) > 0];

    public static IReadOnlyList<string> Hubs { get; } = ["trades", "events"];

    public bool HavePrimaryKeys => _hasPrimaryKey is [true, true];

    /// <summary>Inserts, updates or deletes a row.</summary>
    public void Change()
    {
        var table = random.Next(4) == 0 ? 1 : 0;
        var id = random.Next(1, table == 0 ? 30 : 6);
        var before = _rows[table].GetValueOrDefault(id);
        var after = before is not null && random.Next(4) == 0 ? null : table == 0
            ? $$"""{"id":{{id}},"shop":{{OrNull($"{random.Next(1, 7)}")}},"qty":{{OrNull($"{random.Next(1, 20)}")}},"note":"n"}"""
            : $$"""{"id":{{id}},"region":"{{"xyz"[random.Next(3)]}}","note":"n"}""";
        if (after is null) _rows[table].Remove(id);
        else _rows[table][id] = after;
        var op = before is null ? 'c' : after is null ? 'd' : 'u';
        Send(table, id, $$"""{"before":{{before ?? "null"}},"after":{{after ?? "null"}},"op":"{{op}}"}""");
    }

    /// <summary>Writes the dataset <c>shops</c> as the table is now, and lets so much time pass that a stream notices.</summary>
    public async Task PublishAsync()
    {
        await bed.WriteDatasetAsync("shops", "SELECT (j->>'id')::BIGINT AS id, j->>'region' AS region "
            + $"FROM (SELECT unnest('[{string.Join(',', _rows[1].Values)}]'::JSON::JSON[]) AS j)");
        bed.Time.Advance(TimeSpan.FromSeconds(5));
    }

    public void Truncate()
    {
        var table = random.Next(2);
        _rows[table].Clear();
        Send(table, 0, """{"before":null,"after":null,"op":"t"}""");
    }

    /// <summary>A query whose result has the columns place, name, code and v.</summary>
    public string Query()
    {
        // Totals that could be retracted, if the table stayed as it is.
        if (isReference && random.Next(2) == 0)
        {
            return $"select 0::bigint as place, region as name, region as code, {Pick("count(*)", "sum(qty)")}::bigint as v "
                + "from orders o join shops s on s.id = o.shop group by region";
        }

        var rows = Pick(
            "select o.id, o.shop, s.region, o.qty from orders o join shops s on s.id = o.shop",
            "select o.id, o.shop, coalesce(s.region, '-') as region, o.qty from orders o left join shops s on s.id = o.shop",
            "select o.id, s.id as shop, s.region, o.qty from shops s, orders o where s.id = o.shop and s.region <> 'z'",
            "select id, shop, '-' as region, qty from orders union all select id + 100, id, region, id from shops",
            "select id, shop, '-' as region, qty from orders where shop in (select id from shops where region <> 'x')",
            "select id, shop, '-' as region, qty from orders o anti join shops s on s.id = o.shop and s.region = 'x'",
            "select coalesce(o.id, 100 + s.id) as id, coalesce(o.shop, s.id) as shop, coalesce(region, '-') as region, qty "
                + "from orders o full join shops s on s.id = o.shop",
            "select s.id, s.id as shop, region, qty from shops s "
                + "join (select shop, max(qty) as qty from orders group by shop) on shop = s.id");
        var group = Pick("shop", "region");
        var (name, value) = ($"coalesce({group}::varchar, '-')", Pick(
            "count(*)", "sum(qty)", "min(qty)", "max(qty) + count(qty)", "count(distinct qty)", "2 * median(qty)", "floor(avg(qty))",
            "sum(qty::double) filter (id % 2 = 0)"));
        var result = Pick(
            "select id, region, id, qty from r",
            $"select 0, {name}, {name}, {value} from r group by {group}",
            $"select 0, {name}, {name}, {value} from r group by {group} having count(*) > 2",
            $"select row_number() over (partition by {group} order by qty desc, id) as n, {name}, id, qty from r qualify n <= 2",
            $"select n, '-', n, sum(v) from (select count(*) as n, {value} as v from r group by {group}) group by n",
            $"select id, {name}, id, sum(qty) over (partition by {group} order by id) from r",
            "select distinct qty // 5, region, region || qty // 5, 0 from r where qty > 0",
            "select id, region, id, qty from r order by qty desc, id limit 4");
        return $"with r as (from ({rows}){Pick("", "", " where qty > 4")}) "
            + $"select a::bigint as place, b as name, c::varchar as code, d::bigint as v from ({result}) t(a, b, c, d)";
    }

    public string Spec(string query, string sinks) => $$"""
        { "hub": "trades", "format": "debezium", "from": "earliest", {{PrimaryKey(0)}}
          "columns": { "id": "BIGINT", "shop": "BIGINT", "qty": "BIGINT", "note": "VARCHAR" },
          {{Shops}}
          "query": {{JsonSerializer.Serialize(query.Replace("orders", "trades", StringComparison.Ordinal))}}, "sinks": [{{sinks}}] }
        """;

    /// <summary>DuckDB's answer over the tables as they are now: an expression for each row, sorted.</summary>
    public List<string> Answer(string query, string row)
    {
        using var duck = new DuckDb();
        foreach (var (name, rows, columns) in ((string[])["orders", "shops"]).Zip(_rows, ["shop BIGINT, qty BIGINT", "region VARCHAR"]))
            duck.Run($"CREATE TABLE {name} AS SELECT unnest('[{string.Join(',', rows.Values)}]'::JSON::JSON[], max_depth := 1) AS j; "
                + $"CREATE OR REPLACE TABLE {name} AS SELECT "
                + string.Join(
                    ", ", $"id BIGINT, {columns}".Split(", ").Select(c => c.Split(' ')).Select(c => $"(j->>'{c[0]}')::{c[1]} AS {c[0]}"))
                + $" FROM {name}");
        return [.. duck.Rows($"SELECT {row} FROM ({query})").Select(values => (string)values[0]!).Order(StringComparer.Ordinal)];
    }

    private string Shops => isReference ? """ "tables": { "shops": "shops" }, """ : $$"""
        "join": { "shops": { "hub": "events", "format": "debezium", {{PrimaryKey(1)}}
                             "columns": { "id": "BIGINT", "region": "VARCHAR", "note": "VARCHAR" } } },
        """;

    private string PrimaryKey(int table) => _hasPrimaryKey[table] ? """ "primaryKey": ["id"], """ : "";

    private string OrNull(string value) => random.Next(8) == 0 ? "null" : value;

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    private void Send(int table, int id, string change)
    {
        bed.Time.Advance(TimeSpan.FromMilliseconds(1));
        bed.Hubs.Append(Hubs[table], id % bed.Hubs.Partitions, change);
    }
}
