namespace Pipeline.Training;

/// <summary>Chooses a task's validation samples at random: of classes, the same fraction of each (a stratified split).</summary>
internal sealed class ValidationSplit(TrainingSpec spec, int task, bool isStreamed = false)
{
    private readonly Dictionary<double, (long Seen, long HeldOut)> _classes = [];
    private bool _hasAny;
    private ulong _chunks;

    /// <summary>For each sample of the task's next file, whether it is held out.</summary>
    public bool[] HeldOut(Samples samples, DataFile file)
    {
        var (fraction, heldOut) = (spec.Data.ValidationFraction, new bool[samples.Count]);
        if (fraction == 0)
            return heldOut;
        var place = isStreamed ? _chunks++ : (ulong)file.RowGroups[0];
        var rows = Enumerable.Range(0, samples.Count);
        if (!spec.Data.Stratify || !AreClasses(samples.Labels))
        {
            heldOut = [.. rows.Select(row => Draw(row) < fraction)];
            if (spec.Data.Stratify && !_hasAny && samples.Count > 1)
                heldOut[rows.MinBy(Draw)] = _hasAny = true;
            return heldOut;
        }
        foreach (var members in rows.GroupBy(row => samples.Labels[row]))
        {
            var (seen, before) = _classes.GetValueOrDefault(members.Key);
            seen += members.Count();
            var total = ShareOf(members.Key, seen);
            foreach (var row in members.OrderBy(Draw).Take((int)(total - before)))
                heldOut[row] = true;
            _classes[members.Key] = (seen, total);
        }
        return heldOut;

        double Draw(int row) =>
            new SeededRandom(SeededRandom.Mix((ulong)spec.Seed, 0x68656c64, (ulong)task, place, (ulong)row)).Fraction();
    }

    private long ShareOf(double label, long seen)
    {
        var share = spec.Data.ValidationFraction * seen;
        // A task has few photos of each class, so only rounding at random gives the right share over all tasks.
        if (isStreamed && spec.Data.Image is not null)
        {
            var seed = SeededRandom.Mix((ulong)spec.Seed, (ulong)task, BitConverter.DoubleToUInt64Bits(label));
            return (long)(share + new SeededRandom(seed).Fraction());
        }
        // A class with two samples or more is on both sides, however rare it is.
        return seen == 1 ? 0 : Math.Clamp((long)Math.Round(share), 1, seen - 1);
    }

    // Not by the spec's loss: it may change once the data is known, and samples that are lost must be made again as they were.
    private bool AreClasses(List<double> labels) => spec.Data.Label.Inferred == LabelSpec.InferTask
        ? labels.TrueForAll(InferredLabels.IsInteger) && InferredLabels.LookLikeClasses(labels.Distinct().Count(), labels.Count)
        : spec.Classifies();
}
