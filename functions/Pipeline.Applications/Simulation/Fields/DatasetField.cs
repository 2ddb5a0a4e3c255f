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
        if (opened.Files.Sum(file => file.Rows) is var count and (0 or > FieldData.MaxCells))
            throw new FormatException($"The dataset has {count:N0} rows; a field must have 1 to {FieldData.MaxCells:N0}.");
        var names = opened.Columns.Select(column => column.Name).ToList();
        var (y, x) = (Find(names, InputAxis.YNames), Find(names, InputAxis.XNames));
        var others = names.Except([y, x, "step", "time"]).ToList();
        variable ??= others is [var only]
            ? only
            : throw new FormatException($"Set 'variable' to the column with the values: {string.Join(", ", others.Take(20))}.");

        var cells = new List<Cell>();
        await foreach (var part in DatasetRows.ReadAsync(
            inputs.Store, dataset, [(y, "DOUBLE"), (x, "DOUBLE"), (variable, "DOUBLE")], (reader, _) => Cells(reader), ct))
        {
            cells.AddRange(part);
        }
        cells.Sort((a, b) => (a.Y, a.X).CompareTo((b.Y, b.X)));
        // By content, so that a compaction during the job is no change.
        inputs.Pin($"{dataset}.{variable}", Convert.ToHexString(SHA256.HashData(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(cells)))));

        var (rows, columns) = (Axis(y, cells.Select(cell => cell.Y)), Axis(x, cells.Select(cell => cell.X)));
        var hasDuplicates = cells.Zip(cells.Skip(1), (a, b) => (a.Y, a.X) == (b.Y, b.X)).Contains(true);
        if (hasDuplicates || (long)rows.Length * columns.Length != cells.Count)
        {
            throw new FormatException($"The dataset has {cells.Count:N0} rows for {rows.Length:N0} values of '{y}' and {columns.Length:N0} "
                + $"of '{x}'. It needs exactly one row for each pair.");
        }
        return new FieldData(rows, columns, [.. cells.Select(cell => cell.Value)]);
    }

    private static string Find(List<string> columns, IReadOnlyList<string> names) =>
        names.Select(name => columns.Find(c => c.Equals(name, StringComparison.OrdinalIgnoreCase))).OfType<string>().FirstOrDefault()
        ?? throw new FormatException($"The dataset needs a coordinate column with one of these names: {string.Join(", ", names)}.");

    private static InputAxis Axis(string name, IEnumerable<double> values)
    {
        double[] coordinates = [.. values.Distinct().Order()];
        if (!Array.TrueForAll(coordinates, double.IsFinite))
            throw new FormatException($"The column '{name}' has a null or a value that is not finite.");
        return new InputAxis(name, coordinates.Length, name is "row" or "column" ? null : coordinates);
    }

    private static List<Cell> Cells(DbDataReader reader)
    {
        var cells = new List<Cell>();
        while (reader.Read())
            cells.Add(new Cell(Value(0), Value(1), Value(2)));
        return cells;

        double Value(int column) => reader.IsDBNull(column) ? double.NaN : reader.GetDouble(column);
    }

    private readonly record struct Cell(double Y, double X, double Value);
}
