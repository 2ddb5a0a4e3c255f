using Pipeline.Batch;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch.Tables;

public sealed class SchemaTests : IAsyncLifetime
{
    private const string Tables = "select table_schema, table_name from information_schema.tables";

    private readonly BatchBed _bed = new();

    public async ValueTask InitializeAsync() =>
        await _bed.ExecuteAsync("create schema hr; create table hr.t as select 1 as k; create table public.t as select 2 as k");

    public ValueTask DisposeAsync()
    {
        _bed.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Names_AreFoundAlongTheSearchPath()
    {
        var path = new { searchPath = (string[])["$user", "missing", "HR", "public"] };

        await _bed.ExecuteAsync("update t set k = t.k + 10; create view v as from t; create view public.w as from v", path);

        Assert.Equal("11,2,11", await _bed.SqlAsync("select hr.t.k, public.t.k, w.k from t, pipeline.public.t, w", path));
        Assert.Equal("11,2,7", await _bed.SqlAsync("with t as (select 7 as k) select w.k, o.k, t.k from w, public.t o, t"));
        Assert.Equal("hr,t hr,v public,t public,w", await _bed.SqlAsync(Tables));
        (await _bed.TryAsync("from w", new { searchPath = (string[])["hr"] })).AssertIs(ErrorCodes.UnknownTable, "'hr.w'");
        (await _bed.TryAsync("create table rh.t (k int)")).AssertIs(ErrorCodes.UnknownSchema, "no schema 'rh'");
        (await _bed.TryAsync("from other.hr.t")).AssertIs(ErrorCodes.NotSupported, "another database");
        (await _bed.TryAsync("create schema HR")).AssertIs(ErrorCodes.DuplicateSchema, "'hr' already exists");
    }

    [Fact]
    public async Task AcceptedSpec_HasTheRealDatasets_ForPoliciesAndLineage()
    {
        var spec = await _bed.ExpandAsync(await StatementRuns.SpecAsync("create table u as from t", new { searchPath = (string[])["hr"] }));

        var use = _bed.Get<Pipeline.Jobs.JobService>().Use(System.Text.Encoding.UTF8.GetBytes(spec!.ToJsonString()), "test");

        Assert.Equal(["hr.t"], use.InputDatasets);
        Assert.Equal(["hr.u"], use.OutputDatasets);
        Assert.Null(await _bed.ExpandAsync(spec.ToJsonString()));
    }

    [Fact]
    public async Task DatasetWithADot_StaysInPublic_UntilItsSchemaIsCreated()
    {
        _bed.Add("sales.eu/a.parquet", "select 1 as k");
        Assert.Equal("hr,t public,sales.eu public,t", await _bed.SqlAsync(Tables));

        (await _bed.TryAsync("create schema sales")).AssertIs(null, "now belong to schema 'sales': 'sales.eu'");

        Assert.Equal("hr,t public,t sales,eu", await _bed.SqlAsync(Tables));
    }

    [Fact]
    public async Task Drop_OfWhatViewsRead_NamesRefusesOrDropsThem()
    {
        await _bed.ExecuteAsync("create view v as select k from hr.t; create materialized view m as from v; create view other as from t");

        (await _bed.TryAsync("drop table hr.t restrict")).AssertIs(ErrorCodes.DependentObjects, "read 'hr.t': 'v', 'm'.");
        (await _bed.TryAsync("drop schema hr")).AssertIs(ErrorCodes.DependentObjects, "has 'hr.t'");
        (await _bed.TryAsync("alter table hr.t rename k to n")).AssertIs(null, "has that name: 'v'.");
        (await _bed.TryAsync("drop table t")).AssertIs(null, "has that name: 'other'.");
        (await _bed.TryAsync("drop table hr.t cascade")).AssertIs(null, "dropped these views: 'v', 'm'.");

        Assert.Equal("public,other", await _bed.SqlAsync(Tables));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Views_AreRenamedAndMoved_AndGoWithTheirSchema()
    {
        await _bed.ExecuteAsync("""
            create view hr.v0 (n) as from t; comment on column hr.v0.N is 'kept'; alter table hr.v0 rename to v;
            create materialized view m as from hr.v; comment on materialized view m is 'too'; alter materialized view m set schema hr;
            insert into t values (3); refresh materialized view hr.m; create view outside as from hr.m
            """);
        Assert.Equal("2 3", await _bed.SqlAsync("select n from outside"));
        Assert.Equal("kept", await _bed.SqlAsync("select column_comment from information_schema.columns where table_name = 'v'"));
        Assert.Equal("m", await _bed.SqlAsync("select table_name from information_schema.tables where table_comment = 'too'"));
        (await _bed.TryAsync("alter view hr.v rename to t")).AssertIs(ErrorCodes.DuplicateTable, "'hr.t' already exists");

        (await _bed.TryAsync("drop schema hr cascade")).AssertIs(null, "these views: 'outside'");

        Assert.Equal("public,t", await _bed.SqlAsync(Tables));
        Assert.Equal("public", await _bed.SqlAsync("select schema_name from information_schema.schemata"));
    }

    [Fact]
    public async Task TemporaryTable_HidesAnotherForItsSessionOnly_UntilItIsDiscarded()
    {
        var session = new { session = SqlSession.NewId() };

        await _bed.ExecuteAsync("create temp table t as select k * 10 as k from t; create temp view v as from T", session);

        Assert.Equal("20,2", await _bed.SqlAsync("from v, public.t", session));
        Assert.Equal("2", await _bed.SqlAsync("from t", new { session = SqlSession.NewId() }));
        Assert.Equal("hr,t public,t", await _bed.SqlAsync(Tables));
        (await _bed.TryAsync("create view w as from t", session)).AssertIs(ErrorCodes.NotSupported, "outlive");
        (await _bed.TryAsync("create temp table u (k int)")).AssertIs(ErrorCodes.NotSupported, "need a session");
        await _bed.ExecuteAsync("discard temp", session);
        Assert.Equal("2", await _bed.SqlAsync("from t", session));
        Assert.Empty(await _bed.Get<IObjectStore>().ListAsync(DatasetFolders.Container, "pg_temp", default).ToListAsync());
    }

    [Fact]
    public async Task TemporaryTable_OfALostSession_Expires()
    {
        var session = new { session = SqlSession.NewId() };
        await _bed.ExecuteAsync("create temp table t as select 5 as k", session);

        await TemporaryTables.ExpireAsync(_bed.Get<IObjectStore>(), DateTimeOffset.UtcNow.AddDays(6), default);
        Assert.Equal("5", await _bed.SqlAsync("from t", session));
        await TemporaryTables.ExpireAsync(_bed.Get<IObjectStore>(), DateTimeOffset.UtcNow.AddDays(8), default);

        Assert.Equal("2", await _bed.SqlAsync("from t", session));
    }

    [Fact]
    public async Task InformationSchema_InAView_IsReadWhenTheViewIs()
    {
        await _bed.ExecuteAsync("""
            create view described as from information_schema.columns;
            create table hr.u (id int primary key, pay decimal(8,2) default 0 comment 'in €')
            """);

        Assert.Equal(
            "pipeline,hr,u,id,1,-,NO,INTEGER,-,-,-,- pipeline,hr,u,pay,2,0,YES,DECIMAL(8,2),-,8,2,in €",
            await _bed.SqlAsync("from described where table_name = 'u'"));
        Assert.Equal("PRIMARY KEY,id", await _bed.SqlAsync("select constraint_type, column_name "
            + "from information_schema.table_constraints natural join information_schema.key_column_usage"));
    }

    [Fact]
    public async Task IndexesAndAnalyze_AreAcceptedWithANotice()
    {
        (await _bed.TryAsync("create index i on hr.t using btree (k desc, (k + 1)) where k > 0")).AssertIs(null, "INDEX has no effect");
        (await _bed.TryAsync("drop index if exists hr.i")).AssertIs(null, "DROP INDEX has no effect");
        (await _bed.TryAsync("analyze verbose t (k), hr.t")).AssertIs(null, "ANALYZE has no effect");
        (await _bed.TryAsync("create index on t (nothing_here)")).AssertIs(ErrorCodes.UnknownColumn, "nothing_here");
    }
}
