using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>What a trained model's samples reveal about its features. A model of images has no profile and no importance.</summary>
internal sealed record Assessment(
    IReadOnlyList<FeatureProfile>? Profile, PermutationImportance? Importance, IReadOnlyList<string> Warnings)
{
    public IReadOnlyList<ModelScore>? Scores { get; init; }

    public Histogram? Predictions { get; init; }
}

/// <summary>Profiles and reviews the features of a model that is about to be published.</summary>
internal sealed class ModelAssessor(SampleStore samples, IObjectStore store)
{
    // A sample has rows of this many tasks, from all over the dataset, which may be sorted.
    private const int SampledTasks = 8;

    // Streams keep the counts of each histogram in their state.
    private const int MaxHistograms = 30;

    public async Task<Assessment> AssessAsync(TrainingJob job, TrainedModel model, int epoch, CancellationToken ct)
    {
        var data = job.Spec.Data;
        if (data.Image is not null)
            return new Assessment(null, null, []);
        var reports = new List<DataReport>();
        for (var task = 0; task < job.Plan.Tasks.Count; task++)
            reports.Add(await store.ReadJsonAsync<DataReport>(JobFiles.Container, job.Run.DataReport(task), StoredJson.Options, ct));
        var training = await SampleAsync(job, job.Index.Shards, ct);
        var validation = await SampleAsync(job, job.Index.Validation, ct);
        var importance = PermutationImportance.Measure(data, validation, Predict);
        var unimportant = importance.Columns.Keys.Skip(MaxHistograms).ToHashSet();
        var predictions = Predict(validation).WithLabelsOf(validation);
        var review = new ScoreReview(job, new FoldTrainer(job, epoch), Join(training, validation), importance);
        // On a thread of its own, as OpenMP keeps a team of threads for each thread that has called it.
        await Task.Factory.StartNew(
            () => review.Run(Metrics.Of(importance.Metric, predictions), ct), ct, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var ofFeatures = FeatureReview.Warnings(job.Spec, training, job.Index.TrainingCount() + job.Index.ValidationCount());
        return new Assessment([.. data.Features.Select(Profile)], importance, [.. ofFeatures, .. review.Warnings])
        {
            Scores = review.Scores.Count > 0 ? review.Scores : null,
            Predictions = Histogram.OfNumbers(Histogram.ValuesOf(predictions)),
        };

        FeatureProfile Profile(FeatureSpec feature, int index) => FeatureProfile.Measure(feature, index, reports, training) with
        {
            TextScores = feature.Text is null ? null : Explainer.MeasureTextScores(index, training, Predict),
            Histogram = unimportant.Contains(feature.Column) ? null : Histogram.OfFeature(feature, training.Column(index)),
        };

        Predictions Predict(Samples rows) => model.Predict(rows, ct);
    }

    private static Samples Join(Samples first, Samples second)
    {
        var all = first.Subset(Enumerable.Range(0, first.Count));
        AddRandom(second, Math.Max(0, FeatureReview.MaxRows - first.Count), all);
        all.Strings = first.Strings!.UnionBy(second.Strings!, pair => pair.Key).ToDictionary();
        return all;
    }

    // In random order.
    private async Task<Samples> SampleAsync(TrainingJob job, IReadOnlyList<DataShard> shards, CancellationToken ct)
    {
        var tasks = shards.SelectMany(shard => shard.Pieces).GroupBy(piece => piece.Task).OrderBy(task => task.Key).ToList();
        var chosen = tasks.Chunk((tasks.Count + SampledTasks - 1) / SampledTasks).Select(run => run[run.Length / 2]).ToList();
        var fraction = Math.Min(1, FeatureReview.MaxRows / chosen.Sum(task => task.Sum(piece => (double)piece.Count)));
        var sample = SampleReader.Empty(job.Spec.Data);
        var strings = new Dictionary<double, string>();
        foreach (var task in chosen)
        {
            var wanted = (int)Math.Ceiling(fraction * task.Sum(piece => piece.Count));
            // Shards are alike, unless a column decides them.
            var pieces = job.Spec.Strategy.ShardBy is null ? FirstPieces(task, wanted) : task;
            var loaded = await samples.LoadAsync(job.Plan, job.Run, new DataShard("sample", [.. pieces]), ct);
            AddRandom(loaded, wanted, sample);
            foreach (var (number, text) in loaded.Strings?.AsEnumerable() ?? [])
                strings[number] = text;
        }
        var shuffled = SampleReader.Empty(job.Spec.Data);
        AddRandom(sample, sample.Count, shuffled);
        shuffled.Strings = strings;
        return shuffled;
    }

    private static IEnumerable<DataPiece> FirstPieces(IEnumerable<DataPiece> pieces, int rows)
    {
        foreach (var piece in pieces)
        {
            yield return piece;
            rows -= piece.Count;
            if (rows <= 0)
                break;
        }
    }

    private static void AddRandom(Samples source, int count, Samples target)
    {
        foreach (var row in new SeededRandom((ulong)source.Count).Permutation(source.Count).Take(count))
            target.Add(source, row);
    }
}
