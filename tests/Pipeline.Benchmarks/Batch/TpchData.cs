using Pipeline.Benchmarks.Measuring;
using Pipeline.Benchmarks.Queries;
using Pipeline.Tests.Sql.Shuffling;

namespace Pipeline.Benchmarks.Batch;

/// <summary>Generates tables with the schema and sizes of TPC-H.</summary>
internal static class TpchData
{
    private const long RowsPerFile = 1_500_000;

    /// <summary>Writes the tables below a folder, at a scale factor in thousandths.</summary>
    public static QuerySuite Write(string root, long thousandths)
    {
        var folders = new Dictionary<string, string>();
        using var duckDb = new DuckDbPeer(new Dictionary<string, string>());
        duckDb.Run("CREATE TEMP MACRO pick(i, n) AS (hash(i * 100 + n) % 1000000007)::BIGINT");
        var tables = TpchTables.Tables(
            suppliers: 10 * thousandths, customers: 150 * thousandths, parts: 200 * thousandths, orders: 1_500 * thousandths);
        foreach (var (name, rows, columns) in tables)
        {
            folders[name] = Directory.CreateDirectory(Path.Combine(root, name)).FullName;
            var values = columns.Replace("draw(", "pick(i, ", StringComparison.Ordinal);
            for (var first = 0L; first < rows; first += RowsPerFile)
            {
                var range = $"range({Figures.Whole(first)}, {Figures.Whole(Math.Min(rows, first + RowsPerFile))})";
                var file = Path.Combine(folders[name], $"{Figures.Whole(first)}.parquet");
                duckDb.Run($"COPY (SELECT {values} FROM {range} r(i)) TO {DuckDbPeer.Literal(file)} (FORMAT parquet)");
            }
        }

        return new QuerySuite(folders, [.. TpchQueries.All.OrderBy(query => query.Key).Select(q => (Figures.Whole(q.Key), q.Value))]);
    }
}
