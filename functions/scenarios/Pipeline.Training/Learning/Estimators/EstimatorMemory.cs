using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Estimates the memory that training an estimator takes, before any row is loaded.</summary>
internal static class EstimatorMemory
{
    // A column and a value in the sparse matrix, and LightGBM's bins.
    private const int BytesPerEntry = 16;

    // The label, weight and indexes of a row; and the score, gradient and Hessian of each of its outputs.
    private const int BytesPerRow = 32;
    private const int BytesPerScore = 32;

    // What every worker has of each validation row's outputs: the gathered scores and their predictions.
    private const int BytesPerGatheredScore = 48;

    /// <summary>Whether LightGBM gets the rows in blocks, so that only their bins stay in memory.</summary>
    public static bool IsFedInBlocks(TrainingPlan plan) => plan is { IsStreamed: true, Spec.Model.Algorithm: Algorithms.Trees };

    /// <summary>About how many inputs of a row are stored; rather too many.</summary>
    public static double EntriesPerRow(DataSpec data) =>
        data.Features.Sum(feature => (1.1 * feature.Text?.MeanTerms) ?? (feature.HasMissing ? 2 : 1));

    /// <summary>Checks a plan. It does not know the classes and the terms yet, so the job may still find that it does not fit.</summary>
    /// <exception cref="SpecException">It cannot fit.</exception>
    public static void Check(TrainingPlan plan, InstancePool pool)
    {
        var data = plan.Spec.Data;
        var rows = (long)(plan.Tasks.Where(task => !task.ForValidation).Sum(task => task.Rows()) * (data.Sample ?? 1));
        try
        {
            CountWorkers(plan, rows, (long)(rows * data.ValidationFraction), pool, isCandidate: plan.Trials is not null);
        }
        catch (TrainingException e)
        {
            throw new SpecException("/model", $"{e.Message} {e.Advice}");
        }
    }

    /// <summary>The fewest workers that can hold a job's rows.</summary>
    /// <exception cref="TrainingException">The app has too few or too small instances.</exception>
    public static int CountWorkers(TrainingJob job, InstancePool pool) => CountWorkers(
        job.Plan, job.Index.TrainingCount() + job.Index.ValidationCount(), job.Index.ValidationCount(), pool, job.Run != job.Run.Whole);

    private static int CountWorkers(TrainingPlan plan, long rows, long validationRows, InstancePool pool, bool isCandidate)
    {
        var (spec, inBlocks) = (plan.Spec, IsFedInBlocks(plan));
        // Candidates are trained at the same time, and the garbage collector needs room beside a matrix. No array may be larger.
        var limit = Math.Min(inBlocks && !isCandidate ? pool.Memory : pool.Memory / 2, (long)BytesPerEntry * Array.MaxLength);
        var outputs = Estimator.OutputsFor(spec.Data.Label.Classes.Count);
        var forModel = spec.Model.Trees?.Complete(rows, outputs) is { } trees
            ? 256.0 * trees.Rounds!.Value * outputs * Math.Min(trees.Leaves, rows - validationRows)
            : (double)sizeof(double) * Lbfgs.Vectors * outputs * spec.Data.InputShape()[0];
        if (forModel >= limit)
        {
            throw new TrainingException(
                $"The model '{spec.Model.Algorithm}' itself may need {Size(forModel)} of memory; a worker has {Size(limit)}.",
                $"Use fewer classes, or fewer {(spec.Model.Trees is null ? "text and category features" : "rounds or leaves")}.");
        }

        var inputs = inBlocks ? spec.Data.Features.Sum(BinBytes) : EntriesPerRow(spec.Data) * BytesPerEntry;
        var shared = rows * (inputs + BytesPerRow + (outputs * BytesPerScore));
        var ofEach = inBlocks ? (double)validationRows * outputs * BytesPerGatheredScore : 0;
        var needed = Math.Ceiling(shared / Math.Max(1, limit - forModel - ofEach));
        var max = inBlocks && !isCandidate ? Math.Min(pool.MaxHosts, plan.Tasks.Count * spec.Slices) : 1;
        if (needed <= max)
            return Math.Max(1, (int)needed);
        var fraction = 0.9 * (spec.Data.Sample ?? 1) * (limit - forModel) / ((shared / max) + ofEach);
        var other = inBlocks && !isCandidate && needed <= TrainingSpec.MostWorkers
            ? $"a cluster of {needed} such instances" : "the model 'trees' with a small validation share";
        throw new TrainingException(
            $"For the model '{spec.Model.Algorithm}', {rows:N0} rows need about {Size(forModel + shared + ofEach)} of memory. "
                + $"It can use {ReadReport.Plural(max, "worker")} with {Size(limit)}.",
            string.Create(CultureInfo.InvariantCulture, $"Train on a random sample: set data.sample to {fraction:G2}. ")
                + $"Or use larger instances, {other}, or the model 'mlp', which streams the rows.");
    }

    private static double BinBytes(FeatureSpec feature) => feature switch
    {
        { Text: { } text } => text.MeanTerms * BytesPerEntry,
        { Categories.Count: > byte.MaxValue } or { OneHot: > byte.MaxValue } => 2,
        _ => 1,
    };

    private static string Size(double bytes) => ByteSize.Format((long)bytes);
}
