namespace Pipeline.Simulation.Imaging;

/// <summary>The values of the first and the last colour.</summary>
/// <param name="Low">The first.</param>
/// <param name="High">The last.</param>
internal sealed record ColourRange(double Low, double High)
{
    /// <summary>From the least to the greatest finite value, which may be equal.</summary>
    public static ColourRange Of(double[] values)
    {
        var finite = values.Where(double.IsFinite).DefaultIfEmpty(0);
        return new ColourRange(finite.Min(), finite.Max());
    }

    /// <summary>The range of a frame's scale: with the style's own bounds, and not empty.</summary>
    public ColourRange Drawn(FrameStyle style)
    {
        var (low, high) = (style.Low ?? Low, style.High ?? High);
        return high > low ? new ColourRange(low, high) : new ColourRange(low - 0.5, low + 0.5);
    }

    /// <summary>Where a value lies between the two, 0 to 1.</summary>
    public double Place(double value) => double.IsFinite(value) ? Math.Clamp((value - Low) / (High - Low), 0, 1) : 0;
}
