using System.Globalization;

namespace Pipeline.Training;

/// <summary>One of two classes is predicted if its probability exceeds a threshold, instead of one half.</summary>
/// <param name="Class">The index of the class.</param>
/// <param name="Probability">The threshold.</param>
internal sealed record DecisionThreshold(int Class, double Probability)
{
    // Beyond this, a probability is too close to 1 to be stored.
    private const double MaxLogOdds = 30;

    /// <summary>The threshold that a job asks for; null for none.</summary>
    /// <exception cref="TrainingException">The validation rows cannot choose one.</exception>
    public static DecisionThreshold? Choose(TrainingJob job, Predictions validation)
    {
        if (job.Spec.Threshold is not { } spec)
            return null;
        var positive = ModelReview.RareClass(job.Index.Prior ?? []) ?? 1;
        if (spec.Class is not null)
            positive = job.Spec.Data.Label.Classes[0] == spec.Class ? 0 : 1;
        return spec.Probability is { } given ? new DecisionThreshold(positive, given) : Maximize(spec.Maximize!, positive, validation);
    }

    /// <summary>Tries every cut between two rows, in the order of their probabilities.</summary>
    public static DecisionThreshold Maximize(string metric, int positive, Predictions validation)
    {
        var rows = validation.Labels.Select((label, row) => (LogOdds: validation.OddsOf(row, positive), IsPositive: label == positive))
            .OrderByDescending(row => row.LogOdds).ToList();
        double positives = rows.Count(row => row.IsPositive);
        var negatives = rows.Count - positives;
        if (positives == 0 || negatives == 0)
            throw new TrainingException("The validation rows have only one class, so they cannot choose a threshold.", "Hold out others.");

        var best = (Score: double.NegativeInfinity, LogOdds: 0.0);
        var truePositives = 0;
        for (var predicted = 1; predicted < rows.Count; predicted++)
        {
            truePositives += rows[predicted - 1].IsPositive ? 1 : 0;
            var score = metric == Metrics.BalancedAccuracy
                ? ((truePositives / positives) + 1 - ((predicted - truePositives) / negatives)) / 2
                : 2 * truePositives / (predicted + positives);
            if (score > best.Score && rows[predicted - 1].LogOdds > rows[predicted].LogOdds)
                best = (score, (rows[predicted - 1].LogOdds + rows[predicted].LogOdds) / 2);
        }
        return new DecisionThreshold(positive, 1 / (1 + Math.Exp(-Math.Clamp(best.LogOdds, -MaxLogOdds, MaxLogOdds))));
    }

    /// <summary>What to add to the two logits, so that the greater one is the predicted class.</summary>
    public float[] Bias()
    {
        var bias = new float[2];
        bias[Class] = (float)-Math.Log(Probability / (1 - Probability));
        return bias;
    }

    /// <summary>Decides the classes. The probabilities stay as they are.</summary>
    public Predictions Apply(Predictions predictions)
    {
        var bias = Bias();
        var chosen = new int[predictions.Count];
        for (var row = 0; row < chosen.Length; row++)
        {
            var logits = predictions.Of(row);
            chosen[row] = logits[1] + bias[1] > logits[0] + bias[0] ? 1 : 0;
        }
        return predictions with { Chosen = chosen };
    }

    public string Describe(LabelSpec label) =>
        string.Create(CultureInfo.InvariantCulture, $"'{label.Classes[Class]}' above a probability of {Probability:G4}");
}
