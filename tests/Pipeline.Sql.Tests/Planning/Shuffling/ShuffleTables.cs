using CsCheck;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql.Shuffling;

/// <summary>Three random tables of one random schema: columns that queries know, and two of any type, in any order.</summary>
internal sealed record ShuffleTables(IReadOnlyList<ColumnSchema> Columns, string[][] Rows)
{
    private static readonly ColumnSchema[] s_known =
    [
        new("n", "BIGINT"), new("k", "INTEGER"), new("i", "BIGINT"), new("s", "VARCHAR"), new("x", "DOUBLE"), new("d", "DECIMAL(9,2)"), new("t", "DATE"),
        new("li", "INTEGER[]"), new("st", "STRUCT(a INTEGER, b VARCHAR)"), new("iv", "INTERVAL"),
    ];

    private static readonly (string Type, string[] Values)[] s_types =
    [
        ("TIMESTAMP WITH TIME ZONE", ["'2026-10-25 02:30:00+02'", "'2026-10-25 02:30:00+01'", "'2026-10-25 00:30:00+00'", "'infinity'"]),
        ("TIMESTAMP", ["'1969-12-31 23:59:59.999999'", "'2026-01-01'", "'-infinity'"]),
        ("TIME", ["'00:00:00'", "'23:59:59.999999'", "'12:30:00'"]),
        ("BOOLEAN", ["true", "false"]),
        ("UTINYINT", ["0", "255", "7"]),
        ("UBIGINT", ["0", "18446744073709551615", "1"]),
        ("FLOAT", ["'nan'", "0.1", "-0.0", "0.0"]),
        ("DECIMAL(38,10)", ["9999999999999999999999999999.9999999999", "-0.0000000001", "0"]),
        ("UUID", ["'00000000-0000-0000-0000-000000000000'", "'ffffffff-ffff-4fff-bfff-ffffffffffff'"]),
        ("BLOB", ["''", "'\\x00'", "'\\xFF\\x00'"]),
        ("VARCHAR[][]", ["[]", "[['a', NULL], []]", "[[''], NULL]"]),
        ("DOUBLE[]", ["['nan'::DOUBLE, 0]", "['nan'::DOUBLE, -0.0]", "[NULL]"]),
        ("MAP(VARCHAR, INTEGER)", ["MAP {}", "MAP {'a': 1, 'ä': NULL}", "MAP {'a': 1}"]),
        ("STRUCT(a DATE, b STRUCT(c DOUBLE, d VARCHAR)[])", ["{'a': NULL, 'b': [{'c': 'nan', 'd': ''}]}", "{'a': '2026-01-01', 'b': []}"]),
    ];

    /// <summary>Most rows have one of a few keys, so that some partitions are large and some empty.</summary>
    public static Gen<ShuffleTables> Any { get; } =
        from u in Gen.Int[0, s_types.Length - 1]
        from v in Gen.Int[0, s_types.Length - 1]
        from rows in Gen.Frequency((1, Gen.Const(0)), (9, Gen.Int[1, 30])).SelectMany(count => Row(s_types[u], s_types[v]).Array[count]).Array[3]
        from columns in Gen.Shuffle(s_known.Concat([new("any1", s_types[u].Type), new("any2", s_types[v].Type)]).ToArray())
        select new ShuffleTables(columns, rows);

    /// <summary>What a planner is told of them.</summary>
    public IReadOnlyList<TableSchema> Schemas { get; } = [.. new[] { "a", "b", "c" }.Select(name => new TableSchema(name, Columns))];

    /// <summary>Writes the tables as files, two each.</summary>
    public Dictionary<string, IReadOnlyList<string>> Write(DuckDbSession session, string folder) => Schemas.Zip(Rows).ToDictionary(t => t.First.Name, t =>
    {
        var n = 0;
        return (IReadOnlyList<string>)[.. t.Second.Chunk(Math.Max(1, (t.Second.Length + 1) / 2)).DefaultIfEmpty([]).Select((rows, i) =>
        {
            var path = Path.Combine(folder, $"{t.First.Name}{i}.parquet");
            var values = rows.Length == 0 ? SqlText.EmptySelect(Columns)
                : $"SELECT {Names(Columns)} FROM (VALUES {string.Join(", ", rows.Select(r => $"(CAST({n++} AS BIGINT), {r})"))}) AS v({Names(s_known)}, any1, any2)";
            session.Execute($"COPY ({values}) TO '{path}' (FORMAT parquet)");
            return path;
        })];
    });

    private static string Names(IEnumerable<ColumnSchema> columns) => string.Join(", ", columns.Select(c => c.Name));

    // A row without its number.
    private static Gen<string> Row((string Type, string[] Values) u, (string Type, string[] Values) v) =>
        from known in Known
        from first in OrNull(Gen.OneOf(u.Values))
        from second in OrNull(Gen.OneOf(v.Values))
        select $"{known}, CAST({first} AS {u.Type}), CAST({second} AS {v.Type})";

    private static Gen<string> Known => Gen.Select(
        OrNull(Gen.Frequency((2, Gen.Const(1)), (3, Gen.Int[0, 6])).Select(k => $"{k}")),
        OrNull(Gen.Int[0, 6].Select(i => $"{i}")),
        OrNull(Gen.OneOf("''", "'a'", "'ä'", "'日本'", "'😀'", "'it''s'")),
        OrNull(Gen.OneOf("0.0", "-0.0", "'nan'", "1.5", "'inf'")),
        OrNull(Gen.Int[0, 3].Select(d => $"{d}.5")),
        OrNull(Gen.Int[0, 3].Select(t => $"DATE '2026-01-01' + {t}")),
        OrNull(Gen.OneOf("[]", "[1]", "[1, NULL]", "[2, 1]")),
        (k, i, s, x, d, t, li) => $"CAST({k} AS INTEGER), CAST({i} AS BIGINT), CAST({s} AS VARCHAR), CAST({x} AS DOUBLE), CAST({d} AS DECIMAL(9,2)), CAST({t} AS DATE), "
            + $"CAST({li} AS INTEGER[]), CAST({{'a': {k}, 'b': {s}}} AS STRUCT(a INTEGER, b VARCHAR)), to_hours(CAST({i} AS INTEGER) * 12)");

    private static Gen<string> OrNull(Gen<string> values) => Gen.Frequency((6, values), (1, Gen.Const("NULL")));
}
