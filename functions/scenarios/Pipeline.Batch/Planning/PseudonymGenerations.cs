using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Rejects a query that reads pseudonyms of several key generations, which never match. It uses the planner's footers.</summary>
internal static class PseudonymGenerations
{
    /// <exception cref="StorageException">The plan reads several.</exception>
    public static void Check(BatchPlan plan, IReadOnlyList<OpenTable> tables, IReadOnlyList<TableRead> reads)
    {
        var found = plan.Tables.SelectMany(table => Find(
            tables.First(open => open.Schema.Name == table.Name), table.Files,
            reads.First(read => SqlNames.Same(read.Table, table.Name)))).Distinct().ToList();
        var newest = found.MaxBy(column => column.Generation);
        if (found.FindAll(column => column.Generation < newest!.Generation) is not [var first, ..] outdated) return;
        var names = string.Join(", ", outdated.Select(old => $"{old.Dataset}.{old.Name}").Distinct());
        throw new StorageException($"Pseudonyms of an earlier key, in {names}, match none in {newest!.Dataset}.{newest.Name}. "
            + $"Refresh or recompute {first.Dataset}, or remap the column with 'pipeline datasets pseudonyms'.");
    }

    private static IEnumerable<Column> Find(OpenTable table, IEnumerable<BatchFile> files, TableRead read)
    {
        var strings = table.Schema.Columns.Where(column => column.Type == "VARCHAR").Select(column => column.Name)
            .Intersect(read.Columns, StringComparer.OrdinalIgnoreCase).ToHashSet();
        if (strings.Count == 0) yield break;
        var opened = files.Where(file => file.Slices == 0);
        foreach (var (name, chunk) in opened.SelectMany(file => file.RowGroups.SelectMany(group => table.Chunks(file, group))))
        {
            if (!strings.Contains(name)) continue;
            if (GenerationOf(chunk.Statistics.Min) is { } first) yield return new Column(table.Dataset.Name, name, first);
            if (GenerationOf(chunk.Statistics.Max) is { } last) yield return new Column(table.Dataset.Name, name, last);
        }
    }

    private static int? GenerationOf(string? value) =>
        value is not null && PseudonymText.TryRead(value, out var generation, stackalloc byte[PseudonymText.Bytes]) ? generation : null;

    private sealed record Column(string Dataset, string Name, int Generation);
}
