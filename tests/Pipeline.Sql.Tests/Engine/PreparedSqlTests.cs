using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>Statements that are planned once and run often, with other values and after other statements have changed the tables.</summary>
public sealed class PreparedSqlTests : IDisposable
{
    private readonly DuckDbSession _session = DuckDbSession.Open();

    public PreparedSqlTests() => _session.Execute("CREATE TABLE numbers AS SELECT range AS n FROM range(10000)");

    public void Dispose() => _session.Dispose();

    [Fact]
    public void Run_OtherValues_CountForEveryRow()
    {
        using var count = _session.Prepare($"SELECT count(*), sum({StatementValues.Fifth})::BIGINT FROM numbers WHERE n >= {StatementValues.First} AND n < {StatementValues.Second}");

        Assert.Equal([[10_000L, 70_000L]], count.Read(default, 0, 10_000, 0, 0, 7));
        Assert.Equal([[5L, -5L]], count.Read(default, 3, 8, 0, 0, -1));
    }

    [Fact]
    public void Run_TableReplacedMeanwhile_ReadsTheNewOne()
    {
        using var insert = _session.Prepare($"INSERT INTO numbers SELECT {StatementValues.First} + range FROM range(3000)");
        using var largest = _session.Prepare("SELECT max(n), count(*) FROM numbers");
        Assert.Equal(3_000, insert.Run(default, 50_000));
        Assert.Equal([[52_999L, 13_000L]], largest.Read(default));

        _session.Execute("CREATE TABLE others AS SELECT -1::BIGINT AS n");
        _session.Execute("DROP TABLE numbers; ALTER TABLE others RENAME TO numbers");

        Assert.Equal([[-1L, 1L]], largest.Read(default));
        insert.Run(default, 7);
        Assert.Equal([[3_006L, 3_001L]], largest.Read(default));
    }

    [Fact]
    public void Run_TableGone_SaysSo()
    {
        using var count = _session.Prepare("SELECT count(*) FROM numbers");
        _session.Execute("DROP TABLE numbers");

        Assert.Contains("numbers", Assert.Throws<SqlException>(() => count.Read(default)).Message, StringComparison.Ordinal);
        Assert.Throws<SqlException>(() => count.Read(default));
    }
}
