namespace Pipeline.Training;

/// <summary>The loss and metrics after an epoch.</summary>
/// <param name="Epoch">The epoch, from 1.</param>
/// <param name="TrainLoss">The mean training loss during the epoch.</param>
/// <param name="Loss">The mean validation loss after the epoch.</param>
/// <param name="Metrics">The spec's metrics over the validation samples.</param>
/// <param name="LearningRate">The learning rate at the epoch's end.</param>
/// <param name="Samples">The number of samples trained on.</param>
/// <param name="Seconds">The duration of the epoch, excluding validation.</param>
/// <param name="Bytes">Bytes that workers exchanged.</param>
/// <param name="Best">The best epoch so far.</param>
/// <param name="BestValue">The monitored value of the best epoch.</param>
/// <param name="Stop">Whether early stopping was triggered.</param>
public sealed record EpochReport(
    int Epoch, double TrainLoss, double Loss, IReadOnlyDictionary<string, double> Metrics, double LearningRate, long Samples, double Seconds, long Bytes, int Best, double BestValue, bool Stop);
