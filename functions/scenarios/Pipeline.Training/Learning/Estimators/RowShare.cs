namespace Pipeline.Training;

/// <summary>Some pieces of a job's samples, as an estimator's inputs. Reading them blocks the thread.</summary>
internal sealed class RowShare(SampleStore store, TrainingJob job, IReadOnlyList<DataPiece> pieces, CancellationToken ct)
{
    // LightGBM's own default, unless the rows are wide.
    private const int MaxSampleRows = 200_000;
    private const int MaxSampleEntries = 4_000_000;
    private const int MaxSampleTasks = 256;

    // A piece has every eighth row of its task, so a few could miss a value that recurs with that period.
    private const int MinSamplePieces = 64;

    private readonly FeatureEncoder _encoder = EstimatorTrainer.EncoderOf(job.Spec, job.Index.Scaling);

    /// <summary>The targets of all rows, once they have been read.</summary>
    public float[] Targets => field ??= new float[pieces.Sum(piece => piece.Count)];

    private double EntriesPerRow => EstimatorMemory.EntriesPerRow(job.Spec.Data);

    public LabelledRows ReadAll()
    {
        var inputs = new SparseMatrix((int)(Targets.Length * EntriesPerRow));
        var row = 0;
        foreach (var samples in Load(pieces))
        {
            Encode(samples, inputs).CopyTo(Targets, row);
            row += samples.Count;
        }

        return new LabelledRows(inputs, _encoder.Width, Targets);
    }

    /// <summary>The rows piece by piece. Each block overwrites the one before.</summary>
    public IEnumerable<LabelledRows> ReadBlocks()
    {
        var (inputs, row) = (new SparseMatrix(), 0);
        foreach (var samples in Load(pieces))
        {
            inputs.Clear();
            var targets = Encode(samples, inputs);
            targets.CopyTo(Targets, row);
            row += samples.Count;
            LargeArrays.Collect();
            yield return new LabelledRows(inputs, _encoder.Width, targets);
        }
    }

    /// <summary>Random rows from all over the dataset, which may be sorted or periodic. Every worker draws the same.</summary>
    public LabelledRows ReadSample()
    {
        var random = new SeededRandom((ulong)job.Spec.Seed);
        var tasks = pieces.GroupBy(piece => piece.Task).Select(task => task.ToList()).ToList();
        var perTask = (MinSamplePieces + tasks.Count - 1) / tasks.Count;
        var chosen = random.Permutation(tasks.Count).Take(MaxSampleTasks).Select(index => tasks[index])
            .SelectMany(task => random.Permutation(task.Count).Take(perTask).Select(index => task[index])).ToList();
        var wanted = Math.Min(MaxSampleRows, MaxSampleEntries / EntriesPerRow);
        var fraction = wanted / chosen.Sum(piece => (long)piece.Count);
        var (inputs, targets) = (new SparseMatrix((int)(1.05 * wanted * EntriesPerRow)), new List<float>());
        foreach (var samples in Load(chosen))
            targets.AddRange(Encode(samples.Subset(Enumerable.Range(0, samples.Count).Where(_ => random.Fraction() < fraction)), inputs));
        return new LabelledRows(inputs, _encoder.Width, [.. targets]);
    }

    // The next piece is fetched while the caller works.
    private IEnumerable<Samples> Load(IReadOnlyList<DataPiece> some)
    {
        var next = store.LoadAsync(job, some[0], ct);
        foreach (var following in some.Skip(1))
        {
            var samples = next.GetAwaiter().GetResult();
            next = store.LoadAsync(job, following, ct);
            yield return samples;
        }

        yield return next.GetAwaiter().GetResult();
    }

    private float[] Encode(Samples samples, SparseMatrix inputs)
    {
        var scaling = job.Index.Scaling;
        for (var row = 0; row < samples.Count; row++) _encoder.Encode(samples, row, inputs);
        return [.. samples.Labels.Select(label => (float)((label - scaling.LabelMean) / scaling.LabelDeviation))];
    }
}
