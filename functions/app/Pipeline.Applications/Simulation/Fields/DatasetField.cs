using System.Collections;
using System.Data.Common;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Pipeline.Grid.Applications;
using Pipeline.Storage;

namespace Pipeline.Simulation.Programs;

/// <summary>Reads a field from a dataset that has one row per cell, with two coordinate columns.</summary>
internal static class DatasetField
{
    /// <exception cref="FormatException">The rows are not the cells of a grid.</exception>
    public static async Task<FieldData> ReadAsync(ProgramInputs inputs, string dataset, string? variable, CancellationToken ct)
    {
        using var footers = new FooterReader(inputs.Store);
        var opened = await new DatasetCatalog(inputs.Store, new DatasetListing(inputs.Store), footers).OpenAsync(dataset, ct);
        var count = opened.Files.Sum(file => file.Rows);
        if (count is 0 or > FieldData.MaxCells)
            throw new FormatException($"The dataset has {count:N0} rows; a field must have 1 to {FieldData.MaxCells:N0}.");
        var names = opened.Columns.Select(column => column.Name).ToList();
        var (y, x) = (Find(names, InputAxis.YNames), Find(names, InputAxis.XNames));
        var others = names.Except([y, x, "step", "time"]).ToList();
        variable ??= others is [var only]
            ? only
            : throw new FormatException($"Set 'variable' to the column with the values: {string.Join(", ", others.Take(20))}.");

        var table = new CellTable(inputs.Store, dataset, y, x, variable);
        // Up to version 1.4, every dataset was read whole, and pinned by that checksum.
        return count <= FieldData.SmallCells || inputs.IsPinned(table.Name)
            ? await ReadWholeAsync(inputs, table, ct) : await OpenAsync(inputs, table, ct);
    }

    private static async Task<FieldData> ReadWholeAsync(ProgramInputs inputs, CellTable table, CancellationToken ct)
    {
        var cells = new List<Cell>();
        await table.ScanAsync(cells.Add, ct);
        cells.Sort((a, b) => (a.Y, a.X).CompareTo((b.Y, b.X)));
        // By content, so that a compaction during the job is no change.
        inputs.Pin(table.Name, Convert.ToHexString(SHA256.HashData(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(cells)))));
        var (rows, columns) = (Axis(table.Y, Sorted(cells.Select(cell => cell.Y))), Axis(table.X, Sorted(cells.Select(cell => cell.X))));
        var hasDuplicates = cells.Zip(cells.Skip(1), (a, b) => (a.Y, a.X) == (b.Y, b.X)).Contains(true);
        var field = new FieldData(rows, columns, FieldData.InMemory([.. cells.Select(cell => cell.Value)], columns.Length));
        if (hasDuplicates || field.Cells != cells.Count) throw NoGrid(field, cells.Count);
        field.CheckValues();
        return field;
    }

    // Each rank scans the table, and keeps its own cells.
    private static async Task<FieldData> OpenAsync(ProgramInputs inputs, CellTable table, CancellationToken ct)
    {
        var known = inputs.Recall<Outline>(table.Name);
        var outline = known ?? inputs.Remember(table.Name, await OutlineAsync(table, ct));
        var field = new FieldData(Axis(table.Y, outline.Ys), Axis(table.X, outline.Xs), Read);
        if (field.Cells != outline.Rows) throw NoGrid(field, outline.Rows);
        if (known is not null) return field;
        var seen = new BitArray((int)outline.Rows);
        await RescanAsync(cell =>
        {
            var (row, column) = (Array.BinarySearch(outline.Ys, cell.Y), Array.BinarySearch(outline.Xs, cell.X));
            if (row < 0 || column < 0 || seen[(row * outline.Xs.Length) + column]) throw NoGrid(field, outline.Rows);
            if (!double.IsFinite(cell.Value)) throw FieldData.Missing(field.Y.Describe(row), field.X.Describe(column));
            seen[(row * outline.Xs.Length) + column] = true;
        }, ct);
        return field;

        double[] Read(int[] rows, int[] columns)
        {
            var (ys, xs) = (Positions(rows, outline.Ys), Positions(columns, outline.Xs));
            var values = new double[rows.Length * columns.Length];
            RescanAsync(cell =>
            {
                foreach (var row in ys.GetValueOrDefault(cell.Y, []))
                {
                    foreach (var column in xs.GetValueOrDefault(cell.X, [])) values[(row * columns.Length) + column] = cell.Value;
                }
            }, CancellationToken.None).GetAwaiter().GetResult();
            return values;
        }

        async Task RescanAsync(Action<Cell> visit, CancellationToken token)
        {
            if (await table.ScanAsync(visit, token) != outline.Checksum)
                throw new StorageException($"'{table.Name}' has changed since the job started. Submit the job again.");
        }
    }

    private static async Task<Outline> OutlineAsync(CellTable table, CancellationToken ct)
    {
        var (ys, xs, rows) = (new HashSet<double>(), new HashSet<double>(), 0L);
        var checksum = await table.ScanAsync(cell =>
        {
            rows++;
            if (ys.Add(cell.Y) | xs.Add(cell.X)) FieldData.CheckShape(ys.Count, xs.Count);
        }, ct);
        return new Outline(Sorted(ys), Sorted(xs), rows, checksum);
    }

    private static Dictionary<double, int[]> Positions(int[] indices, double[] coordinates) => indices.Index()
        .GroupBy(index => coordinates[index.Item], index => index.Index).ToDictionary(same => same.Key, same => same.ToArray());

    private static FormatException NoGrid(FieldData field, long rows) => new($"The dataset has {rows:N0} rows for {field.Y.Length:N0} "
        + $"values of '{field.Y.Name}' and {field.X.Length:N0} of '{field.X.Name}'. It needs exactly one row for each pair.");

    private static string Find(List<string> columns, IReadOnlyList<string> names) =>
        names.Select(name => columns.Find(c => c.Equals(name, StringComparison.OrdinalIgnoreCase))).OfType<string>().FirstOrDefault()
        ?? throw new FormatException($"The dataset needs a coordinate column with one of these names: {string.Join(", ", names)}.");

    private static double[] Sorted(IEnumerable<double> values) => [.. values.Distinct().Order()];

    private static InputAxis Axis(string name, double[] coordinates) =>
        new(name, coordinates.Length, name is "row" or "column" ? null : coordinates);

    private readonly record struct Cell(double Y, double X, double Value);

    private sealed record Outline(double[] Ys, double[] Xs, long Rows, long Checksum);

    private sealed record CellTable(IObjectStore Store, string Dataset, string Y, string X, string Variable)
    {
        public string Name => $"{Dataset}.{Variable}";

        /// <summary>Visits all rows, and returns a checksum that does not depend on their order.</summary>
        public Task<long> ScanAsync(Action<Cell> visit, CancellationToken ct) => DatasetRows
            .ReadAsync(Store, Dataset, [(Y, "DOUBLE"), (X, "DOUBLE"), (Variable, "DOUBLE")], (reader, _) => Scan(reader, visit), ct)
            .SumAsync(ct).AsTask();

        private long Scan(DbDataReader reader, Action<Cell> visit)
        {
            var sum = 0L;
            while (reader.Read())
            {
                var cell = new Cell(Coordinate(0, Y), Coordinate(1, X), Value(2));
                sum += Checksum.Of(MemoryMarshal.AsBytes(new ReadOnlySpan<Cell>(in cell)));
                visit(cell);
            }
            return sum;

            double Value(int column) => reader.IsDBNull(column) ? double.NaN : reader.GetDouble(column);

            double Coordinate(int column, string name) => Value(column) is var value && double.IsFinite(value) ? value
                : throw new FormatException($"The column '{name}' has a null or a value that is not finite.");
        }
    }
}
