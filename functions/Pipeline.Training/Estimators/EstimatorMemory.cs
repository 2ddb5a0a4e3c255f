using System.Globalization;

namespace Pipeline.Training;

/// <summary>Estimates the memory that training an estimator takes, before any row is loaded.</summary>
internal static class EstimatorMemory
{
    // A column and a value in the sparse matrix, and LightGBM's bins.
    private const int BytesPerEntry = 16;

    // The label, weight and indexes of a row; and the score, gradient and Hessian of each of its outputs.
    private const int BytesPerRow = 32;
    private const int BytesPerScore = 32;

    /// <summary>A third of the process's memory: two estimators may be trained at once.</summary>
    public static long DefaultLimit => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3;

    /// <summary>About how many inputs of a row are stored; rather too many.</summary>
    public static double EntriesPerRow(DataSpec data) =>
        data.Features.Sum(feature => (1.1 * feature.Text?.MeanTerms) ?? (feature.HasMissing ? 2 : 1));

    /// <exception cref="TrainingException">The job needs more than the limit.</exception>
    public static void Check(TrainingJob job, long limit)
    {
        // No array may have more elements than this allows.
        limit = Math.Min(limit, (long)BytesPerEntry * Array.MaxLength);
        var spec = job.Spec;
        var outputs = Estimator.OutputsFor(spec.Data.Label.Classes.Count);
        var forModel = spec.Model.Trees is { } trees
            ? 256.0 * trees.Rounds!.Value * outputs * Math.Min(trees.Leaves, job.Index.TrainingCount())
            : (double)sizeof(double) * Lbfgs.Vectors * outputs * spec.Data.InputShape()[0];
        if (forModel >= limit)
        {
            throw new TrainingException(
                $"The model '{spec.Model.Algorithm}' itself may need {Size(forModel)} of memory; this worker allows {Size(limit)}.",
                $"Use fewer classes, or fewer {(spec.Model.Trees is null ? "text and category features" : "rounds or leaves")}.");
        }
        var rows = job.Index.TrainingCount() + job.Index.ValidationCount();
        var forRows = rows * ((EntriesPerRow(spec.Data) * BytesPerEntry) + BytesPerRow + (outputs * BytesPerScore));
        if (forModel + forRows <= limit)
            return;
        var fraction = 0.9 * (spec.Data.Sample ?? 1) * (limit - forModel) / forRows;
        throw new TrainingException(
            $"The model '{spec.Model.Algorithm}' is trained by one worker, and {rows:N0} rows need about {Size(forModel + forRows)} "
                + $"of memory; this worker allows {Size(limit)}.",
            string.Create(CultureInfo.InvariantCulture, $"Train on a random sample: set data.sample (--sample) to {fraction:G2}. ")
                + "Or use a worker with more memory, or the model 'mlp', whose workers share the rows.");
    }

    private static string Size(double bytes) => ByteSize.Format((long)bytes);
}
