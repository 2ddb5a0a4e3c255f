namespace Pipeline.Training;

/// <summary>The score of models like a version, each of which was trained without the rows that it was measured on.</summary>
/// <param name="Rows">Which rows those were, such as <c>later rows by 'day'</c>.</param>
/// <param name="Metric">The metric.</param>
/// <param name="Value">Its mean over the folds.</param>
/// <param name="Spread">Its standard deviation over the folds.</param>
public sealed record ModelScore(string Rows, string Metric, double Value, double Spread);

/// <summary>What an evaluation job has measured for a version.</summary>
/// <param name="JobId">The job.</param>
/// <param name="At">When.</param>
/// <param name="Dataset">The test set.</param>
/// <param name="Rows">How many of its rows were scored.</param>
/// <param name="Metrics">The metrics that are defined on them.</param>
public sealed record ModelEvaluation(
    string JobId, DateTimeOffset At, string Dataset, long Rows, IReadOnlyDictionary<string, double> Metrics);
