namespace Pipeline.Simulation.Grids;

/// <summary>A part of an array that all ranks hold together: a rectangle of rows and columns. A vector is one row.</summary>
/// <param name="Rows">Rows of the whole array.</param>
/// <param name="Columns">Columns of the whole array.</param>
/// <param name="Top">The part's first row.</param>
/// <param name="Left">The part's first column.</param>
/// <param name="Height">Rows of the part.</param>
/// <param name="Width">Columns of the part.</param>
public readonly record struct Window(int Rows, int Columns, int Top, int Left, int Height, int Width)
{
    /// <summary>Elements of the part.</summary>
    public int Count => Height * Width;

    /// <summary>The whole array.</summary>
    internal Window Whole => new(Rows, Columns, 0, 0, Rows, Columns);

    internal bool IsEmpty => Height == 0 || Width == 0;

    /// <summary>The elements that another part has too.</summary>
    internal Window Intersect(Window other)
    {
        var (top, left) = (Math.Max(Top, other.Top), Math.Max(Left, other.Left));
        var height = Math.Min(Top + Height, other.Top + other.Height) - top;
        var width = Math.Min(Left + Width, other.Left + other.Width) - left;
        return this with { Top = top, Left = left, Height = Math.Max(0, height), Width = Math.Max(0, width) };
    }

    /// <summary>Its pieces, row by row, when the whole array is cut into rectangles of a size.</summary>
    internal IEnumerable<Window> Cut(int height, int width)
    {
        for (long top = Top - (Top % height); top < Top + Height && !IsEmpty; top += height)
        {
            for (long left = Left - (Left % width); left < Left + Width; left += width)
                yield return Intersect(new Window(Rows, Columns, (int)top, (int)left, height, width));
        }
    }

    /// <summary>A part of a vector.</summary>
    public static Window Of(int length, int start, int count) => new(1, length, 0, start, 1, count);
}
