using System.Text.Json;
using Npgsql;
using Pipeline.EndToEnd.Gateway;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Sql.Postgres;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>Through --postgres-port, a statement that is valid in PostgreSQL gives PostgreSQL's rows, or is refused by name.</summary>
[Collection(DialectTests.Name)]
public sealed class DifferentialTests(DialectSite site, ITestOutputHelper output)
{
    private const double MaxRefusedShare = 0.02;

    private readonly int _seed = TestTier.Seed(1);

    [Theory]
    [InlineData("America/New_York")]
    [LongData("UTC")]
    [LongData("Europe/Berlin")]
    [LongData("Asia/Kolkata")]
    public async Task RandomSql_OfEveryForm_EqualsPostgresOrIsRefused(string zone)
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();
        await OnBothAsync(postgres, pipeline, $"set time zone '{zone}'");
        var grammar = new SqlGrammar(new Random(_seed + zone.Length));
        var differential = new Differential(postgres, pipeline);

        for (var round = 0; round < TestTier.Count(gate: 1, inLongRun: 3); round++)
        {
            foreach (var type in grammar.Types) await differential.CheckAsync(type, grammar.EachForm(type));
        }

        var summary = $"PIPELINE_SEED={_seed}: {differential}\n{string.Join('\n', [.. differential.Different, .. differential.Refused])}";
        output.WriteLine(summary);
        Assert.True(differential.Different.Count == 0, summary);
        Assert.True(differential.Refused.Count < MaxRefusedShare * differential.Equal, summary);
        Assert.True(differential.Invalid < differential.Equal / 10, summary);
    }

    [Fact]
    public async Task Statements_AndAViewOfThem_LeavePostgresRows()
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();

        await OnBothAsync(postgres, pipeline, """
            set time zone 'America/New_York';
            create table Items (Id int, name varchar(20) default 'n' || 7 / 2, f float, price numeric,
              at timestamptz, tags text[], y bytea);
            insert into items values (1);
            insert into items values (2, 'a_b', 37.61900194, 0.12345, '2024-07-01 23:30', '{x,"y z"}', '\x00ff'),
              (3, default, 1e-7, '2', timestamp '2024-01-01', null, 'ab');
            insert into items (id, name, at) select 10 + k / 2, f, '2024-03-10' from t where s ~ 'Field|alice';
            update items x set price = x.id / 2 + u.q, name = name || '_' from u where u.i = x.id and x.name like '%\_%';
            delete from only items where id = (select i + 4 from t order by i desc offset 2 limit 1);
            merge into items using (values (1, 'm'), (50, 'n')) s (id, name) on items.id = s.id
              when matched and s.id / 2 = 0 then update set name = s.name when not matched then insert (id, name) values (id / 3, name);
            create view days as select id / 2 as half, at::date from items order by at desc, id limit 3
            """);

        await AssertEqualAsync(postgres, pipeline, "select * from items order by id");
        await using var inDuckDbAndUtc = await site.Gateway.OpenAsync();
        await AssertEqualAsync(postgres, inDuckDbAndUtc, "select * from days order by half");
    }

    [Fact]
    public async Task TranslatedQuery_InSeveralTasks_EqualsPostgres()
    {
        const string Query = """
            select n / 5000 as bin, sum(n) / count(*) as mean, round(avg(n) / 7, 2)::text, count(*) filter (where s ~ 'ab')
            from numbers where n = any (string_to_array('7,9', ',')::int[]) or 100000 / nullif(n, 0) < 50 or n is null
            group by 1 order by 1 desc
            """;
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();
        await OnBothAsync(postgres, pipeline, $"""
            create table numbers as select nullif(g, 5) as n, md5(g::text) as s from generate_series(0, 9999) g;
            insert into numbers select g, md5(g::text) from generate_series(10000, 19999) g;
            create view bins as {Query}
            """);
        var spec =
            """{"kind": "batch", "name": "bins", "query": "from bins order by 1 desc nulls first", "options": {"taskSize": "64 KB"}}""";

        using var response = await site.Gateway.App.PostAsync(spec, "api/jobs/plan");
        var result = await site.Gateway.App.RunAsync(spec);

        Assert.Contains((await response.Content.ReadFromJsonAsync<JobPlan>(Responses.Json))!.Stages, stage => stage.Tasks > 1);
        Assert.Equal(
            (await SqlResult.OfAsync(postgres, Query)).Rows,
            result.Rows.Select(row => row.EnumerateArray().Select(v => v.ValueKind == JsonValueKind.Null ? null : v.ToString()).ToArray()));
    }

    [Theory]
    [InlineData("select k from t where k = @a and s like @b and d between @c and @d and n > @e limit @f offset @g")]
    [InlineData("select @a, @b::int, b + @c, coalesce(f, @d), case when @e then tz else @f end, lower(@g), ts + @h from t")]
    [InlineData("select date_trunc(@a, tz), round(n, @b), substr(s, @c), to_char(d, @d) from t where i = any (@e) and w in (@f, @g)")]
    [InlineData("select 1 from t where (i, d) > (@a, @b) and @c = any (l) and exists (select from u where q = @e) union select @f")]
    [InlineData("insert into t (h, tz, a, y) values (@a, @b, @c, @d)")]
    [InlineData("insert into u select @a, @b, m from t where p = @c")]
    [InlineData("update t set r = @a, s = s || @b where k = @c")]
    public async Task Parameters_WithoutTypes_GetThoseOfPostgres(string sql)
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();

        Assert.Equal(TypesOn(postgres), TypesOn(pipeline));

        List<string> TypesOn(NpgsqlConnection connection)
        {
            using var command = connection.Command(sql);
            NpgsqlCommandBuilder.DeriveParameters(command);
            return [.. command.Parameters.Select(parameter => parameter.PostgresType!.Name)];
        }
    }

    [Theory]
    [InlineData("select i / 2 from t order by k", "quotient")]
    [InlineData("select k from t where s ~ 'Field'", "operator ~")]
    [InlineData(@"select k from t where s like '%\_%'", "backslash")]
    [InlineData("select k from t where s similar to '%Field'", "SIMILAR TO")]
    [InlineData("select k from t where k = 1 and n > '12.349'", "quoted number")]
    [InlineData("select f::numeric as x from t where k = 1", "numeric without a scale")]
    [InlineData("select cast(f as float) as x from t order by k", "eight bytes")]
    [InlineData("select k from t order by i desc", "Nulls come first")]
    [InlineData("select count(*) as n from t", null)]
    [InlineData("select k as Total from t order by k", "lower case")]
    [InlineData("select generate_series(1, k) as g from t order by 1", "returns rows")]
    [InlineData("select extract(second from ts) as x from t order by k", "fraction")]
    [InlineData("select k, lower(s) as l, f / 2 as half from t where s like 'N%' and d > '2020-01-01' and n > 1 order by k", null)]
    public async Task SqlPort_WherePostgresAnswersOtherwise_KeepsItsAnswerAndWarns(string sql, string? cause)
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var duckDb = await site.Gateway.OpenAsync();
        var warnings = new List<string>();
        duckDb.Notice += (_, notice) => warnings.Add(notice.Notice.MessageText);

        var result = await SqlResult.OfAsync(duckDb, sql);

        Assert.Null(result.Error);
        Assert.Equal(cause is null, result.DifferenceFrom(await SqlResult.OfAsync(postgres, sql)) is null);
        if (cause is null) Assert.Empty(warnings);
        else Assert.Contains(warnings, warning => warning.Contains(cause, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Function_ThatBothEnginesHave_IsTranslatedOrRefused()
    {
        await using var postgres = await site.OpenPostgresAsync();
        // The endpoint announces version 15, which has none of these.
        string[] later = ["any_value", "date_add", "array_sort", "array_reverse", "gamma", "lgamma", "uuidv4", "uuidv7",
            "uuid_extract_timestamp", "uuid_extract_version"];

        var names = (await SqlResult.OfAsync(postgres, "select distinct proname from pg_proc")).Rows.Select(row => row[0]!).Except(later);

        var shared = names.Where(FunctionCatalogue.Instance.All.Contains).ToList();
        Assert.Contains("round", shared);
        Assert.DoesNotContain(shared, name => !FunctionTable.Has(name) && ForbiddenFunctions.WhyNotInExpression(name) is null);
    }

    private static async Task OnBothAsync(NpgsqlConnection postgres, NpgsqlConnection pipeline, string sql)
    {
        await postgres.ExecuteAsync(sql);
        await pipeline.ExecuteAsync(sql);
    }

    private static async Task AssertEqualAsync(NpgsqlConnection postgres, NpgsqlConnection pipeline, string sql)
    {
        var expected = await SqlResult.OfAsync(postgres, sql);
        Assert.NotEmpty(expected.Rows);
        Assert.Null((await SqlResult.OfAsync(pipeline, sql)).DifferenceFrom(expected));
    }
}
