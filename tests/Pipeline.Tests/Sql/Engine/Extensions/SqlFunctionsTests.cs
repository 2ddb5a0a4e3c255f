using System.Globalization;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Batch;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Streams.Changing;

namespace Pipeline.Tests.Sql.Extensions;

public sealed class SqlFunctionsTests : IDisposable
{
    private readonly BatchBed _bed = new();

    static SqlFunctionsTests()
    {
        SqlFunctions.AddScalar("test_parse", (string text) => long.Parse(text, CultureInfo.InvariantCulture));
        SqlFunctions.AddScalar("test_or", (long? value, string? text, double factor) => (value ?? text?.Length) * factor);
        SqlFunctions.AddScalar("test_sum", (int[] values, IReadOnlyList<string> names) => $"{values.Sum()}{string.Concat(names)}");
        SqlFunctions.AddScalar("test_types", (DateOnly day, DateTime time, decimal amount, Guid id) => new Typed(day, time, amount, id));
        SqlFunctions.AddTable("test_words", (string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        SqlFunctions.AddTable("test_tokens", (string line) => line.Split(' ').Select((word, i) => new Token(i, word, 1.0 / i)));
    }

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select test_parse('42') + 1, TEST_PARSE(null)", "43,-")]
    [InlineData("select test_or(a, b, c) from (values (2, null, 1.5), (null, 'abc', 2), (null, null, 1), (1, 'a', null)) t(a, b, c)",
        "- - 3.0 6.0")]
    [InlineData("select test_sum([1, 2], ['a', 'b'])", "3ab")]
    [InlineData(
        "select unnest(test_types('2026-12-01', '2026-12-01 10:00:00.5', 12345678.123456789012, '00000000-0000-0000-0000-00000000000a'))",
        "2026-12-01,2026-12-01 10:00:00.5,12345678.123456789012000000,00000000-0000-0000-0000-00000000000a")]
    [InlineData("select n, value from (values (1, 'a b a'), (2, ''), (3, null)) t(n, line), test_words(line)", "1,a 1,a 1,b")]
    [InlineData("select st_within(p, z), ST_Covers(z, p), st_distance(z, p) from (select st_point(unnest([0, 1, 3, null]), 3) as p, "
        + "st_geomfromtext('POLYGON((0 0, 6 0, 6 6, 0 6, 0 0), (2 2, 4 2, 4 4, 2 4, 2 2))') as z)",
        "-,-,- false,false,1.0 false,true,0.0 true,true,0.0")]
    [InlineData("select round(st_distancesphere('POINT(179 0)', 'POINT(-179 0)'), 2), st_x(st_point(1e-7, 0)), st_y('POINT EMPTY')",
        "222390.16,1e-07,-")]
    [InlineData("""
        select st_within(st_point(unnest([1, 3, 7]), 3), st_geomfromgeojson('{"type": "Feature", "geometry": {"type": "Polygon",
            "coordinates": [[[0,0], [6,0], [6,6], [0,6], [0,0]], [[2,2], [4,2], [4,4], [2,4], [2,2]]]}}'::json))
        """, "false false true")]
    [InlineData("""select st_geomfromgeojson(unnest(['{"type": "Feature", "geometry": null}', null]))""", "- -")]
    [InlineData("select explode(test_words('a b'))", "a b")]
    [InlineData("select word_number, word, weight from test_tokens('x ''y\"')", "0,x,inf 1,'y\",1.0")]
    [InlineData("select nvl(null, 1), nvl2(null, 1, 2), size([1, 2]), array_join(sort_array(['b', 'a']), '+'), startswith('ab', 'a')",
        "1,2,2,a+b,true")]
    [InlineData(
        "select get_json_object('{\"a\":[\"x\"]}', '$.a[0]'), get_json_object('{', '$.a'), regexp_like('abc', 'b'), endswith('ab', 'a')",
        "x,-,true,false")]
    [InlineData("select add_months(to_date('2026-01-31'), 1), from_unixtime(unix_timestamp('2026-12-01 10:00:00.9'))",
        "2026-02-28,2026-12-01 10:00:00")]
    [InlineData("select col, explode_outer(l) from (values ([1]), ([])) t(l), explode([7])", "7,- 7,1")]
    [InlineData("select array_size(collect_list(a)), collect_set(a) from (values (1), (1), (null)) t(a)", "2,[1]")]
    public async Task Function_InAQuery_ReturnsItsValue(string sql, string rows) => Assert.Equal(rows, await _bed.SqlAsync(sql));

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select value, count(*) from book, test_words(line) group by value")]
    [InlineData("select word, count(*) from (select explode(test_words(line)) as word from book) group by word")]
    [InlineData("select word, size(collect_list(nvl(weight, 0))) from book, test_tokens(line) group by word")]
    public async Task WordCount_InManyTasks_CountsEveryWord(string sql)
    {
        for (var file = 0; file < 3; file++) _bed.Add($"book/{file}.parquet", "select 'a w' || range % 2 as line from range(100)");

        var rows = await _bed.SqlAsync(sql, new { options = new { shufflePartitions = 2 } });

        Assert.Equal("a,300 w0,150 w1,150", rows);
        Assert.Contains(_bed.Reports, report => report.Task.Index > 0);
    }

    [Fact]
    public async Task Exception_InAJob_NamesTheFunctionAndItsInput() => Assert.Contains(
        "The function test_parse threw FormatException for the input ('x7'): ",
        await _bed.SqlAsync("select test_parse(v) from (values ('1'), ('x7')) t(v)"), StringComparison.Ordinal);

    [Fact]
    public async Task Exception_OnGovernedData_DoesNotQuoteIt()
    {
        DataFlow.Enter(new DataUse("test", [], []) { IsConfidential = true });
        using var session = DuckDbSession.Open();

        var error = await Assert.ThrowsAsync<SqlExecutionException>(() =>
            session.RunAsync("select test_parse(v) from (values ('secret')) t(v)", reader => reader.Read(), default));

        Assert.StartsWith("The function test_parse threw FormatException.", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select test_parse(value) as n from events, test_words(shop)", "[1] [2] [2]")]
    [InlineData("select test_parse(value) as n, count(*) as c from events, test_words(shop) group by test_parse(value)", "[1,1] [2,2]")]
    [InlineData("select test_parse(w) as n, count(*) as c from (select explode(test_words(shop)) as w from events) group by n",
        "[1,1] [2,2]")]
    public async Task Functions_InAStream_MakeRowsAndDeadLetters(string query, string rows)
    {
        await using var stream = new TableBed();
        await stream.PutAsync(TableBed.Columns, query);
        foreach (var shop in new[] { "1 2", "x7", "2" }) stream.Send($$"""{"shop":"{{shop}}"}""");

        await stream.DeliverAsync();

        Assert.Equal(rows, string.Join(' ', await stream.FlushAsync()));
        Assert.Contains("The function test_parse threw FormatException", await stream.DeadLettersAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select v from t lateral view explode([1]) e as v", "FROM t, explode(x) e(v)")]
    [InlineData("select 'a' rlike 'b'", "regexp_matches")]
    [InlineData("select array(1, 2)", "write [1, 2]")]
    [InlineData("select date_format(now(), 'yyyy')", "strftime")]
    [InlineData("select to_date('1.2.2026', 'd.M.yyyy')", "strptime")]
    [InlineData("select datediff(current_date, current_date)", "date_diff('day', start, end)")]
    [InlineData("from test_parse('1')", "own table functions")]
    public async Task Spelling_ThatDoesNotWork_GetsAHint(string sql, string hint) =>
        Assert.Contains(hint, await _bed.RefusedAsync(sql, new { }), StringComparison.Ordinal);

    [Fact]
    public void Add_AFunctionThatCannotWork_SaysWhy()
    {
        static string Refusal(Action add) => Assert.Throws<ArgumentException>(add).Message;

        Assert.Contains("already has", Refusal(() => SqlFunctions.AddScalar("upper", (string text) => text)), StringComparison.Ordinal);
        Assert.Contains("already has", Refusal(() => SqlFunctions.AddScalar("test_parse", (int n) => n)), StringComparison.Ordinal);
        Assert.Contains("needs a name", Refusal(() => SqlFunctions.AddScalar("a\"b", (int n) => n)), StringComparison.Ordinal);
        Assert.Contains("type Uri", Refusal(() => SqlFunctions.AddScalar("f", (Uri uri) => 1)), StringComparison.Ordinal);
        Assert.Contains("returns Task", Refusal(() => SqlFunctions.AddScalar("f", (int n) => Task.FromResult(n))),
            StringComparison.Ordinal);
        Assert.Contains("a sequence", Refusal(() => SqlFunctions.AddTable("f", (int n) => n)), StringComparison.Ordinal);
    }

    private sealed record Token(int WordNumber, string Word, double Weight);

    private sealed record Typed(DateOnly Day, DateTime Time, decimal Amount, Guid Id);
}
