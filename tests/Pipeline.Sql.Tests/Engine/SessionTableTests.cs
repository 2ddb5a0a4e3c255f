using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Sql;

/// <summary>How files become a table.</summary>
public sealed class SessionTableTests : IDisposable
{
    private static readonly IReadOnlyList<ColumnSchema> s_columns = [new("i", "BIGINT")];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-sql-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task AddTable_WholeFilesAroundAPartOfOne_KeepsTheOrderOfFiles()
    {
        var files = new List<ParquetFile>();
        foreach (var first in new[] { 0, 10, 20, 30 })
            files.Add(new ParquetFile(await WriteAsync(first)));
        files[1] = files[1] with { Rows = [(2, 3), (7, 7)] };
        using var session = DuckDbSession.Open();

        session.AddTable(new TableSchema("t", s_columns), files);
        session.Confine();

        var rows = await session.ReadRowsAsync("SELECT * FROM t", s_columns, 100, default);
        Assert.Equal([.. Range(0), 12, 13, 17, .. Range(20), .. Range(30)], rows.Rows.Select(r => int.Parse(r.Trim('[', ']'), System.Globalization.CultureInfo.InvariantCulture)));
    }

    [Fact]
    public async Task AddTable_WideFile_ReadsItsColumnsAFewTimes()
    {
        var columns = Enumerable.Range(0, 200).Select(i => new ColumnSchema($"c{i}", "BIGINT")).ToList();
        var path = Path.Combine(_folder.FullName, "wide.parquet");
        var own = new CountingList<ColumnSchema>(columns);
        using var session = DuckDbSession.Open();
        await session.WriteExactAsync($"SELECT {string.Join(", ", Enumerable.Range(0, 200))}", columns, path, default);

        session.AddTable(new TableSchema("t", columns), [new ParquetFile(path) { Columns = own }]);

        Assert.InRange(own.Passes, 1, 3);
        Assert.Equal(["[199]"], (await session.ReadRowsAsync("SELECT c199 FROM t", s_columns, 1, default)).Rows);
    }

    [Fact]
    public async Task Write_WideRows_MakesShorterRowGroups()
    {
        var columns = Enumerable.Range(0, 300).Select(i => new ColumnSchema($"c{i}", "BOOLEAN")).ToList();
        var path = Path.Combine(_folder.FullName, "wide.parquet");
        using var session = DuckDbSession.Open();

        await session.WriteExactAsync($"SELECT {string.Join(", ", columns.Select(_ => "true"))} FROM range(60000)", columns, path, default);

        Assert.Equal([55_296, 4_704], (await FooterReader.ReadAsync(path, "wide", default)).RowGroups.Select(g => g.Rows));
    }

    [Theory]
    [InlineData("BIGINT", 1)]
    [InlineData("DECIMAL(9,0)", 100)] // DuckDB's common type is not relied on
    public async Task AddTable_ManyFilesOfAlternatingSchemas_ShareAScanAndKeepTheirValues(string oldType, int scans)
    {
        ColumnSchema[][] schemas =
        [
            [new("N", oldType), new("unread", "INTEGER")],
            [new("n", "DOUBLE"), new("added", "VARCHAR"), new("unread", "DATE[]")],
        ];
        var paths = new[] { Path.Combine(_folder.FullName, "old.parquet"), Path.Combine(_folder.FullName, "new.parquet") };
        using var session = DuckDbSession.Open();
        await session.WriteExactAsync("SELECT 16777217, 0", schemas[0], paths[0], default);
        await session.WriteExactAsync("SELECT 0.5, 'x', [DATE '2026-01-01']", schemas[1], paths[1], default);
        var files = Enumerable.Range(0, 100).Select(i => new ParquetFile(paths[i % 2]) { Columns = schemas[i % 2] }).ToList();
        var table = new TableSchema("t", [new("n", "DOUBLE"), new("added", "VARCHAR"), new("absent", "DATE")]);

        session.AddTable(table, files);

        Assert.Equal(scans, ParquetScan.Of(table, files).Count);
        Assert.Equal(
            Enumerable.Range(0, 100).Select(i => i % 2 == 0 ? "[16777217.0,null,null]" : "[0.5,\"x\",null]"),
            (await session.ReadRowsAsync("FROM t", table.Columns, 200, default)).Rows);
        foreach (var condition in new[] { "n = 0.5", "n > 0.7", "added IS NULL", "added = 'x'" })
            Assert.Equal(["[50]"], (await session.ReadRowsAsync($"SELECT count(*) FROM t WHERE {condition}", s_columns, 1, default)).Rows);
    }

    private static IEnumerable<int> Range(int first) => Enumerable.Range(first, 10);

    private async Task<string> WriteAsync(int first)
    {
        var path = Path.Combine(_folder.FullName, $"{first}.parquet");
        using var session = DuckDbSession.Open();
        session.Confine(path);
        await session.WriteExactAsync($"SELECT range AS i FROM range({first}, {first + 10})", s_columns, path, default);
        return path;
    }
}
