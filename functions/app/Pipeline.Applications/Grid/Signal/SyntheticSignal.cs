using System.Globalization;

namespace Pipeline.Grid.Applications.Signal;

/// <summary>A carrier in a synthetic recording.</summary>
/// <param name="Frequency">Its frequency at the recording's start, in Hz, from minus to plus half the rate.</param>
/// <param name="Drift">How its frequency changes, in Hz a second.</param>
/// <param name="Power">Its power at its strongest, where the noise has 1.</param>
/// <param name="Time">When it is strongest, in seconds; null for a carrier of constant power.</param>
/// <param name="Width">The standard deviation of its power in time, in seconds; a carrier that is passed by a telescope's beam.</param>
internal sealed record SyntheticSignal(double Frequency, double Drift, double Power, double? Time = null, double? Width = null)
{
    private const double HighestFrequency = 1e9 / 2;

    public static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<double?> Frequency = Table.Number("frequency", -HighestFrequency, HighestFrequency,
            "The initial frequency in Hz, within plus or minus half the sample rate.", required: true);
        public static readonly SpecField<double> Drift = Table.Number("drift", -1e6, 1e6, 0, "Its drift rate, in Hz per second.");
        public static readonly SpecField<double?> Power = Table.Number("power", 0, 1e6, "Its peak power, relative to the noise.", required: true);
        public static readonly SpecField<double?> Time = Table.Number("time", 0, 1e9, "Time of its peak in seconds; constant by default.");
        public static readonly SpecField<double?> Width = Table.Number("width", 1e-6, 1e9, "The standard deviation of its power in time, in seconds.");
    }

    public static SyntheticSignal Read(SpecReader spec, double rate)
    {
        var signal = new SyntheticSignal(
            spec.Read(Fields.Frequency) ?? 0, spec.Read(Fields.Drift), spec.Read(Fields.Power) ?? 0, spec.Read(Fields.Time), spec.Read(Fields.Width));
        if (Math.Abs(signal.Frequency) > rate / 2)
            spec.Fault("frequency", string.Create(CultureInfo.InvariantCulture,
                $"{signal.Frequency} is not between {-rate / 2} and {rate / 2}."));
        if (signal.Time is null != signal.Width is null)
            spec.Fault(signal.Time is null ? "time" : "width", "Set both 'time' and 'width' for a transient signal, or neither for a constant one.");
        spec.End();
        return signal;
    }
}
