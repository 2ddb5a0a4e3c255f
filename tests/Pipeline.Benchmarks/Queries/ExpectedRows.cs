using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>DuckDB's result of a query, to check a job's result against. Floats have a tolerance; all other values are exact.</summary>
/// <remarks>
/// Rows that tie under ORDER BY may come in any order, and LIMIT may keep any of them. To find the ties, the query runs twice without
/// LIMIT, with all columns as further sort keys: ascending, then descending. A group of tied rows is a range that the second run reverses.
/// </remarks>
internal sealed class ExpectedRows
{
    private const double DoubleTolerance = 1e-9;
    private const double FloatTolerance = 1e-5;

    private readonly DuckDbPeer _duckDb;
    private readonly string _sql;
    private readonly List<string> _types;
    private readonly List<string?[]> _rows;
    private readonly double[] _tolerances;

    public ExpectedRows(DuckDbPeer duckDb, string sql)
    {
        (_duckDb, _sql, _types, _rows) = (duckDb, sql, duckDb.Types(sql), duckDb.Rows(sql));
        _tolerances = [.. _types.Select(type => type switch { "DOUBLE" => DoubleTolerance, "FLOAT" => FloatTolerance, _ => 0 })];
    }

    /// <summary>Checks a result in a Parquet file.</summary>
    /// <returns>True if it has DuckDB's rows; false if it is correct too, but LIMIT kept other tied rows.</returns>
    /// <exception cref="BenchmarkException">The result is wrong.</exception>
    public bool Check(string file)
    {
        var source = $"FROM read_parquet({DuckDbPeer.Literal(file)})";
        if (_duckDb.Types(source).Count is var columns && columns != _types.Count)
            throw new BenchmarkException($"The result has {columns} columns; DuckDB's has {_types.Count}.");
        // Parquet has no 128-bit integers. Other types are not cast, because rounding could hide a difference.
        var values = _types.Select((type, i) => type is "HUGEINT" or "UHUGEINT" ? $"#{i + 1}::{type}" : $"#{i + 1}");
        var actual = _duckDb.Rows($"SELECT {string.Join(", ", values)} {source}");
        if (actual.Count != _rows.Count)
            throw new BenchmarkException($"The result has {actual.Count} rows; DuckDB's has {_rows.Count}.");
        var equal = actual.Zip(_rows).TakeWhile(pair => Same(pair.First, pair.Second)).Count();
        if (equal == actual.Count)
            return true;
        return DiffersOnlyInTies(actual)
            ? Contains(_rows, actual)
            : throw new BenchmarkException($"Row {equal + 1} is {Show(actual[equal])}; DuckDB's is {Show(_rows[equal])}.");
    }

    private bool DiffersOnlyInTies(List<string?[]> actual)
    {
        var (ascending, offset) = Unlimited("ASC NULLS FIRST");
        var (descending, _) = Unlimited("DESC NULLS LAST");
        if (ascending.Count != descending.Count || ascending.Count < offset + actual.Count)
            return false;
        for (int start = 0, end; start < offset + actual.Count; start = end)
        {
            end = start + 1;
            while (end <= ascending.Count && !IsReversed(start, end))
                end++;
            var (from, to) = (Math.Clamp(start - offset, 0, actual.Count), Math.Clamp(end - offset, 0, actual.Count));
            if (end > ascending.Count || !Contains(ascending[start..end], actual[from..to]))
                return false;
        }

        return true;

        bool IsReversed(int start, int end) =>
            Enumerable.Range(0, end - start).All(i => Same(ascending[start + i], descending[end - 1 - i]));
    }

    // The rows without the outermost LIMIT and OFFSET, with ties broken by all columns; and that offset.
    private (List<string?[]> Rows, int Offset) Unlimited(string direction)
    {
        var tree = _duckDb.Parse(_sql);
        var modifiers = Modifiers(tree);
        var limit = modifiers.FirstOrDefault(modifier => Is(modifier, "LIMIT_MODIFIER"));
        modifiers.Remove(limit);
        var positions = string.Join(", ", _types.Select((_, i) => $"{i + 1} {direction}"));
        var tieBreaker = Modifiers(_duckDb.Parse($"SELECT 1 ORDER BY {positions}"))[0]!;
        if (modifiers.FirstOrDefault(modifier => Is(modifier, "ORDER_MODIFIER"))?["orders"] is not JsonArray keys)
        {
            modifiers.Add(tieBreaker.DeepClone());
        }
        else if (!keys.Any(key => Is(key!["expression"], "STAR")))
        {
            foreach (var key in tieBreaker["orders"]!.AsArray())
                keys.Add(key!.DeepClone());
        }

        return (_duckDb.Rows(_duckDb.Print(tree)), limit?["offset"]?["value"]?["value"]?.GetValue<int>() ?? 0);

        static JsonArray Modifiers(JsonNode tree) => tree["statements"]![0]!["node"]!["modifiers"]!.AsArray();

        static bool Is(JsonNode? node, string type) => node?["type"]?.ToString() == type;
    }

    // Multiset inclusion.
    private bool Contains(List<string?[]> all, List<string?[]> some)
    {
        var unmatched = all.GroupBy(ExactValues).ToDictionary(group => group.Key, group => group.ToList());
        foreach (var row in some)
        {
            var candidates = unmatched.GetValueOrDefault(ExactValues(row), []);
            var match = candidates.FindLastIndex(candidate => Same(candidate, row));
            if (match < 0)
                return false;
            candidates.RemoveAt(match);
        }

        return true;

        string ExactValues(string?[] row) => Show(row.Where((_, i) => _tolerances[i] == 0));
    }

    private bool Same(string?[] a, string?[] b) => _tolerances.Index().All(column => Same(a[column.Index], b[column.Index], column.Item));

    private static bool Same(string? a, string? b, double tolerance) =>
        a == b || (tolerance > 0
            && double.TryParse(a, CultureInfo.InvariantCulture, out var x) && double.TryParse(b, CultureInfo.InvariantCulture, out var y)
            && Math.Abs(x - y) <= tolerance * Math.Max(1, Math.Min(Math.Abs(x), Math.Abs(y))));

    private static string Show(IEnumerable<string?> row) => $"({string.Join(", ", row.Select(value => value ?? "NULL"))})";
}
