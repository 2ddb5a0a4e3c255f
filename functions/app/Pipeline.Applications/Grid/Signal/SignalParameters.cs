using System.Numerics;

namespace Pipeline.Grid.Applications.Signal;

/// <summary>The parameters of a signal search.</summary>
internal sealed record SignalParameters(
    double? Rate, long Samples, SyntheticRecording? Synthetic, int Block, IReadOnlyList<int> Transforms, int FirstDrift, int Drifts, double DriftStep, int? DriftsPerUnit,
    double Spike, double Gaussian, string InPhaseColumn, string QuadratureColumn)
{
    private const int MostSignals = 100;

    public static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<double?> Rate = Table.Number("rate", 1, 1e9, "Samples per second; a WAV file has its own.");
        public static readonly SpecField<int?> Block = Power("block", "Samples per work unit, a power of two; 262144 by default.");
        public static readonly SpecField<int?> Shortest = Power("shortestTransform", "The shortest transform, a power of two up to the block; 1024 by default.");
        public static readonly SpecField<int?> Longest = Power("longestTransform", "The longest transform, a power of two from the shortest to the block; a quarter of the block by default.");

        public static readonly SpecTable DriftTable = new();
        public static readonly SpecField<double> DriftStep = DriftTable.Number("step", 1e-9, 1e6, 0.1, "Step between drift rates.");
        public static readonly SpecField<double> DriftFrom = DriftTable.Number("from", -1e6, 1e6, 0, "The lowest drift rate.");
        public static readonly SpecField<double> DriftTo = DriftTable.Number("to", -1e6, 1e6, 0, "The highest drift rate.");
        public static readonly SpecField<SpecReader> Drift = Table.SectionOrEmpty("drift", DriftTable, "Drift rates to search, in Hz per second.");

        public static readonly SpecTable ThresholdTable = new();
        public static readonly SpecField<double> Spike = ThresholdTable.Number("spike", 1, 1e9, 24, "For peaks in one spectrum.");
        public static readonly SpecField<double> Gaussian = ThresholdTable.Number("gaussian", 1, 1e9, 14, "For signals that rise and fall as a telescope's beam passes.");
        public static readonly SpecField<SpecReader> Thresholds = Table.SectionOrEmpty("thresholds", ThresholdTable, "Lowest power to report, relative to the noise.");

        public static readonly SpecField<int?> DriftsPerUnit = Table.Integer("driftsPerUnit", 1, SignalUnit.MaxDrifts, "Drift rates per work unit; 16 by default, all for a dataset.");

        public static readonly SpecTable ColumnTable = new();
        public static readonly SpecField<string?> InPhase = ColumnTable.Text("inPhase", "In-phase component; 'i' by default.");
        public static readonly SpecField<string?> Quadrature = ColumnTable.Text("quadrature", "Quadrature component; 'q' by default.");
        public static readonly SpecField<SpecReader> Columns = Table.SectionOrEmpty("columns", ColumnTable, "The columns of a dataset with a recording.");

        public static readonly SpecTable RecordingTable = new();
        public static readonly SpecField<long?> Samples = RecordingTable.Integer("samples", SignalUnit.LeastTransform, 1L << 40, "Number of samples; at least one block.", required: true);
        public static readonly SpecField<long> Seed = RecordingTable.Integer("seed", long.MinValue, long.MaxValue, 1, "Random seed of the noise.");
        public static readonly SpecField<IReadOnlyList<SpecReader>> Signals = RecordingTable.Sections(
            "signals", SyntheticSignal.Fields.Table, "The carrier signals.", MostSignals);
        public static readonly SpecField<SpecReader?> Recording = Table.Section("recording", RecordingTable, "A synthetic recording, instead of an input.");

        private static SpecField<int?> Power(string name, string about) => Table.Integer(name, SignalUnit.LeastTransform, SignalUnit.MaxBlock, about);
    }

    public static SignalParameters Read(GridSource source, ICollection<SpecFault> faults)
    {
        var found = new List<SpecFault>();
        var spec = ParameterReader.Open(source, found);
        var rate = spec.Read(Fields.Rate);
        var block = Power(spec, Fields.Block, SignalUnit.MaxBlock) ?? 1 << 18;
        var transforms = ReadTransforms(spec, block);
        var drifts = spec.Read(Fields.Drift);
        var step = drifts.Read(Fields.DriftStep);
        var (from, to) = (drifts.Read(Fields.DriftFrom), drifts.Read(Fields.DriftTo));
        var (first, last) = (Math.Round(from / step), Math.Round(to / step));
        if (last < first)
            drifts.Fault("to", "Must not be less than 'from'.");
        else if (Math.Max(Math.Abs(first), Math.Abs(last)) > SignalUnit.MaxDrifts || last - first >= SignalUnit.MaxDrifts)
            drifts.Fault("step", $"This gives more than {SignalUnit.MaxDrifts:N0} drift rates. Use a larger step.");
        else
            last = Math.Min(last, first + SignalUnit.MaxDrifts - 1);
        drifts.End();
        var thresholds = spec.Read(Fields.Thresholds);
        var (spike, gaussian) = (thresholds.Read(Fields.Spike), thresholds.Read(Fields.Gaussian));
        thresholds.End();
        var perUnit = spec.Read(Fields.DriftsPerUnit);
        var columns = spec.Read(Fields.Columns);
        var (inPhase, quadrature) = (columns.Read(Fields.InPhase) ?? "i", columns.Read(Fields.Quadrature) ?? "q");
        columns.End();
        var recording = spec.Read(Fields.Recording);
        var samples = recording?.Read(Fields.Samples) ?? 0;
        var seed = recording?.Read(Fields.Seed) ?? 1;
        var signals = recording?.Read(Fields.Signals).Select(signal => SyntheticSignal.Read(signal, rate ?? 1e9)).ToList();
        if (samples > 0 && samples < block)
            recording!.Fault("samples", $"{samples} samples do not fill a block of {block}. Use more samples or a smaller 'block'.");
        recording?.End();
        spec.End();
        var inputs = (source.Dataset is null ? 0 : 1) + (source.File is null ? 0 : 1) + (recording is null ? 0 : 1);
        if (inputs != 1)
            found.Add(new SpecFault("/input", $"Set exactly one of 'input.file' (WAV), 'input.dataset' (Parquet) and 'parameters.recording' (synthetic); found {inputs}."));
        if (source.File is null && rate is null)
            found.Add(new SpecFault("/parameters/rate", "The field 'rate' is missing: the number of samples per second."));
        else if (source.File is not null && rate is not null)
            found.Add(new SpecFault("/parameters/rate", "A WAV file specifies its own sample rate. Remove 'rate'."));
        foreach (var fault in found)
            faults.Add(fault);
        return new SignalParameters(rate, samples, recording is null ? null : new SyntheticRecording(seed, signals!), block, transforms, (int)first, (int)(last - first) + 1, step, perUnit, spike, gaussian, inPhase, quadrature);
    }

    private static List<int> ReadTransforms(SpecReader spec, int block)
    {
        // The shortest shows what comes and goes, the longest what stays.
        var shortest = Power(spec, Fields.Shortest, block) ?? Math.Min(block, 1_024);
        var longest = Power(spec, Fields.Longest, block, shortest) ?? Math.Max(shortest, block / 4);
        return [.. Enumerable.Range(0, 31).Select(i => (long)shortest << (2 * i)).TakeWhile(length => length <= longest).Select(length => (int)length)];
    }

    private static int? Power(SpecReader spec, SpecField<int?> field, int max, int min = SignalUnit.LeastTransform)
    {
        if (spec.Read(field) is not { } number)
            return null;
        if (number < min || number > max)
        {
            spec.Fault(field.Name, $"{number} is not between {min} and {max}.");
            return null;
        }
        if (BitOperations.IsPow2(number))
            return number;
        var above = BitOperations.RoundUpToPowerOf2((uint)number);
        spec.Fault(field.Name, $"{number} is not a power of two. Use {above / 2} or {above}.");
        return null;
    }
}
