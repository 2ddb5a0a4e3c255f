using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>Queries and the tables that they read.</summary>
/// <param name="Tables">Each table's folder of Parquet files, by name.</param>
/// <param name="Queries">The queries, in the order in which they run.</param>
internal sealed record QuerySuite(IReadOnlyDictionary<string, string> Tables, IReadOnlyList<(string Name, string Sql)> Queries)
{
    /// <summary>Reads a folder with <c>TABLE/*.parquet</c> and <c>queries/NAME.sql</c>.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="selected">Names of the queries to run, with or without leading zeros; empty for all.</param>
    public static QuerySuite Read(string folder, IReadOnlyList<string> selected)
    {
        var queryFolder = Path.Combine(folder, "queries");
        var files = Directory.Exists(queryFolder) ? Directory.GetFiles(queryFolder, "*.sql") : [];
        if (files.Length == 0)
            throw new BenchmarkException($"There are no .sql files in {queryFolder}.");
        var tables = Directory.GetDirectories(Path.GetFullPath(folder)).Where(table => FilesOf(table).Any())
            .ToDictionary(table => Path.GetFileName(table), StringComparer.OrdinalIgnoreCase);
        var queries = files.Order(StringComparer.Ordinal)
            .Select(file => (Name: Path.GetFileNameWithoutExtension(file), Sql: File.ReadAllText(file).Trim().TrimEnd(';'))).ToList();
        return new QuerySuite(tables, selected.Count == 0 ? queries : [.. selected.Select(Find).Distinct()]);

        (string, string) Find(string name) =>
            queries.FindIndex(query => query.Name.TrimStart('0') == name.TrimStart('0')) is var at and >= 0
                ? queries[at]
                : throw new BenchmarkException($"There is no query '{name}' in {queryFolder}.");
    }

    /// <summary>The Parquet files in a table's folder, by name.</summary>
    public static IEnumerable<string> FilesOf(string folder) => Directory.GetFiles(folder, "*.parquet").Order(StringComparer.Ordinal);
}
