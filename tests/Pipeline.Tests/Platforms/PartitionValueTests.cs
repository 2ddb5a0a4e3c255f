using Pipeline.Sql;
using Pipeline.Tests.Batch;
using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Platforms;

/// <summary>Each partition value keeps its own rows, in folders that every file system tells apart.</summary>
public sealed class PartitionValueTests : IDisposable
{
    private static readonly string?[] s_values =
    [
        "Paris", "paris", "PARIS", "Acme Inc.", "Acme Inc", "Acme Inc ", "caf\u00e9", "cafe\u0301", "NUL", "a:b", "[a]", "[A]", "*", "%70",
        null,
    ];

    private readonly BatchBed _bed = new();

    public static TheoryData<int> Seeds => TestTier.Seeds(5, gate: 1);

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Seeds))]
    public async Task Writes_OfValuesThatAFileSystemConfuses_KeepTheRowsOfDuckDb(int seed)
    {
        var random = new Random(seed);
        var initial = RandomRows(0, random);
        await _bed.SqlAsync($"create table t partitioned by (city, kind) as {initial}");
        _bed.Duck.Run($"create table t as {initial}");
        string[] changes =
        [
            $"insert into t {RandomRows(100, random)}",
            "update t set city = upper(city) where id % 5 = 0",
            $"merge into t using ({RandomRows(120, random)}) s using (id) when matched then update when not matched then insert",
            "delete from t where id % 7 = 0",
        ];
        foreach (var sql in changes)
        {
            await _bed.SqlAsync(sql);
            _bed.Duck.Run(sql);
        }

        await _bed.SqlAsync("optimize t");

        foreach (var query in (string[])["select id, city, kind from t", "select id from t where city = 'paris' and kind = 'X'"])
            Assert.Equal(DuckDbRows(query), await _bed.SqlAsync(query));
        var folders = Directory.GetDirectories(_bed.Folder["datasets", "t"], "*", SearchOption.AllDirectories);
        Assert.Equal(folders.Length, folders.Distinct(StringComparer.OrdinalIgnoreCase).Count());
    }

    [Fact]
    public async Task Folders_OfValuesInTwoCases_AreReadableForTheFirstAndDecodeToBoth()
    {
        await _bed.SqlAsync("create table t partitioned by (city) as select 1 as id, 'Paris' as city");
        await _bed.SqlAsync("insert into t values (2, 'paris'), (3, 'Paris')");

        var names = Directory.GetDirectories(_bed.Folder["datasets", "t"], "city=*").Select(Path.GetFileName);
        var files = SqlText.Literal(_bed.Folder["datasets", "t", "city=*", "*.parquet"]);
        Assert.Equal(["city=%70%61%72%69%73", "city=Paris"], names.Order(StringComparer.Ordinal));
        Assert.Equal("1,Paris 2,paris 3,Paris", DuckDbRows($"select id, city from read_parquet({files}, hive_partitioning = true)"));
    }

    [Fact]
    public async Task ScratchFolders_OfAPartitionedWrite_DoNotDependOnTheValuesSpelling()
    {
        using var session = DuckDbSession.Rent();
        session.Confine(_bed.Folder["scratch"] + Path.DirectorySeparatorChar);
        var values = string.Join(", ", s_values.Select((value, id) => $"({id}, {SqlText.LiteralOrNull(value)})"));

        var written = await session.WriteAsync(
            $"VALUES {values}", [new("id", "INTEGER"), new("city", "VARCHAR")], _bed.Folder["scratch"], "zstd", ["city"], default);

        Assert.Equal(s_values.Order(StringComparer.Ordinal), written.Select(file => file.Partition["city"]).Order(StringComparer.Ordinal));
        Assert.All(written, file => Assert.Matches("^[a-z0-9_=]+$", Path.GetFileName(Path.GetDirectoryName(file.Path))));
    }

    [Fact]
    public async Task Statements_InAFolderWithGlobCharacters_ChangeTheRightRows()
    {
        using var folder = new TemporaryFolder();
        await using var app = new AppFolder();
        string[] root = ["--root", folder["reports [2024]"], "-o", "csv"];

        await app.RunAsync(["query", "create table t partitioned by (k) as select range as id, 'a' as k from range(4)", .. root]);
        await app.RunAsync(["query", "merge into t using (select 3 as id) s using (id) when matched then delete", .. root]);

        Assert.Equal("n\n3\n", (await app.RunAsync(["query", "select sum(id) as n from t", .. root])).ReplaceLineEndings("\n"));
    }

    private static string RandomRows(int first, Random random)
    {
        var rows = Enumerable.Range(first, 40).Select(id =>
            $"({id}, {SqlText.LiteralOrNull(s_values[random.Next(s_values.Length)])}, '{"xX"[random.Next(2)]}')");
        return $"from (values {string.Join(", ", rows)}) v(id, city, kind)";
    }

    private string DuckDbRows(string query) => string.Join(' ', _bed.Duck.Rows($"select coalesce(COLUMNS(*)::VARCHAR, '-') from ({query})")
        .Select(row => string.Join(',', row)).Order(StringComparer.Ordinal));
}
