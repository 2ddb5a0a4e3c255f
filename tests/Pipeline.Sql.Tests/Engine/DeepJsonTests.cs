using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>SQL over deeply nested values returns a result or an error. Without the guards, most of these end the test process.</summary>
public sealed class DeepJsonTests
{
    private const string Deep = """
        (select repeat('[', 100000) || repeat('[', 100000) || range || repeat(']', 100000) || repeat(']', 100000) a,
            replace(repeat('x', 100000), 'x', '{"a":') || range || repeat('}', 100000) o from range(1))
        """;

    [Theory]
    [InlineData("json_structure(a)")]
    [InlineData("(o).JSON_STRUCTURE()")]
    [InlineData("main.json_structure({x: a::json})")]
    [InlineData("json_group_structure(a::json)")]
    [InlineData("list_transform([a], lambda x: json_structure(x))")]
    [InlineData("json_contains(a, '2')")]
    [InlineData("json_merge_patch('{}', '{}', o)")]
    [InlineData("json_structure(repeat('[', 65) || repeat(']', 65))")]
    public async Task Run_RecursiveFunction_RejectsDeepInput(string expression) =>
        Assert.Contains(Nested.Error, await ErrorAsync($"select {expression} from {Deep}"));

    [Theory]
    [InlineData("json_transform")]
    [InlineData("json_transform_strict")]
    [InlineData("from_json")]
    [InlineData("from_json_strict")]
    public async Task Plan_DeepStructure_IsRejected(string function) =>
        Assert.Contains(Nested.Error, await ErrorAsync($"select {function}('1', '{Nested.Text("[", "\"INT\"", "]", 30_000)}')"));

    [Theory]
    [InlineData("a::json::variant")]
    [InlineData("try_cast([a::json] as \"Variant\"[])")]
    [InlineData("a::json::main.variant")]
    [InlineData("cast_to_type(a::json, variant_normalize(null))")]
    [InlineData("cast_to_type(a::json, from_json('1', '\"VARI\\u0041NT\"'))")]
    [InlineData("json_deserialize_sql(o)")]
    [InlineData("json_serialize_sql(a)")]
    public async Task Run_RecursionThatCannotBeGuarded_IsNotAllowed(string expression) =>
        Assert.Contains("is not allowed", await ErrorAsync($"select {expression} from {Deep}"));

    // Pooled sessions are reused in this state.
    [Fact]
    public void Guards_AfterAStatementThatWasNotReadToItsEnd_AreRegistered()
    {
        using var session = DuckDbSession.Open();
        Assert.True(session.Read("select range from range(1000000)", reader => reader.Read()));

        Assert.Equal("[\"UBIGINT\"]", session.Read("select json_structure('[1]')::varchar", row => row.Read() ? row.GetString(0) : null));
    }

    // These have no guard. This fails if a DuckDB upgrade makes one of them recursive.
    [Fact]
    public async Task Run_UnguardedFunctions_HandleAnyDepth() => Assert.Single((await RunAsync($$"""
        select hash(json_valid(a), json(a), o->>'$.a', a->0, json_value(o, '$'), json_exists(o, '$.a'), json_type(a), json_keys(o),
            json_array_length(a), to_json(o::json), json_array(a::json), json_object('k', o::json), a::json::json[],
            o::json::struct(a varchar), from_json(o, '{"a":"JSON"}'), (select count(*) from json_each(a)))
        from {{Deep}}
        """)).Rows);

    [Fact]
    public async Task Run_GuardedFunctions_MatchDuckDb()
    {
        const string Sql = """
            select json_structure(j), json_structure({n: n}), json_structure(null), json_contains(j, n), json_contains(j::json, '1'),
                json_merge_patch(j, '{"a":null}', json_object('n', n)), json_merge_patch(null, j), from_json(j, '{"a":["INT"],}'),
                json_structure(repeat('[', 64) || repeat(']', 64)), from_json(j, json_structure('{"s":"x"}'))
            from (select range n, case when n % 7 > 0 then '{"a":[' || n || '],"s":"' || repeat('[', n % 90) || '"}' end j from range(3000))
            """;
        using var duck = new Storage.DuckDb();

        var rows = await RunAsync(Sql);

        Assert.Equal(duck.Rows($"describe {Sql}").Select(r => $"{r[0]} {r[1]}"), rows.Columns.Select(c => $"{c.Name} {c.Type}"));
        Assert.Equal(duck.Rows($"select json_array(*columns(*))::varchar from ({Sql})").Select(r => (string)r[0]!), rows.Rows);
    }

    [Fact]
    public async Task Plan_DeepTypes_AreRejected()
    {
        var chain = string.Concat(Enumerable.Range(0, 33).Select(i => $", t{i + 1} as (select [[x]] x from t{i})"));
        var subqueries = Nested.Text("(select [[x]] x from ", "(select 1 x)", ")", 33);

        Assert.Contains(Nested.Error, await ErrorAsync($"select hash({Nested.Text("{a:", "1", "}", 65)})"));
        Assert.Contains(Nested.Error, await ErrorAsync($"select hash({Nested.Text("", "null::int", "[]", 65)})"));
        Assert.Contains(Nested.Error, await ErrorAsync($"with t0 as (select 1 x){chain} select hash(x) from t33"));
        Assert.Contains(Nested.Error, await ErrorAsync($"select hash(x) from {subqueries}"));
        Assert.Single((await RunAsync($"select {Nested.Text("{a:", "1", "}", 64)}")).Rows);
    }

    private static async Task<string> ErrorAsync(string sql)
    {
        var error = await Record.ExceptionAsync(() => RunAsync(sql));
        Assert.True(error is SqlException or SqlExecutionException, error?.ToString() ?? "The query succeeded.");
        return error!.Message;
    }

    private static async Task<QueryRows> RunAsync(string sql)
    {
        var plan = await new QueryPlanner().PlanAsync(sql, [], null, default);
        using var session = DuckDbSession.Open();
        session.Confine();
        return await session.ReadRowsAsync(plan.Sql, plan.Result, 10_000, default);
    }
}
