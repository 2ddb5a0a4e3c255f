using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>Sessions that use one database at the same time.</summary>
public sealed class SharedDatabaseTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly SharedDatabase _database;

    public SharedDatabaseTests() => _database = new SharedDatabase(new DuckDbSessionOptions { TempDirectory = _folder.FullName });

    public void Dispose()
    {
        _database.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Sessions_ThatOpenAndRunConcurrently_SeeOnlyTheirOwnTablesAndValues()
    {
        var sums = await Task.WhenAll(Enumerable.Range(1, 8).Select(value => Task.Run(() =>
        {
            using var session = DuckDbSession.Open(_database);
            session.Execute("CREATE TABLE numbers (n BIGINT)");
            using var insert = session.Prepare($"INSERT INTO numbers SELECT {StatementValues.First}");
            using var sum = session.Prepare("SELECT sum(n)::BIGINT FROM numbers");
            for (var i = 0; i < 50; i++) insert.Run(default, value);
            return sum.Read(default)[0][0];
        })));

        Assert.Equal([50, 100, 150, 200, 250, 300, 350, 400], sums);
    }

    [Fact]
    public void Session_WritesOnlyToTheFolder_AndLeavesNoCatalog()
    {
        using var last = DuckDbSession.Open(_database);
        using (var session = DuckDbSession.Open(_database))
        {
            session.Execute($"CREATE TABLE rows AS SELECT 1; COPY rows TO {SqlText.File(Path.Combine(_folder.FullName, "rows.csv"))}");
            Assert.Throws<SqlExecutionException>(() => session.Execute($"COPY rows TO {SqlText.File($"{_folder.FullName}.csv")}"));
        }

        using var tables = last.Prepare("SELECT count(*) FROM duckdb_tables()");
        Assert.Equal([[0L]], tables.Read(default));
    }

    [Theory]
    [InlineData("SELECT k, sum(v) FROM s GROUP BY k", true)]
    [InlineData("SELECT repeat(k, v) FROM s", false)]
    [InlineData("SELECT json_structure(k) FROM s", false)]
    public void CanShare_IsFalseForWhatNeedsAGuard(string sql, bool expected) => Assert.Equal(expected, DuckDbSession.CanShare(sql));
}
