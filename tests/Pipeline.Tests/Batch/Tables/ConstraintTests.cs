using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Tables;

public sealed class ConstraintTests : IAsyncLifetime
{
    private readonly GrowingDataset _t = new(isRemote: true);

    private BatchBed Bed => _t.Bed;

    public async ValueTask InitializeAsync() => await Bed.ExecuteAsync("""
        create table t (id int primary key, v text not null default 'new', n int check (n > 0));
        insert into t values (1, 'a', 1), (2, default, null)
        """);

    public ValueTask DisposeAsync()
    {
        _t.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Statement_ThatBreaksARule_ChangesNothing()
    {
        (string Sql, string Code, string Text)[] cases =
        [
            ("insert into t values (3, 'c', 3), (1, 'x', 1)", ErrorCodes.UniqueViolation, "more than one row has id = 1"),
            ("update t set id = 7", ErrorCodes.UniqueViolation, "'t_pkey'"),
            ("update t set n = n - 1", ErrorCodes.CheckViolation, "'t_n_check', CHECK (n > 0): a row has n = 0"),
            ("insert into t default values", ErrorCodes.NotNullViolation, "column 'id'"),
            ("alter table t alter n set not null", ErrorCodes.NotNullViolation, "column 'n'"),
            ("alter table t add w int not null", ErrorCodes.NotNullViolation, "column 'w'"),
            ("alter table t add check (v = 'a')", ErrorCodes.CheckViolation, "v = new"),
            ("alter table t alter id drop not null", ErrorCodes.InvalidQuery, "in the primary key"),
            ("alter table t add primary key (v)", ErrorCodes.InvalidQuery, "one primary key"),
            ("alter table t add check (m > 0)", ErrorCodes.UnknownColumn, "CHECK (m > 0) is not valid"),
            ("alter table t add check (n)", ErrorCodes.InvalidQuery, "true or false"),
            ("alter table t add check (n > (select 1))", ErrorCodes.InvalidQuery, "subquery"),
            ("alter table t add check (n < year(now()))", ErrorCodes.InvalidQuery, "at all times"),
            ("alter table t alter n set default 'many'", ErrorCodes.InvalidQuery, "no value of type INTEGER"),
            ("alter table t drop constraint nothing", ErrorCodes.UnknownObject, "no constraint 'nothing'"),
            ("alter table t add constraint \"\" unique (v)", ErrorCodes.Syntax, "1 to 255 characters"),
            ("drop index t_pkey", ErrorCodes.NotSupported, "DROP CONSTRAINT"),
        ];

        foreach (var (sql, code, text) in cases) (await Bed.TryAsync(sql)).AssertIs(code, text);

        Assert.Equal(1, (await _t.TableAsync()).Version);
    }

    [Fact]
    public async Task UploadsAndJobs_GetTheDefaults_AndAreHeldToTheRules()
    {
        await _t.UploadAsync("a.csv", "id\n3\n");
        await _t.UploadAsync("a.csv", "id,n\n3,30\n");
        Assert.Null(await WriteAsync("select 4 as id", "append"));

        var duplicate = await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _t.UploadAsync("b.csv", "id\n4\n"));
        var negative = await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _t.UploadAsync("b.csv", "id,n\n5,-1\n", replace: true));

        Assert.Equal((ErrorCodes.UniqueViolation, ErrorCodes.CheckViolation), (duplicate.Code, negative.Code));
        Assert.Contains("id = 3", await WriteAsync("select 3 as id", "append"), StringComparison.Ordinal);
        Assert.Contains("t_pkey", await WriteAsync("from t union all from t", "replace"), StringComparison.Ordinal);
        Assert.Contains("lack column 'n'", await WriteAsync("select id, v from t", "replace"), StringComparison.Ordinal);
        await _t.Writer.CompleteAsync("t", null, false, default);
        Assert.Equal("1,a,1 2,new,- 3,new,30 4,new,-", await Bed.SqlAsync("from t"));

        async Task<string?> WriteAsync(string query, string mode) => await _t.EndJobAsync(await _t.BeginJobAsync(query, mode));
    }

    [Theory]
    [InlineData("insert into t values (3, 'y', 1)", "insert into t values (3, 'x', 1)", "t_pkey")]
    [InlineData("insert into t values (3, 'a', 1)", "create unique index one_v on t (v)", "one_v")]
    [LongData("alter table t add unique (v)", "insert into t values (3, 'a', 1)", "t_v_key")]
    public async Task Writer_ThatIsOvertakenAfterItsCheck_IsCheckedAgain(string slow, string fast, string constraint)
    {
        _t.Store.Before = async call =>
        {
            if (!call.IsChange || call.Path != DeltaPath.Commit("t", 2)) return;
            _t.Store.Before = _ => Task.CompletedTask;
            await Bed.ExecuteAsync(fast);
        };

        (await Bed.TryAsync(slow)).AssertIs(ErrorCodes.UniqueViolation, constraint);
    }

    [Fact]
    public async Task Definition_FollowsRenames_AndShowCreateGivesItBack()
    {
        await Bed.ExecuteAsync("""
            comment on column t.n is $x$it's; one$x$; comment on table t is E'a\\b';
            alter table t add w date not null default '2026-01-02';
            alter table t rename n to "My n"; alter table t rename to u
            """);
        const string Definition = """
            CREATE TABLE "u" (
              "id" INTEGER NOT NULL,
              "v" VARCHAR NOT NULL DEFAULT 'new',
              "My n" INTEGER,
              "w" DATE NOT NULL DEFAULT '2026-01-02',
              CONSTRAINT "t_pkey" PRIMARY KEY ("id"),
              CONSTRAINT "t_n_check" CHECK (("My n" > 0))
            );
            COMMENT ON TABLE "u" IS 'a\b';
            COMMENT ON COLUMN "u"."My n" IS 'it''s; one';
            """;
        var copy = Definition.Replace("\"u\"", "\"copy\"", StringComparison.Ordinal);

        await Bed.ExecuteAsync(copy);

        Assert.Equal(Definition, await Bed.SqlAsync("show create table u"), ignoreLineEndingDifferences: true);
        Assert.Equal(copy, await Bed.SqlAsync("show create table copy"), ignoreLineEndingDifferences: true);
        Assert.Equal("2026-01-02 2026-01-02", await Bed.SqlAsync("select w from u"));
        (await Bed.TryAsync("alter table u drop id")).AssertIs(null, "'t_pkey' was dropped too");
        (await Bed.TryAsync("create or replace table u as select null::text as v")).AssertIs(null, "none of the constraints");
    }

    [Fact]
    public async Task Describe_ShowsTheRules() =>
        Assert.Equal("id,INTEGER,NO,PRI,-,- n,INTEGER,YES,-,-,- v,VARCHAR,NO,-,'new',-", await Bed.SqlAsync("describe t"));

    [Fact]
    public async Task Key_OnAPartitionColumn_CountsTheEmptyString()
    {
        await Bed.ExecuteAsync("create table u (p text unique, n int) partitioned by (p); insert into u values ('', 1), (null, 2)");

        (await Bed.TryAsync("insert into u values ('', 3)")).AssertIs(ErrorCodes.UniqueViolation, "u_p_key");
    }

    [Fact]
    public async Task Pseudonymising_AColumnWithACheck_IsRejected()
    {
        var error = await Assert.ThrowsAsync<IncompatibleColumnsException>(
            () => Bed.Get<PseudonymRewriter>().SetAsync("t", ["n"], default));

        Assert.Contains("'t_n_check'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_OfRowsFromBeforeAKey_IsChecked()
    {
        await Bed.ExecuteAsync("insert into t values (3, 'a', 1); delete from t where id = 3; alter table t add unique (v)");
        var restore = new TableRestore(_t.Store, Bed.Get<DatasetCatalog>(), Bed.Get<TableCommitter>());

        var error = await Assert.ThrowsAsync<IncompatibleColumnsException>(() => restore.RestoreAsync(new DatasetVersion("t", 2), default));

        Assert.Contains("v = a", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_WithACheckThatIsNoExpression_RejectsWrites()
    {
        var table = await _t.TableAsync();
        var forged = new TableConstraints([], [new CheckConstraint("c", ["n"], "true) AND (false")]);
        var settings = new Dictionary<string, string?> { [TableConstraints.Setting] = JsonSerializer.Serialize(forged) };
        DeltaAction[] actions = [new() { MetaData = table.Metadata with { Configuration = settings } }];
        await Bed.Get<DatasetCatalog>().Log.Committer.TryCommitAsync("t", table, "SET TBLPROPERTIES", actions, default);

        (await Bed.TryAsync("insert into t values (3, 'c', 3)")).AssertIs(ErrorCodes.CheckViolation, "cannot be evaluated");
    }
}
