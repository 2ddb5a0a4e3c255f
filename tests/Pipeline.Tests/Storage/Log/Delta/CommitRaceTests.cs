using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>A commit that changes a column's type reads the table's other files, which may disappear meanwhile.</summary>
public sealed class CommitRaceTests : IDisposable
{
    private readonly DatasetBed _bed = new();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Commit_FileErasedBeforeItIsRewritten_RetriesOnTheNewVersion()
    {
        await AppendAsync(_bed, "one", "SELECT 1 AS id");
        await AppendAsync(_bed, "two", "SELECT 2 AS id");
        using var writer = new DatasetBed(shared: _bed.Folder);
        var eraser = new TableEraser(
            _bed.Store, _bed.Tables, _bed.Listing, _bed.Catalog, _bed.Footers, new ParquetFetcher(_bed.Store, _bed.Footers),
            TimeProvider.System);
        var erasure = new Lazy<Task>(() => eraser.EraseAsync("d", new DataSubject([new SubjectKey("id", "1")]), default));
        writer.Store.Before = call => call.Path.StartsWith("d/one", StringComparison.Ordinal) ? erasure.Value : Task.CompletedTask;

        await AppendAsync(writer, "three", "SELECT 3::BIGINT AS id");

        Assert.True(erasure.IsValueCreated);
        Assert.Equal(["2", "3"], (await _bed.RowsAsync("d", "id")).Order());
    }

    [Fact]
    public async Task Commit_FileLostWithoutACommit_FailsAndNamesIt()
    {
        await AppendAsync(_bed, "one", "SELECT 1 AS id");
        File.Delete(_bed.Folder["datasets", PathOf("one")]);
        using var writer = new DatasetBed(shared: _bed.Folder);

        var missing = await Assert.ThrowsAsync<ObjectNotFoundException>(() => AppendAsync(writer, "two", "SELECT 2::BIGINT AS id"));

        Assert.Contains(PathOf("one"), missing.Message);
    }

    private static string PathOf(string name) => $"d/{name}~000000000000-0.parquet";

    private async Task AppendAsync(DatasetBed bed, string name, string query)
    {
        _duck.Write(query, _bed.Folder[$"{name}.parquet"]);
        await using var content = File.OpenRead(_bed.Folder[$"{name}.parquet"]);
        var file = await bed.Store.WriteAsync("datasets", PathOf(name), content, WriteCondition.None, default);
        var footer = await bed.Footers.ReadAsync(file, default);
        await bed.Tables.CommitAsync("d", _ => new TableChange("WRITE")
        {
            Added = [DeltaFiles.Describe("d", file, footer, [])],
            Columns = [.. footer.Columns.Select(column => new ColumnSchema(column.Name, column.Type))],
        }, default);
    }
}
