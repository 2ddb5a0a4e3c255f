using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Batch;
using Pipeline.Storage;
using Pipeline.Tests.Batch.Scale;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Apply;

/// <summary>The promise: a function gets exactly the groups of GROUP BY, and values come through unchanged.</summary>
public sealed class FunctionValueTests
{
    private const string Summarized = "count(*) as size, list(id order by id desc) as ids";

    private static readonly string[] s_keys =
    [
        "k", "k % 3 = 0", "1", "null::text", "['', 'NULL', 'a''b', 'é', null][k % 5 + 1]", "['nan'::double, -0.0, 0.1, 'inf'][k % 4 + 1]",
        "k::hugeint << 100", "to_months(k % 4)", "[k % 2, null][:k % 3]", "{'a': k % 2, 'b': ['x, ''y', 'NULL', null][k % 3 + 1]}",
        "md5(k::text)::uuid", "unhex(md5(k::text))", "timestamp '2020-01-01' + to_microseconds(k)", "(k / 8)::decimal(9,3)",
    ];

    private static readonly string[] s_sources =
    [
        "t", "t where id < 0", "(from t union all select -id, k from t union all select 0, 1)", "t join (select id from t) using (id)",
        "(select k, max(id) as id from t group by k)", "(from t order by id limit 3000)", "(select i as id, i as k from range(9) r(i))",
    ];

    public static TheoryData<int> Seeds => TestTier.Seeds(40, gate: 1);

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Seeds))]
    public async Task Apply_ToRandomGroups_EqualsGroupBy(int number)
    {
        var random = new Random(TestTier.Seed(0) + number);
        using var app = new FunctionBed(Summarize);
        for (var file = 0; file < 4; file++)
        {
            app.Bed.Add($"t/{file}.parquet", $"select i as id, nullif(if(i % 3 > 0, 1, hash(i) % {random.Next(2, 300)}), 0)::bigint as k "
                + $"from range({file}, 12000, 4) r(i)");
        }

        var keys = random.GetItems(s_keys, 2);
        var query = $"select {keys[0]} as a, id, k + 1, {keys[1]} as \"B c\" from {s_sources[random.Next(s_sources.Length)]}";
        string[] by = ["a", "b C"], sortBy = ["id desc"];
        object[] options = [new { }, new { taskSize = "8KB" }, new { shufflePartitions = 3 }];

        Assert.Null(await app.TryAsync(query, new { function = "f", by, sortBy, tasks = random.Next(1, 5) }, options[random.Next(3)]));

        await app.AssertResultAsync($"select a, \"B c\", {Summarized} from ({query}) group by all");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Apply_ToManyGroupsOfAWideTable_StaysWithinItsRequestsAndBytes()
    {
        using var app = new FunctionBed(Summarize, StopClock);
        app.Bed.Add("t/0.parquet", "select sha256(id::text) as unused, id, id % 5000 as k from range(50000) r(id)");

        Assert.Null(await app.TryAsync("select * from t", FunctionBed.By("k")));

        var (reads, writes) = ((StorageClient)app.Bed.Get<IObjectStore>()).Take();
        Assert.True(reads <= 60 && writes <= 40, $"{reads} reads and {writes} writes");
        Assert.InRange(app.Bed.Reports.Sum(task => task.Report.BytesRead + task.Report.Bytes), 1, 1 << 20); // The table has over 3 MB.
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Apply_ToRowsThatOverflowThePartitionBuffer_EqualsGroupBy()
    {
        using var app = new FunctionBed((IReadOnlyList<Item> rows) => new[] { new { Total = rows.Sum(row => row.Id) } }, StopClock);
        app.Bed.Add("t/0.parquet", "select id, repeat('k', 200) || nullif(id % 50, 0) as k from range(200000) r(id)");

        Assert.Null(await app.TryAsync("select *, 1 as same, 2 as same from t", FunctionBed.By("k"), new { memoryPerTask = "128MB" }));

        var (reads, writes) = ((StorageClient)app.Bed.Get<IObjectStore>()).Take();
        Assert.True(reads <= 75 && writes <= 40, $"{reads} reads and {writes} writes");
        await app.AssertResultAsync("select k, sum(id)::bigint as total from t group by k");
    }

    [Fact]
    public async Task Apply_ByACollatedKey_GroupsAsSqlDoes()
    {
        using var app = new FunctionBed(Summarize);

        Assert.Null(await app.TryAsync("select id, ['a', 'A', 'b'][id % 3 + 1] collate nocase k from range(9) r(id)", FunctionBed.By("k")));

        Assert.Equal(["a6", "b3"], await app.Bed.ValuesAsync("result", "lower(k) || size"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Apply_IntoPartitions_KeepsGroupsWhole()
    {
        using var app = new FunctionBed((IReadOnlyList<Item> rows) => new[] { new { Size = (long)rows.Count } });
        const string Query = "select id, id % 40 as k from range(999) r(id)";

        Assert.Null(await app.TryAsync(Query, FunctionBed.By("k"), partitionBy: "size"));

        await app.AssertResultAsync($"select k, count(*) as size from ({Query}) group by k");
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Apply_TheIdentityToBatches_KeepsAllTypes()
    {
        using var app = new FunctionBed((IReadOnlyList<Wide> rows) => rows.Count <= 700 ? rows : []);
        const string Query = """
            select i, n % 2 = 0 as flag, (n % 99)::tinyint as tiny, hash(n) as hashed, (n / 3)::float as ratio,
                (n * 1.25 - 9)::decimal(12,2) as unit_price, repeat('é', n % 20) as text, unhex(repeat('00ff', n % 9)) as bytes,
                md5(n::text)::uuid as id, date '1965-01-01' + n::int as day, time '00:00' + to_microseconds(n) as clock,
                make_timestamp(-n) as local, to_timestamp(n) as instant, to_microseconds((n - 99) * 50000000001) as span,
                if(n % 5 > 0, [[n, null], null, []], null) as lists, if(n % 3 > 0, {'name': 'x' || n, 'items': [{'id': n}]}, null) as nested
            from (select i, if(i % 7 > 0, i, null) as n from range(9000) r(i))
            """;

        Assert.Null(await app.TryAsync(Query, new { function = "f", batchSize = 700, tasks = 2 }));

        await app.AssertResultAsync(Query);
    }

    [Fact]
    public async Task Apply_ToTimesAndIds_GetsTheirValues()
    {
        using var app = new FunctionBed((IEnumerable<Stamp> rows) =>
            rows.Select(row => new { Text = $"{row.Id} {row.Day:O} {row.SeenAt:O} {row.Span}" }));
        const string Id = "f81d4fae-7dec-11d0-a765-00a0c91e6bf6";

        Assert.Null(await app.TryAsync(
            $"select uuid '{Id}' id, date '1969-12-31' as day, timestamptz '2020-01-01 02:00:00.5+02' seenAt, interval '-25 hours' span",
            FunctionBed.By()));

        await app.AssertResultAsync($"select '{Id} 1969-12-31 2020-01-01T00:00:00.5000000+00:00 -1.01:00:00' as text");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Apply_ToATableOfManyDisks_FitsASmallInstanceWhoseTasksAreKilled()
    {
        using var instance = new SmallInstance(services => services.AddBatchFunction("f", Summarize));
        Assert.True(instance.Add("t", 400_000, "(hash(i) >> 1)::bigint as id, i % 5000 as k") > 10 * SmallInstance.DiskBytes);

        var outcome = await instance.RunAsync("select id, k from t", FunctionBed.By("k"));

        Assert.Null(outcome.Report.Error);
        var folder = Path.GetDirectoryName(instance.Bed.Folder[outcome.Container!, outcome.Files[0]]);
        Assert.Equal(
            instance.Duck.ReadStrings("select (k, sum(id))::text from t group by k order by k"),
            instance.Duck.ReadStrings($"select (k, list_sum(ids))::text from '{folder}/part-*.parquet' order by k"));
    }

    // A running task polls for its cancellation, so its requests would depend on the speed of the machine.
    private static void StopClock(IServiceCollection services) =>
        services.AddSingleton<TimeProvider>(new FakeTimeProvider(TimeProvider.System.GetUtcNow()));

    private static IEnumerable<Summary> Summarize(IReadOnlyList<Item> rows)
    {
        yield return new Summary(rows.Count, [.. rows.Select(row => row.Id)]);
    }

    internal readonly record struct Item(long Id);

    internal sealed record Summary(long Size, long[] Ids);

    internal sealed record Stamp(Guid Id, DateOnly Day, DateTimeOffset SeenAt, TimeSpan Span);

    internal sealed class Inner
    {
        public required string Name { get; init; }

        public IReadOnlyList<Item> Items { get; set; } = [];
    }

    internal sealed record Wide(
        long I, bool? Flag, sbyte? Tiny, ulong Hashed, float? Ratio, [property: Column(TypeName = "decimal(12, 2)")] decimal? UnitPrice,
        string? Text, byte[]? Bytes, Guid? Id, DateOnly? Day, TimeOnly? Clock, DateTime? Local, DateTimeOffset? Instant, TimeSpan? Span,
        List<long?[]?>? Lists, Inner? Nested);
}
