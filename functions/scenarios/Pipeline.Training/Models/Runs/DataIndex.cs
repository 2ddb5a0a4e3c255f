using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>The prepared samples of a job: where they are, and what follows from how many there are.</summary>
/// <param name="Shards">The training shards, in a fixed order.</param>
/// <param name="Validation">The parts of the validation data.</param>
/// <param name="Scaling">How raw values become inputs.</param>
/// <param name="StepsPerEpoch">Batches of one pass over the data.</param>
/// <param name="RoundsPerEpoch">Rounds of an epoch.</param>
/// <param name="Rounds">Rounds of the whole training.</param>
public sealed record DataIndex(
    IReadOnlyList<DataShard> Shards, IReadOnlyList<DataShard> Validation, Scaling Scaling, int StepsPerEpoch, int RoundsPerEpoch, int Rounds)
{
    /// <summary>The texts of each feature that get an input of their own, in jobs that earlier versions started; otherwise null.</summary>
    public IReadOnlyList<IReadOnlyList<string>?>? Categories { get; init; }

    /// <summary>How much samples of each class count; null where all count alike.</summary>
    public IReadOnlyList<double>? ClassWeights { get; init; }

    /// <summary>The values for what the spec left open; null in jobs that earlier versions started.</summary>
    [JsonInclude]
    internal TrainingChoices? Choices { get; init; }

    /// <summary>The fraction of training samples in each class, or the mean of a numeric label; null if unknown.</summary>
    [JsonInclude]
    internal IReadOnlyList<double>? Prior { get; init; }

    /// <summary>The images that were left out; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SkippedImages? Skipped { get; init; }

    /// <summary>Into how many parts validation data is cut at most.</summary>
    public const int ValidationParts = 8;

    /// <summary>The most workers that a column may make.</summary>
    public const int MostShards = 1_000;

    // Their numbers have eight digits in the names of blobs.
    private const int MostSteps = 99_999_999;

    /// <summary>How many training samples there are.</summary>
    public long TrainingCount() => Shards.Sum(s => (long)s.Count());

    /// <summary>How many validation samples there are.</summary>
    public long ValidationCount() => Validation.Sum(s => (long)s.Count());

    /// <exception cref="TrainingException">There are too few samples, or a shard is empty.</exception>
    internal static DataIndex Of(TrainingSpec spec, IReadOnlyList<DataReport> reports)
    {
        var federated = spec.Strategy.Type == StrategySpec.Federated;
        var names = spec.Strategy.ShardBy is not null && federated
            ? [.. reports.SelectMany(r => r.Pieces.Keys).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]
            : Enumerable.Range(0, spec.Slices).Select(i => Name(i)).ToList();
        var shards = names.Select(name => new DataShard(name, Pieces(reports, r => r.Pieces, name))).ToList();
        var validation = Enumerable.Range(0, ValidationParts).Select(i => new DataShard(Name(i), Pieces(reports, r => r.Validation, Name(i)))).Where(s => s.Count() > 0).ToList();

        if (reports.All(report => report.Count == 0) && SkippedIn(reports) is { } skipped)
            throw new TrainingException($"There are no training samples. {skipped.Describe()}", "Fix the files or data.image.");
        if (spec.Data.Sample is not null && shards.Sum(s => (long)s.Count()) < spec.Slices)
            throw new TrainingException("The sample has too few training rows.", "Raise data.sample (--sample).");
        if (shards.Count == 0 || shards.TrueForAll(s => s.Count() == 0))
            throw new TrainingException("There are no training samples.", "Check data.where and data.validation: they exclude all rows.");
        if (shards.Count > MostShards)
            throw new TrainingException($"strategy.shardBy has {shards.Count} values; the limit is {MostShards} workers.", "Shard by a coarser key, such as hash(column) % 100.");
        if (!spec.Model.IsEstimator && !federated && shards.Sum(s => (long)s.Count()) is var rows && rows < spec.Slices)
        {
            throw new TrainingException(
                $"There are {rows} training rows, but this network needs at least {spec.Slices}, one for each slice of a batch.",
                "Add rows, train a linear model, or set a smaller options.slices.");
        }
        if (!spec.Model.IsEstimator && shards.Find(s => s.Count() == 0) is { } empty)
        {
            throw new TrainingException(
                $"Shard {empty.Name} of {shards.Count} is empty: there are {shards.Sum(s => s.Count())} training samples.",
                federated ? "Use fewer workers." : "Use fewer workers or a smaller options.slices.");
        }
        var loaded = shards.Concat(validation).Where(shard => spec.Data.NeedsStrings || shard.Pieces is [{ BlockSize: 0 }, ..]);
        if (!spec.Model.IsEstimator && loaded.FirstOrDefault(s => s.Bytes() > Array.MaxLength) is { } large)
        {
            throw new TrainingException(
                $"Shard {large.Name} has {ByteSize.Format(large.Bytes())} of samples; the limit is {ByteSize.Format(Array.MaxLength)}.",
                $"Use more {(federated ? "workers" : "slices (options.slices)")}, or filter rows with data.where.");
        }
        if (validation.Count == 0)
            throw new TrainingException("There are no validation samples.",
                spec.Data.ValidationWhere is not null
                    ? "Fix data.validation.where: no row matches it."
                    : spec.Classifies() && spec.Data.ValidationFraction > 0 ? "No class has two rows. Fix data.label, or add rows."
                    : "Increase data.validation.fraction, or use a data.validation.dataset that has rows.");

        var choices = TrainingChoices.Of(spec, reports);
        spec = choices.Apply(spec);
        reports = InferredLabels.WithClassCounts(reports, spec.Data.Label);
        SkippedIn(reports)?.EnsureNoClassIsLost(spec.Data.Label, reports);

        if (federated && StrategySpec.Participants(spec.Strategy.Fraction, shards.Count) is var participants && participants > TrainingSpec.MostWorkers)
            throw new TrainingException($"{participants} workers would take part in each round; the limit is {TrainingSpec.MostWorkers}.", "Lower strategy.fraction.");
        if (federated || spec.Model.IsEstimator)
            return new DataIndex(shards, validation, Scaling.Of(spec, reports), 1, 1, spec.Epochs).With(spec, choices, reports);
        var steps = shards.Select((s, i) => (s.Count() + SliceSize(spec, i) - 1) / SliceSize(spec, i)).Max();
        if ((long)steps * spec.Epochs > MostSteps)
            throw new TrainingException($"{spec.Epochs:N0} epochs of {steps:N0} steps exceed the limit of {MostSteps:N0} steps per training job.", "Use fewer epochs or a larger batchSize.");
        var perRound = spec.Strategy.Type == StrategySpec.LocalSgd ? spec.Strategy.LocalSteps : spec.Strategy.Accumulate;
        var rounds = (steps + perRound - 1) / perRound;
        return new DataIndex(shards, validation, Scaling.Of(spec, reports), steps, rounds, rounds * spec.Epochs)
            .With(spec, choices, reports);
    }

    /// <summary>A spec with what only the data can tell.</summary>
    internal TrainingSpec Complete(TrainingSpec spec) => WithCounts(Choices?.Apply(spec) ?? spec);

    private TrainingSpec WithCounts(TrainingSpec spec) => spec with
    {
        ClassWeights = ClassWeights,
        Data = Categories is null ? spec.Data : spec.Data with { Features = [.. spec.Data.Features.Zip(Categories, (feature, texts) => feature with { Categories = texts })] },
    };

    private DataIndex With(TrainingSpec spec, TrainingChoices choices, IReadOnlyList<DataReport> reports) => this with
    {
        Choices = choices,
        Skipped = SkippedIn(reports),
        ClassWeights = spec.ClassWeights is null ? null : WeightsOf(spec.ClassWeights, reports),
        Prior = !spec.Classifies() ? [Scaling.Of(reports, spec.Data.Features.Count).Mean]
            : reports.Any(r => r.Classes is null) ? null
            : [.. spec.Data.Label.Classes.Select((_, i) => (double)reports.Sum(r => r.Classes![i]) / TrainingCount())],
    };

    private static SkippedImages? SkippedIn(IReadOnlyList<DataReport> reports) =>
        reports.Select(report => report.Skipped).DefaultIfEmpty().Aggregate(SkippedImages.Add);

    // Such that samples weigh one on average: then neither the learning rate nor the loss is another because of them.
    private static IReadOnlyList<double> WeightsOf(IReadOnlyList<double> given, IReadOnlyList<DataReport> reports)
    {
        var counts = reports.Select(r => r.Classes!).Aggregate((a, b) => [.. a.Zip(b, (x, y) => x + y)]);
        var weights = given.Count > 0 ? given : [.. counts.Select(count => count == 0 ? 0 : 1.0 / count)];
        var mean = counts.Zip(weights, (count, weight) => count * weight).Sum() / counts.Sum();
        return mean > 0
            ? [.. weights.Select(weight => weight / mean)]
            : throw new TrainingException("No class in the training samples has a weight above 0.", "Fix classWeights.");
    }

    /// <summary>How many samples of a batch one slice has.</summary>
    internal static int SliceSize(TrainingSpec spec, int slice) => (spec.BatchSize / spec.Slices) + (slice < spec.BatchSize % spec.Slices ? 1 : 0);

    /// <summary>The name of a shard that has only a number.</summary>
    internal static string Name(int number) => number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    private static List<DataPiece> Pieces(IReadOnlyList<DataReport> reports, Func<DataReport, IReadOnlyDictionary<string, DataPiece>> of, string name) =>
        [.. reports.Select(r => of(r).GetValueOrDefault(name)).OfType<DataPiece>()];
}
