using System.Globalization;

namespace Pipeline.Simulation.Programs;

/// <summary>A two-dimensional field that a user provides.</summary>
/// <param name="Y">The axis of its rows.</param>
/// <param name="X">The axis of its columns.</param>
/// <param name="Values">The cells, row by row.</param>
/// <param name="Units">The units of the values; null if unknown.</param>
internal sealed record FieldData(InputAxis Y, InputAxis X, double[] Values, string? Units = null)
{
    /// <summary>The max number of cells.</summary>
    public const int MaxCells = 1 << 26;

    public double this[int row, int column] => Values[row * X.Length + column];

    /// <summary>Refuses a shape before its cells are allocated.</summary>
    /// <exception cref="FormatException">It is empty or too large.</exception>
    public static void CheckShape(long rows, long columns)
    {
        if (rows < 1 || columns < 1 || (double)rows * columns > MaxCells)
            throw new FormatException($"The field has {rows:N0} × {columns:N0} cells; it must have 1 to {MaxCells:N0}.");
    }

    /// <summary>The same field with y or latitude along its rows, and ascending coordinates.</summary>
    /// <exception cref="FormatException">A value is missing, or the coordinates are not in order.</exception>
    public FieldData Normalize()
    {
        if (Array.FindIndex(Values, value => !double.IsFinite(value)) is >= 0 and var missing)
        {
            throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                $"The value at {Y.Describe(missing / X.Length)}, {X.Describe(missing % X.Length)} is missing or not finite. ")
                + "Fill missing values first.");
        }
        var transpose = Y.IsX || X.IsY;
        var (y, x) = transpose ? (X, Y) : (Y, X);
        var (ascendingY, ascendingX) = (y.Ascending(), x.Ascending());
        if (!transpose && !y.IsDescending && !x.IsDescending)
            return this;
        var values = new double[Values.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var (row, column) = (y.SourceIndex(i / x.Length), x.SourceIndex(i % x.Length));
            values[i] = transpose ? this[column, row] : this[row, column];
        }
        return new FieldData(ascendingY, ascendingX, values, Units);
    }
}
