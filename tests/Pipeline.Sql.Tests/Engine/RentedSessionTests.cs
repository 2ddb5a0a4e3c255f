using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>A session in a pooled database reads only its own files, and sees nothing of the session before it.</summary>
public sealed class RentedSessionTests : IDisposable
{
    private static readonly TableSchema s_table = new("t", [new("a", "INTEGER")]);

    // No other test asks the pool for these limits.
    private static readonly DuckDbSessionOptions s_options = new() { MemoryLimitBytes = 123_456_789 };

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("FROM read_parquet('{other}')")]
    [InlineData("FROM read_parquet('{private}/../../../../../../../..{other}')")]
    [InlineData("FROM glob('{private}/../*')")]
    [InlineData("COPY (SELECT 1) TO '{other}.new'")]
    [InlineData("SET enable_external_access = true")]
    [InlineData("SET allowed_directories = ['/']")]
    [InlineData("SET profile_output = '{other}.json'")]
    public async Task Statement_OutsideThePrivateFolder_IsDenied(string statement)
    {
        var other = await WriteAsync(2);
        using var session = Rent(await WriteAsync(1));
        Assert.Equal(["[1]"], await RowsAsync(session, "FROM t"));

        var sql = statement.Replace("{other}", other, StringComparison.Ordinal)
            .Replace("{private}", session.Pooled!.Folder!.Root, StringComparison.Ordinal);

        Assert.Throws<SqlExecutionException>(() => session.Read(sql, reader => reader.Read()));
        await Assert.ThrowsAsync<SqlExecutionException>(() => session.WriteExactAsync("FROM t", s_table.Columns, other, default));
    }

    [Theory]
    [InlineData("SELECT * FROM t")]
    [InlineData("SELECT 1; CREATE TABLE memory.main.kept AS FROM t")]
    [InlineData("ATTACH ':memory:' AS more; CREATE TABLE more.kept AS FROM t")]
    [InlineData("COPY (FROM t) TO '{private}/kept.csv'")]
    public async Task NextSession_AfterAnyStatement_FindsNothing(string statement)
    {
        using (var first = Rent(await WriteAsync(1)))
        {
            await RowsAsync(first, "FROM t");
            first.Read(statement.Replace("{private}", first.Pooled!.Folder!.Root, StringComparison.Ordinal), reader => reader.NextResult());
        }

        using var next = DuckDbSession.Rent(s_options);
        Assert.Empty(await RowsAsync(next, "SELECT table_name FROM information_schema.tables"));
        Assert.Empty(Directory.GetFileSystemEntries(next.Pooled!.Folder!.Root));
    }

    [Fact]
    public async Task PlanningSessions_OneAfterAnother_SeeOnlyTheirOwnTables()
    {
        var random = new Random(7);
        for (var i = 0; i < 60; i++)
        {
            using var session = DuckDbSession.RentForPlanning();
            var tables = new SortedDictionary<string, string>(StringComparer.Ordinal);
            for (var step = random.Next(3); step >= 0; step--)
            {
                if (random.Next(4) > 0)
                {
                    var name = $"t{random.Next(2)}";
                    tables[name] = $"c{random.Next(2)}";
                    session.AddEmptyTable(name, [new(tables[name], "INTEGER")]);
                }

                foreach (var name in (string[])["t0", "t1"])
                {
                    var columns = session.DescribeAsync($"FROM {name}", default);
                    if (tables.TryGetValue(name, out var column)) Assert.Equal(column, Assert.Single(await columns).Name);
                    else await Assert.ThrowsAsync<SqlException>(() => columns);
                }
            }
        }
    }

    [Fact]
    public async Task Sessions_OneAfterAnother_ShareDatabasesAndReadTheirOwnRows()
    {
        const int Sessions = 10;
        var databases = new HashSet<PooledDatabase>();
        var file = Path.Combine(_folder, "replaced.parquet");
        for (var i = 0; i < Sessions; i++)
        {
            File.Move(await WriteAsync(i), file, overwrite: true);
            using var session = Rent(file);
            Assert.Equal([$"[{i}]"], await RowsAsync(session, $"FROM t WHERE a = {i} AND lpad('', 1, ';') = ';'"));
            databases.Add(session.Pooled!);
        }

        Assert.InRange(databases.Count, 1, Sessions / 2);
    }

    [Fact]
    public async Task View_OfAUsersQuery_HasTheGuards()
    {
        using var session = DuckDbSession.Rent(s_options);
        session.AddQuery("q", "SELECT len(range(200000))");
        session.Confine();

        Assert.Contains("is limited to", (await Assert.ThrowsAsync<SqlExecutionException>(() => RowsAsync(session, "FROM q"))).Message);
    }

    [Fact]
    public async Task File_ThatCannotBeLinked_IsReadByAConfinedDatabaseOfItsOwn()
    {
        var large = Path.Combine(_folder, "large.parquet");
        using (var writer = DuckDbSession.Rent())
        {
            await writer.WriteResultAsync(
                "SELECT 1, range FROM range(1200000)", [.. s_table.Columns, new("b", "BIGINT")], large, "uncompressed", [], default);
        }

        // On Windows no file is linked, and a symbolic link would need a privilege.
        using var session = Rent(OperatingSystem.IsWindows() ? large : File.CreateSymbolicLink($"{large}.link", large).FullName);

        Assert.Equal(["[1200000]"], await RowsAsync(session, "SELECT count(a) FROM t"));
        Assert.Null(session.Pooled);
        var other = await WriteAsync(2);
        await Assert.ThrowsAsync<SqlExecutionException>(() => RowsAsync(session, $"FROM '{other}'"));
    }

    private static DuckDbSession Rent(string file)
    {
        var session = DuckDbSession.Rent(s_options);
        session.AddTable(s_table, [new ParquetFile(file)]);
        session.Confine();
        return session;
    }

    private static async Task<IReadOnlyList<string>> RowsAsync(DuckDbSession session, string sql) =>
        (await session.ReadRowsAsync(sql, s_table.Columns, 10, default)).Rows;

    private async Task<string> WriteAsync(int value)
    {
        var path = Path.Combine(_folder, $"{value}.parquet");
        using var session = DuckDbSession.Rent();
        await session.WriteExactAsync($"SELECT {value}", s_table.Columns, path, default);
        return path;
    }
}
