namespace Pipeline.Simulation.Programs;

/// <summary>A rectangular grid with constant spacing along each axis.</summary>
/// <param name="Rows">Cells along y.</param>
/// <param name="Columns">Cells along x.</param>
/// <param name="Y">The coordinates of rows.</param>
/// <param name="X">The coordinates of columns.</param>
/// <param name="Periodic">Whether opposite edges are joined; otherwise there is a wall one cell beyond each.</param>
internal sealed record PlaneGrid(int Rows, int Columns, FieldAxis Y, FieldAxis X, bool Periodic)
{
    /// <summary>A grid of square cells. By default its longer side, from wall to wall, has the length 1.</summary>
    public static PlaneGrid Of(int rows, int columns, bool periodic, double? spacing = null)
    {
        var step = spacing ?? 1.0 / (Math.Max(rows, columns) + (periodic ? 0 : 1));
        var first = periodic ? 0 : step;
        return new PlaneGrid(rows, columns, new FieldAxis("y", first, step), new FieldAxis("x", first, step), periodic);
    }

    /// <summary>The grid of a field, with its coordinates unless a spacing is given.</summary>
    /// <exception cref="FormatException">The field is too small, or its coordinates are not evenly spaced.</exception>
    public static PlaneGrid Of(FieldData field, bool periodic, double? spacing)
    {
        if (Math.Min(field.Y.Length, field.X.Length) < 2)
            throw new FormatException($"The field has {field.Y.Length} × {field.X.Length} cells; it needs at least 2 × 2.");
        var grid = Of(field.Y.Length, field.X.Length, periodic, spacing);
        return spacing is null ? grid with { Y = Axis(grid.Y, field.Y), X = Axis(grid.X, field.X) } : grid;
    }

    /// <summary>Whether another grid has the same cells.</summary>
    public bool Matches(PlaneGrid other) => Matches(Y, other.Y, Rows) && Matches(X, other.X, Columns);

    private static bool Matches(FieldAxis a, FieldAxis b, int length) =>
        Math.Abs(a.First - b.First) + length * Math.Abs(a.Spacing - b.Spacing) < 0.1 * a.Spacing;

    private static FieldAxis Axis(FieldAxis otherwise, InputAxis axis)
    {
        if (axis.Coordinates is not [var first, .., var last] coordinates)
            return otherwise;
        var step = (last - first) / (axis.Length - 1);
        // Coordinates are often rounded, or in single precision.
        return coordinates.Index().All(c => Math.Abs(c.Item - first - c.Index * step) < 0.02 * step)
            ? otherwise with { First = first, Spacing = step }
            : throw new FormatException($"The coordinates of '{axis.Name}' are not evenly spaced. Interpolate to a regular grid.");
    }
}
