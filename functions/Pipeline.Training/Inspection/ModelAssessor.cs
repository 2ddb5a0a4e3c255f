using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>What a trained model's samples reveal about its features. A model of images has no profile and no importance.</summary>
internal sealed record Assessment(
    IReadOnlyList<FeatureProfile>? Profile, PermutationImportance? Importance, IReadOnlyList<string> Warnings);

/// <summary>Profiles and reviews the features of a model that is about to be published.</summary>
internal sealed class ModelAssessor(SampleStore samples, IObjectStore store)
{
    // A sample has rows of this many tasks, from all over the dataset, which may be sorted.
    private const int SampledTasks = 8;

    public async Task<Assessment> AssessAsync(TrainingJob job, TrainedModel model, CancellationToken ct)
    {
        var data = job.Spec.Data;
        if (data.Image is not null)
            return new Assessment(null, null, []);
        var reports = new List<DataReport>();
        for (var task = 0; task < job.Plan.Tasks.Count; task++)
            reports.Add(await store.ReadJsonAsync<DataReport>(JobFiles.Container, job.Run.DataReport(task), StoredJson.Options, ct));
        var training = await SampleAsync(job, job.Index.Shards, ct);
        return new Assessment(
            [.. data.Features.Select(Profile)],
            PermutationImportance.Measure(data, await SampleAsync(job, job.Index.Validation, ct), Predict),
            [.. FeatureReview.Warnings(job.Spec, training, job.Index.TrainingCount() + job.Index.ValidationCount())]);

        FeatureProfile Profile(FeatureSpec feature, int index) => FeatureProfile.Measure(feature, index, reports, training) with
        {
            TextScores = feature.Text is null ? null : Explainer.MeasureTextScores(index, training, Predict),
        };

        Predictions Predict(Samples rows) => model.Predict(rows, ct);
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
