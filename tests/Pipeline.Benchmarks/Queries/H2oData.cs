using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>
/// The tables and the 15 questions of H2O.ai's db-benchmark (https://github.com/h2oai/db-benchmark), by its rules for data in random order,
/// without nulls, and with K = 100.
/// </summary>
internal static class H2oData
{
    private const int K = 100;

    private static readonly (string Name, string Sql)[] s_queries =
    [
        ("g1", "select id1, sum(v1) as v1 from g group by id1"),
        ("g2", "select id1, id2, sum(v1) as v1 from g group by id1, id2"),
        ("g3", "select id3, sum(v1) as v1, avg(v3) as v3 from g group by id3"),
        ("g4", "select id4, avg(v1) as v1, avg(v2) as v2, avg(v3) as v3 from g group by id4"),
        ("g5", "select id6, sum(v1) as v1, sum(v2) as v2, sum(v3) as v3 from g group by id6"),
        ("g6", "select id4, id5, median(v3) as median, stddev(v3) as deviation from g group by id4, id5"),
        ("g7", "select id3, max(v1) - min(v2) as spread from g group by id3"),
        ("g8", "select id6, v3 from g where v3 is not null qualify row_number() over (partition by id6 order by v3 desc) <= 2"),
        ("g9", "select id2, id4, corr(v1, v2) ^ 2 as r2 from g group by id2, id4"),
        ("g10", "select id1, id2, id3, id4, id5, id6, sum(v3) as v3, count(*) as n from g group by all"),
        ("j1", Join("join", "small", "id1", "id4")),
        ("j2", Join("join", "medium", "id2", "id1", "id4", "id5")),
        ("j3", Join("left join", "medium", "id2", "id1", "id4", "id5")),
        ("j4", Join("join", "medium", "id5", "id1", "id2", "id4")),
        ("j5", Join("join", "big", "id3", "id1", "id2", "id4", "id5", "id6")),
    ];

    /// <summary>Writes the tables below a folder. The number of rows is a multiple of a million.</summary>
    public static QuerySuite Write(string root, long rows)
    {
        using var duckDb = new DuckDbPeer(new Dictionary<string, string>());
        duckDb.Run("CREATE MACRO draw(i, salt, n) AS (hash(i * 100 + salt) % n)::INTEGER");
        duckDb.Run("CREATE MACRO uniform(i, salt) AS draw(i, salt, 100000000) / 1e6");
        // Of 1.1 n keys in random order, each side of a join has n, and both have 0.9 n.
        duckDb.Run("CREATE MACRO key(rank, n, is_right) AS "
            + "(1 + (rank + CASE WHEN is_right THEN n // 10 ELSE 0 END)::BIGINT * 1000003 % (n + n // 10))::INTEGER");
        var (few, some, groups) = (rows / 1_000_000, rows / 1_000, rows / K);
        var folders = new Dictionary<string, string>();
        Table("g", rows, $"""
            printf('id%03d', 1 + draw(i, 1, {K})) AS id1, printf('id%03d', 1 + draw(i, 2, {K})) AS id2,
            printf('id%010d', 1 + draw(i, 3, {groups})) AS id3, 1 + draw(i, 4, {K}) AS id4, 1 + draw(i, 5, {K}) AS id5,
            1 + draw(i, 6, {groups}) AS id6, 1 + draw(i, 7, 5) AS v1, 1 + draw(i, 8, 15) AS v2, uniform(i, 9) AS v3
            """);
        JoinTable("x", rows, isRight: false, few, some, rows);
        JoinTable("small", few, isRight: true, few);
        JoinTable("medium", some, isRight: true, few, some);
        JoinTable("big", rows, isRight: true, few, some, rows);
        return new QuerySuite(folders, s_queries);

        // A table's last key is unique, and each key is there as a number and as a string.
        void JoinTable(string name, long count, bool isRight, params long[] keys)
        {
            var salt = 10 * folders.Count;
            var numbers = keys.Select((n, k) => $"key({(n == count ? "i" : $"draw(i, {salt + k}, {n})")}, {n}, {isRight}) AS id{k + 1}");
            var strings = keys.Select((_, k) => $"'id' || id{k + 1} AS id{k + 4}");
            Table(name, count, $"{string.Join(", ", numbers.Concat(strings))}, uniform(i, {salt + 9}) AS {(isRight ? "v2" : "v1")}");
        }

        void Table(string name, long count, string columns)
        {
            folders[name] = Directory.CreateDirectory(Path.Combine(root, name)).FullName;
            var shuffled = $"SELECT i FROM range({Figures.Whole(count)}) r(i) ORDER BY hash(i + {folders.Count * rows})";
            duckDb.Run($"COPY (SELECT {columns} FROM ({shuffled})) TO {DuckDbPeer.Literal(Path.Combine(folders[name], "0.parquet"))}");
        }
    }

    private static string Join(string kind, string table, string key, params string[] others) =>
        $"select x.*, {string.Concat(others.Select(column => $"y.{column} as y_{column}, "))}y.v2 from x {kind} {table} y using ({key})";
}
