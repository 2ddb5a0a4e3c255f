using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

/// <summary>Files of many partitions, whose values DuckDB reads off their folders.</summary>
public sealed class PartitionFolderTests : IDisposable
{
    private static readonly string[] s_partitions = ["month", "place"];
    private static readonly string?[] s_places = ["north", "a b", "Zürich", "50%", "x=y", "a/b", "007", "null", "2026-12-24", null, "", ".", "+1", "'quoted'"];

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("t", true)]
    // Folders above the dataset are no columns of it, even if the files have one of that name.
    [InlineData("id=9/t", false)]
    public async Task ToFile_OfOddValues_GivesEachRowThoseOfItsFolder(string root, bool areInFolders)
    {
        var expected = new List<string>();
        var files = new List<ParquetFile>();
        foreach (var (i, place) in s_places.Index())
        {
            var path = Path.Combine(_folder.Path, root, HivePartition.Format("month", "2001-01"), HivePartition.Format("place", place), "part.parquet");
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            _duck.Write($"SELECT {i} AS id, 'in the file' AS month", path);
            // What stands in a log counts, whatever the folder says.
            var value = i == 0 ? "south" : place is "null" ? null : place;
            files.Add(new LocalSlice(path, Rows: null, IsInPlace: true, BytesFetched: 0).ToFile(s_partitions, ["2001-01", value]) with { Columns = [new("id", "INTEGER"), new("month", "VARCHAR")] });
            expected.Add($"{i}|2001-01|{value ?? "nothing"}");
        }

        using var session = DuckDbSession.Open();
        session.AddTable(new TableSchema("t", [new("id", "BIGINT"), new("month", "VARCHAR"), new("place", "VARCHAR")]) { PartitionColumns = s_partitions }, files);
        session.Confine();

        var rows = await session.ReadRowsAsync("SELECT concat(id, '|', month, '|', coalesce(place, 'nothing')) FROM t ORDER BY id", [new("r", "VARCHAR")], 100, default);
        Assert.Equal(expected, rows.Rows.Select(r => System.Text.Json.JsonElement.Parse(r)[0].GetString()));
        Assert.Equal(areInFolders ? s_places.Length - 1 : 0, files.Count(f => f.HasPartitionFolders));
    }
}
