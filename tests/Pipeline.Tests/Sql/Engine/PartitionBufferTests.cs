using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql;

/// <summary>The promise: buffered partitions have the rows that DuckDB's PARTITION_BY writes, in the order of their query.</summary>
public sealed class PartitionBufferTests : IDisposable
{
    private static readonly string[] s_values =
    [
        "i % 2 = 0", "(i % 99)::tinyint", "hash(i)", "i::hugeint << 80", "(i / 3)::float", "['nan'::double, i][i % 2 + 1]",
        "(i / 8)::decimal(9,3)", "i::decimal(30,3)", "repeat('é', i % 20)", "unhex(repeat('00ff', i % 9))", "md5(i::text)::uuid",
        "json_object('a', i)", "date '1965-01-01' + i::int", "time '00:00' + to_microseconds(i)", "to_timestamp(i)",
        "make_timestamp_ns(i)", "to_months(i % 9)", "'a constant of some length'", "null::text",
    ];

    private static readonly string[] s_hashes = ["hash(i)", "0", "i // 3000", "if(i % 1000 = 0, hash(i), 1)"];
    private static readonly string[] s_filters = ["true", "i % 50 = 0", "i < 2049", "i % 5000 > 2500"];

    private readonly TemporaryFolder _folder = new();

    public static TheoryData<int> Seeds => TestTier.Seeds(60, gate: 2);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task WriteBufferedPartitions_OfRandomRows_EqualsPartitionBy(int number)
    {
        var random = new Random(TestTier.Seed(0) + number);
        var values = s_values.Select((value, i) => $"if(hash(i, {i}) % {random.Next(1, 5000)} < {random.Next(9)}, null, {value}) as c{i}");
        var rows = $"select i, {string.Join(", ", values)} from range(9000) r(i) where {s_filters[random.Next(s_filters.Length)]}";

        var files = await CompareAsync(rows, s_hashes[random.Next(s_hashes.Length)], random.Next(1, 12), memory: 512 << 20);

        Assert.Distinct(files.Select(PartitionOf));
    }

    [Fact]
    public async Task WriteBufferedPartitions_OfLongStrings_BuffersAQuarterOfTheMemory()
    {
        var files = await CompareAsync("select i, repeat('x', 1000) as s from range(40000) r(i)", "i", partitions: 2, memory: 64 << 20);

        Assert.Equal(6, files.Count);
        using var reader = DuckDbSession.Open();
        var largest = $"select max(row_group_num_rows)::text from parquet_metadata({SqlText.File(files[0].Path)})";
        Assert.Equal(["2048"], reader.ReadStrings(largest));
    }

    [Fact]
    public async Task WriteBufferedPartitions_ThatRunsOutOfMemory_LeavesNoFile()
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = 32 << 20 });
        const string Rows = "select repeat('x', if(i < 20480, 1000, 40000)), 0 from range(22528) r(i)";

        await Assert.ThrowsAsync<SqlMemoryException>(
            () => session.WriteBufferedPartitionsAsync(Rows, [new("s", "VARCHAR")], 1, _folder["own"], default));

        Assert.Empty(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task WriteBufferedPartitions_OfNoRows_WritesNoFile() =>
        Assert.Empty(await CompareAsync("from range(0) r(i)", "i", partitions: 2, memory: 64 << 20));

    [Fact]
    public async Task WriteBufferedPartitions_OfAQueryThatFailsLate_Throws()
    {
        using var session = DuckDbSession.Open();

        var error = await Assert.ThrowsAsync<SqlExecutionException>(() => session.WriteBufferedPartitionsAsync(
            "select if(i < 900000, i, error('late')), 0 from range(999999) r(i)", [new("i", "BIGINT")], 1, _folder["own"], default));

        Assert.Contains("late", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("VARCHAR", 1_000_000, true)]
    [InlineData("VARCHAR", 1_000, false)]
    [InlineData("VARCHAR", 10_000_000, false)]
    [InlineData("INTEGER[]", 1_000_000, false)]
    [InlineData("TIMESTAMP[]", 1_000_000, false)]
    public void ShouldBufferPartitions_NeedsManyFlatRowsThatFit(string type, long rows, bool expected)
    {
        using var session = DuckDbSession.Rent();

        Assert.Equal(expected, session.ShouldBufferPartitions([new("c", type)], partitions: 8, rows));
    }

    private static string? PartitionOf(WrittenFile file) => file.Partition[SplitNames.PartitionNumber];

    private async Task<IReadOnlyList<WrittenFile>> CompareAsync(string rows, string hash, int partitions, long memory)
    {
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { MemoryLimitBytes = memory });
        using var oracle = DuckDbSession.Open();
        var (sql, columns) = ($"select *, ({hash}) % {partitions} from ({rows})", await oracle.DescribeAsync(rows, default));

        var expected = await oracle.WritePartitionsAsync(sql, columns, _folder["expected"], default);
        var actual = await session.WriteBufferedPartitionsAsync(sql, columns, partitions, _folder["own"], default);

        // PARTITION_BY does not always keep the order.
        Assert.Equal(expected.SelectMany(Read).Order(StringComparer.Ordinal), actual.OrderBy(PartitionOf).SelectMany(Read));
        Assert.Equal(expected.Sum(file => file.Rows), actual.Sum(file => file.Rows));
        return actual;

        IEnumerable<string> Read(WrittenFile file) => oracle.ReadStrings(
            $"select printf('{PartitionOf(file)} %05d %d', i, hash(typeof(r), r)) "
            + $"from read_parquet({SqlText.File(file.Path)}, hive_partitioning = 0) r");
    }
}
