using System.Text.Json;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Changing;

/// <summary>
/// Queries of several steps over three sources of plain events give DuckDB's rows, however partitions lag and hosts restart.
/// </summary>
[Trait("Tier", "Full")]
public sealed class MultiStepQueryTests : IAsyncLifetime
{
    private const string Counts = "select lot, window_start as s, window_end as e, count(*) as n from offers group by lot, ";
    private const string Tens = Counts + "tumble(t, '10 seconds')";
    private const string Hops = Counts + "hop(t, '5 seconds', '20 seconds')";
    private const string Totals = "with c as (select lot, count(*) as n from offers group by lot)";
    private const string InTime = "from lots l, offers o where l.id = o.lot and o.t between l.t and l.t + to_seconds(l.lasts)";

    private static readonly Dictionary<string, string> s_columns = new()
    {
        ["offers"] = "id BIGINT, lot BIGINT, buyer BIGINT, amount BIGINT, t TIMESTAMP",
        ["lots"] = "id BIGINT, owner BIGINT, kind BIGINT, lasts BIGINT, t TIMESTAMP",
        ["members"] = "id BIGINT, town VARCHAR, t TIMESTAMP",
    };

    private readonly StreamBed _bed = new(partitions: 2);
    private readonly DuckDb _duck = new();
    private StreamHost _host = null!;

    public async ValueTask InitializeAsync() => await Task.FromResult(_host = NewHost());

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _duck.Dispose();
        _bed.Dispose();
    }

    [Theory]
    [InlineData("select m.town, l.id from lots l join members m on l.owner = m.id where l.kind = 1 and m.town in ('a', 'b')",
        "stores every")]
    [LongData("select l.*, m.town from lots l left join members m on l.owner = m.id and m.town <> 'a'", "stores every")]
    [LongData("select o.id, town, kind from offers o join members m on m.id = o.buyer join lots l on l.owner = o.buyer", "stores every")]
    [LongData("select a.id from offers a natural join offers b", "stores every")]
    [LongData($"select kind, avg(best) from (select max(o.amount) as best, l.kind {InTime} group by l.id, l.kind) group by kind",
        "stores")]
    [LongData("select owner, avg(amount) over (partition by owner order by t, id rows between 2 preceding and current row) from "
        + $"(select l.id, owner, amount, o.t, row_number() over (partition by l.id order by amount desc, o.id) as r {InTime}) where r <= 1",
        "stores every")]
    [LongData("select * from (select *, row_number() over (partition by buyer, lot order by t desc) as r from offers) where r = 1",
        "stores the top events")]
    [LongData("select * from (select *, row_number() over (partition by lot order by amount desc, id) as r from offers) where r <= 3",
        "stores the top events")]
    [InlineData("select id, amount from offers order by amount desc, id limit 5", "stores the top events")]
    [LongData("select id, 'offer' from offers where amount > 50 union all select id, town from members", "each partition independently")]
    [LongData("select who, count(*) from (select buyer as who from offers union all select owner from lots) group by who", "stores")]
    [LongData($"select a.lot, a.n from ({Hops}) a join (select max(n) as most, s, e from ({Hops}) group by s, e) b "
        + "on a.s = b.s and a.e = b.e and a.n >= b.most", "as each closes")]
    [LongData("select m.id, m.s from (select id, window_start as s from members group by id, tumble(t, '30 seconds')) m join "
        + "(select owner, window_start as s from lots group by owner, tumble(t, '30 seconds')) l on m.id = l.owner and m.s = l.s",
        "as each closes")]
    [LongData("select window_end, count(*) from (select t from offers union all select t from lots) group by tumble(t, '20 seconds')",
        "as each closes")]
    [LongData("select o.id from offers o join (select max(amount) as most, window_end as e from offers group by tumble(t, '10 seconds')) "
        + "on amount = most where t between e - interval 10 seconds and e", "stores every")]
    [LongData("select lot, count(distinct (buyer, amount > 50)) from offers group by lot, tumble(t, '10 seconds')", "as each closes")]
    [LongData($"select lot, max(n), count(*) from ({Tens}) group by lot", "")]
    [InlineData($"{Totals} select lot, if(n % 2 = 0, 'a', 'A') collate nocase as v from c where v = 'A'", "reads all rows")]
    [LongData($"{Totals} select lot, n from c order by columns('^n') desc, lot limit (select 2)", "reads all rows")]
    [LongData($"select s, n, ('L' || lot) collate nocase as v from ({Tens}) where v <> 'l1'", "")]
    [LongData($"select s, max(n) from ({Hops}) group by rollup (s)", "")]
    [LongData($"select lot, n - lag(n) over (partition by lot order by s) from ({Tens})", "")]
    [LongData($"select * from ({Tens}) order by n desc, s, lot limit 3", "")]
    [LongData("select a.lot, count(*), count(b.id) from offers a left join offers b on a.id = b.id + 1 and a.lot = b.lot "
        + "group by a.lot, tumble(a.t, '1 minute')", "stores every")]
    [InlineData("select id from lots l where not exists (from offers o where o.lot = l.id and o.amount > 80 + l.kind)", "stores every")]
    [LongData("select id from lots where owner in (select id from members where town <> 'a')", "stores every")]
    [LongData("select id from lots where owner not in (select nullif(id, 20) from members where town <> 'a')", "reads all rows")]
    [LongData("select id, exists (from members m where m.id = owner), (select max(amount) from offers where lot = l.id) from lots l", "")]
    [LongData("select v from (values (1), (2), (50)) t(v) where v in (select lot from offers)", "stores every")]
    [LongData("select id from offers, (select avg(amount) as mean from offers) where amount > mean", "stores every")]
    [LongData($"{Totals} select lot from c where n = (select max(n) from c)", "running totals")]
    [LongData($"{Totals} select a.lot, b.n from c a left join c b on a.lot = b.lot + 1 union all from c", "running totals")]
    [LongData($"{Totals} select lot, n from c where lot in (select lot from c where n > 7)", "running totals")]
    [LongData($"with w as ({Tens}) select lot, s from w a where not exists (from w b where a.s = b.s and b.n > a.n)", "as each closes")]
    [LongData("select kind, count(*) from (select kind, o.t from lots l join offers o on l.id = o.lot "
        + "and o.t between l.t and l.t + interval 20 seconds) group by kind, tumble(t, '30 seconds')", "tumbling")]
    [InlineData("select v, id from (values (1), (2), (50)) t(v), lateral (select id from offers where lot = v order by t desc limit 2)",
        "stores")]
    [LongData("select v, n from (values (1), (2), (50)) t(v) left join lateral (select count(*) as n from offers where lot = v) on true",
        "stores")]
    [InlineData("select id from offers o union all select id from lots order by o.id", "reads all rows")]
    [LongData("select lot % 3 as g, (select g + 1), count(*) from offers group by lot % 3", "")]
    [LongData("select (lot, buyer) in (select (lot, buyer) from offers except select (1, 1)) as hit, id from offers", "")]
    [InlineData("select count(*), sum(amount), count(distinct lot) from offers where amount > 100", "")]
    [InlineData("select 'offer' from offers union all select 'lot' from lots", "each partition independently")]
    public async Task Query_OverPlainEvents_IsThatOfDuckDb(string query, string plan)
    {
        var random = new Random(query.Length);
        var sources = s_columns.Keys.Where(query.Contains).ToList();
        await _host.PutAsync("s", Spec(sources, query));
        Assert.Contains(plan, string.Join("; ", (await _host.Streams.FindAsync("s", default))!.Plan!), StringComparison.Ordinal);
        var shuffled = new int[2];
        foreach (var (name, columns) in s_columns) _duck.Run($"CREATE TABLE {name} ({columns})");
        for (var id = 0; id < 120; id++)
        {
            var time = _bed.Time.GetUtcNow().AddSeconds(id - 1_000).UtcDateTime;
            Send(random, "offers", new { id, lot = (id / 8) + random.Next(3), buyer = random.Next(9), amount = random.Next(99), t = time });
            if (id % 6 == 0)
                Send(random, "lots",
                    new { id = id / 6, owner = random.Next(12), kind = random.Next(3), lasts = random.Next(40), t = time });
            if (id % 12 == 5) Send(random, "members", new { id = id / 12, town = $"{"abc"[random.Next(3)]}", t = time });
            if (id % 15 != 14) continue;
            _bed.Time.Advance(TimeSpan.FromSeconds(2));
            foreach (var (hub, partition) in sources.Select(hub => (hub, random.Next(2)))
                .Where(one => _bed.Hubs.Log(one.hub, one.Item2).Count > 0))
                await _host.Runtime.ProcessAsync(hub, partition, _bed.Hubs.Log(hub, partition), default);
            await _host.ShuffleAsync(shuffled);
            if (id != 59) continue;
            await _host.DisposeAsync();
            _host = NewHost();
        }

        await _host.Runtime.FlushAsync("s", default);

        var tables = s_columns.Select(table => new Pipeline.Sql.TableSchema(table.Key,
            [.. table.Value.Split(", ").Select(c => c.Split(' ')).Select(c => new Pipeline.Sql.ColumnSchema(c[0], c[1]))]));
        var plain = query.Contains("tumble") || query.Contains("hop")
            ? (await new Pipeline.Sql.QueryPlanner().PlanAsync(query, [.. tables], sources[0], default)).Sql
            : query;
        var expected = StreamBed.Rows(_duck, plain);
        Assert.NotEmpty(expected);
        Assert.Equal(expected, _bed.Sink.Rows());
    }

    private static string Spec(List<string> sources, string query)
    {
        static Dictionary<string, string> Columns(string name) =>
            s_columns[name].Split(", ").Select(c => c.Split(' ')).ToDictionary(c => c[0], c => c[1]);
        var fields = sources.ConvertAll(name => $$"""
            "hub": "{{name}}", "eventTime": "t",
            "columns": {{JsonSerializer.Serialize(Columns(name))}}
            """);
        var joined = string.Join(", ", sources.Zip(fields, (name, own) => $"\"{name}\": {{ {own} }}").Skip(1));
        return $$"""
            { {{fields[0]}}, {{(sources.Count > 1 ? $"\"join\": {{ {joined} }}," : "")}}
              "from": "earliest", "watermark": { "idle": "1h" },
              "query": {{JsonSerializer.Serialize(query)}}, "sinks": [{ "record": "all" }] }
            """;
    }

    private StreamHost NewHost() => _bed.Host(configure: services => Kafka.MockKafka.Configure(
        services, _bed.Hubs, ("PipelineHub2", "members"), ("PipelineHub3", "offers"), ("PipelineHub4", "lots")));

    private void Send(Random random, string table, object row)
    {
        var json = JsonSerializer.SerializeToElement(row);
        _bed.Hubs.Append(table, random.Next(2), json.GetRawText());
        _duck.Run($"INSERT INTO {table} VALUES ({string.Join(", ", json.EnumerateObject().Select(field => $"'{field.Value}'"))})");
    }
}
