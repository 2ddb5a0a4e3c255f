using Pipeline.Simulation.Output;

namespace Pipeline.Simulation.Imaging;

/// <summary>As many cells of a field as a frame can show, evenly spaced.</summary>
/// <param name="Values">The cells, row by row.</param>
/// <param name="Rows">Their rows.</param>
/// <param name="Columns">Their columns.</param>
/// <param name="Extremes">Values among which are the least and the greatest finite one of the whole field.</param>
internal sealed record FieldSample(double[] Values, int Rows, int Columns, double[] Extremes)
{
    private const double MaxCells = 1 << 21;

    /// <exception cref="InvalidDataException">The output has no such field.</exception>
    public static async Task<FieldSample> ReadAsync(StoredSnapshot output, string name, CancellationToken ct)
    {
        var whole = output.Header.Parts.Find(part => part.Name == name)?.Window.Whole
            ?? throw new InvalidDataException($"The program outputs no field '{name}' to draw.");
        var stride = Math.Max(1, (int)Math.Ceiling(Math.Sqrt(whole.Rows / MaxCells * whole.Columns)));
        var (rows, columns) = (FirstAt(whole.Rows), FirstAt(whole.Columns));
        var (sample, extremes) = (new double[rows * columns], new List<double>());
        foreach (var band in TileFormat.BandsOf(whole))
        {
            var values = await output.ReadAsync(name, band, ct);
            var finite = values.Where(double.IsFinite).DefaultIfEmpty(double.NaN);
            extremes.AddRange([finite.Min(), finite.Max()]);
            for (var row = FirstAt(band.Top); row * stride < band.Top + band.Height; row++)
            {
                var start = (((row * stride) - band.Top) * band.Width) - band.Left;
                for (var column = FirstAt(band.Left); column * stride < band.Left + band.Width; column++)
                    sample[(row * columns) + column] = values[start + (column * stride)];
            }
        }

        return new FieldSample(sample, rows, columns, [.. extremes]);

        int FirstAt(int index) => (index + stride - 1) / stride;
    }
}
