using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Makes one Parquet file of the tables in a compressed file, which must all have the same columns.</summary>
internal static class ZippedTables
{
    /// <exception cref="FormatException">One cannot be read, or differs from the first.</exception>
    public static async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        string file, string path, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var tables = new List<Converted>();
        await foreach (var (unpacked, name) in Packed.OpenAllAsync(file, path, folder, ct, context.Report))
        {
            using var scratch = TaskFolder.Create();
            var own = context with { Report = new ReadReport() };
            try
            {
                var (parquet, facts) = await TableFile.ConvertAsync((unpacked, name), own, scratch, ct);
                var target = folder.File($"{Guid.NewGuid():N}.parquet");
                if (parquet == file) target = file;
                else PortableFile.Move(parquet, target);
                tables.Add(new Converted(name, target, await FooterReader.ReadAsync(target, name, ct), facts, own.Report));
            }
            catch (FormatException e) when (!path.StartsWith(name, StringComparison.Ordinal))
            {
                throw new FormatException($"{name}: {e.Message}", e);
            }
        }

        if (tables is not [var only]) return (await JoinAsync(tables, context.Report, folder, ct), tables[0].Facts);
        context.Report.Add(only.Report);
        return (only.Parquet, only.Facts);
    }

    private static async Task<string> JoinAsync(List<Converted> tables, ReadReport report, TaskFolder folder, CancellationToken ct)
    {
        var names = tables[0].Footer.Columns.Select(column => column.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        if (tables.Find(table => !names.SetEquals(table.Footer.Columns.Select(column => column.Name)) || IsInPartition(table)) is { } odd)
        {
            throw new FormatException($"It contains several tables: {tables[0].Name} and {odd.Name} differ in their columns or partition "
                + "folders. Extract it and upload each one, or the folder if they belong together.");
        }

        report.Add($"Joined the rows of {ReadReport.Plural(tables.Count, "file")}.");
        foreach (var table in tables) report.Add(table.Report, table.Name);
        report.MemberRows.AddRange(tables.Select(table => table.Footer.Rows));
        var schema = DatasetSchema.Join("archive", tables.ConvertAll(table => table.AsDatasetFile()), []).ToTable("t", []);
        var target = folder.File($"{Guid.NewGuid():N}.parquet");
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(schema, tables.ConvertAll(table => table.AsLocalFile()));
        await session.WriteTypedAsync("FROM t", [.. schema.Columns.Select(WithOriginalType)], target, ct);
        return target;

        ColumnSchema WithOriginalType(ColumnSchema column) => tables
            .SelectMany(table => table.Footer.Columns.Where(own => SqlNames.Same(own.Name, column.Name)).Select(table.Footer.OriginalType))
            .Distinct().ToList() is [var type] ? column with { Type = type } : column;
    }

    private static bool IsInPartition(Converted table) => table.Name.Split('/')[..^1].Any(HivePartition.IsPartition);

    private sealed record Converted(string Name, string Parquet, ParquetFooter Footer, TableFacts Facts, ReadReport Report)
    {
        public DatasetFile AsDatasetFile() =>
            new(new ObjectInfo(DatasetFolders.Container, $"archive/{DatasetFolders.DataName(Name)}", 0, "", default), [], Footer);

        public ParquetFile AsLocalFile() => new LocalSlice(Parquet, null, IsInPlace: false, 0) { Columns = Footer.Columns }.ToFile([], []);
    }
}
