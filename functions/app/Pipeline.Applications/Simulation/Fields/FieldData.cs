using Pipeline.NetCdf;

namespace Pipeline.Simulation.Programs;

/// <summary>Reads the cells at which some rows and columns of a field cross, row by row. Indices may repeat, in any order.</summary>
internal delegate double[] CellReader(int[] rows, int[] columns);

/// <summary>A two-dimensional field that a user provides. A large one stays in storage, and each rank reads its own cells.</summary>
/// <param name="Y">The axis of its rows.</param>
/// <param name="X">The axis of its columns.</param>
/// <param name="Read">Reads cells.</param>
/// <param name="Units">The units of the values; null if unknown.</param>
internal sealed record FieldData(InputAxis Y, InputAxis X, CellReader Read, string? Units = null)
{
    /// <summary>The max number of cells.</summary>
    public const int MaxCells = 1 << 30;

    /// <summary>A field of up to this many cells is kept in memory.</summary>
    public const int SmallCells = 1 << 20;

    private const int MaxSide = 1 << 25;

    /// <summary>The units that the file states, if the spec replaces them.</summary>
    public string? ReplacedUnits { get; init; }

    public long Cells => (long)Y.Length * X.Length;

    /// <summary>Refuses a shape before its cells are allocated.</summary>
    /// <exception cref="FormatException">It is empty or too large.</exception>
    public static void CheckShape(long rows, long columns)
    {
        if (Math.Min(rows, columns) < 1 || Math.Max(rows, columns) > MaxSide || rows * columns > MaxCells)
            throw new FormatException(
                $"The field has {rows:N0} × {columns:N0} cells; it must have 1 to {MaxCells:N0}, and {MaxSide:N0} a side.");
    }

    public static int[] Range(int start, int count) => [.. Enumerable.Range(start, count)];

    /// <summary>Reads from cells that are in memory, row by row.</summary>
    public static CellReader InMemory(double[] values, int width) => (rows, columns) =>
    {
        var cells = new double[rows.Length * columns.Length];
        for (var i = 0; i < cells.Length; i++) cells[i] = values[(rows[i / columns.Length] * width) + columns[i % columns.Length]];
        return cells;
    };

    /// <summary>Reads from an array in a file, in bands of a bounded size.</summary>
    public static CellReader InSlabs(Func<Slab, double[]> read) => (rows, columns) =>
    {
        var cells = new double[rows.Length * columns.Length];
        var left = columns.Min();
        var width = columns.Max() - left + 1;
        foreach (var band in rows.Index().GroupBy(row => row.Item / Math.Max(1, SmallCells / width)))
        {
            var top = band.Min(row => row.Item);
            var values = read(new Slab([(top, band.Max(row => row.Item) - top + 1), (left, width)]));
            foreach (var (index, row) in band)
            {
                for (var i = 0; i < columns.Length; i++)
                    cells[(index * columns.Length) + i] = values[((row - top) * width) + columns[i] - left];
            }
        }

        return cells;
    };

    public static FormatException Missing(string row, string column) =>
        new($"The value at {row}, {column} is missing or not finite. Fill missing values first.");

    public double[] ReadAll() => Read(Range(0, Y.Length), Range(0, X.Length));

    /// <exception cref="FormatException">A value is missing.</exception>
    public void CheckValues()
    {
        foreach (var rows in Range(0, Y.Length).Chunk(Math.Max(1, SmallCells / X.Length)))
        {
            if (Array.FindIndex(Read(rows, Range(0, X.Length)), value => !double.IsFinite(value)) is >= 0 and var cell)
                throw Missing(Y.Describe(rows[cell / X.Length]), X.Describe(cell % X.Length));
        }
    }

    /// <summary>The same field with y or latitude along its rows, and ascending coordinates.</summary>
    /// <exception cref="FormatException">The coordinates are not in order.</exception>
    public FieldData Normalize()
    {
        return Y.IsX || X.IsY
            ? new(X.Ascending(), Y.Ascending(), ReadTransposed, Units)
            : new(Y.Ascending(), X.Ascending(), ReadAscending, Units);

        double[] ReadAscending(int[] rows, int[] columns) =>
            Read(Array.ConvertAll(rows, Y.SourceIndex), Array.ConvertAll(columns, X.SourceIndex));

        double[] ReadTransposed(int[] rows, int[] columns)
        {
            var stored = ReadAscending(columns, rows);
            var cells = new double[stored.Length];
            for (var i = 0; i < cells.Length; i++) cells[i] = stored[(i % columns.Length * rows.Length) + (i / columns.Length)];
            return cells;
        }
    }
}
