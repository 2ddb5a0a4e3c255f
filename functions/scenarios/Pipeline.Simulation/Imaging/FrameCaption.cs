using System.Globalization;

namespace Pipeline.Simulation.Imaging;

/// <summary>The text below a frame's colour scale, such as <c>height (m) at 3 d 6 h</c>.</summary>
internal static class FrameCaption
{
    private const double MaxSeconds = 1e15;

    private static readonly (string Name, long Seconds)[] s_units = [("d", 86_400), ("h", 3_600), ("min", 60), ("s", 1)];

    /// <param name="field">The field's name.</param>
    /// <param name="unit">The field's unit; <c>1</c> for none.</param>
    /// <param name="time">The simulated time.</param>
    /// <param name="timeUnit">The unit of that time.</param>
    public static string Of(string field, string unit, double time, string timeUnit) =>
        $"{field}{(unit == "1" ? "" : $" ({unit})")} at {Time(time, timeUnit)}";

    // From two minutes on, seconds become the two largest units.
    private static string Time(double time, string unit)
    {
        if (unit != "s" || time is not (>= 120 and < MaxSeconds))
            return string.Create(CultureInfo.InvariantCulture, $"{time:g6} {unit}");
        var index = Array.FindIndex(s_units, one => time >= one.Seconds);
        var (large, small) = (s_units[index], s_units[index + 1]);
        var (whole, rest) = Math.DivRem((long)Math.Round(time / small.Seconds), large.Seconds / small.Seconds);
        return string.Create(CultureInfo.InvariantCulture, $"{whole:N0} {large.Name} {rest:00} {small.Name}");
    }
}
