using System.Diagnostics;
using System.Text;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Jobs;
using Pipeline.Training;

namespace Pipeline.Benchmarks.Training;

/// <summary>Whether processes survive what is hardest on PyTorch's native code: workers that meet one new shape after the other, each for the
/// first time and nearly at once. A job meets a few, which makes a fault there rare, and no less deadly.</summary>
internal static class Steadiness
{
    public const string Runs = "training.steady";
    public const string Shapes = "training.shapes";

    private const int Workers = 2;

    // By how much the second worker is behind at most: about what the passes themselves take.
    private static readonly TimeSpan s_lag = TimeSpan.FromMilliseconds(4);

    /// <summary>Has processes meet shapes, one process after the other, and counts those that died.</summary>
    public static async Task<IReadOnlyDictionary<string, double>> RunsAsync(int runs, int shapes, CancellationToken cancellationToken)
    {
        var died = 0;
        for (var run = 0; run < runs; run++)
        {
            try
            {
                await ChildProcess.MeasureAsync(Shapes, cancellationToken, shapes, run);
            }
            catch (BenchmarkException e)
            {
                died++;
                await Console.Error.WriteLineAsync($"Run {run + 1}: {e.Message.Split('\n')[0]}", cancellationToken);
            }
        }
        return new Dictionary<string, double> { ["runs"] = runs, ["died"] = died };
    }

    /// <summary>Computes gradients of batches of 1, 2, 3 and more samples on all workers.</summary>
    public static IReadOnlyDictionary<string, double> Meet(int shapes, int seed, CancellationToken cancellationToken)
    {
        var spec = TrainingSpec.Read(JobSpec.Parse(Encoding.UTF8.GetBytes("""
            {
              "kind": "training", "name": "steady",
              "data": { "dataset": "d", "image": { "column": "pixels", "width": 14, "height": 14 }, "label": { "column": "label", "classes": 10 } },
              "model": { "layers": [{ "type": "conv2d", "filters": 16, "padding": 1 }, "relu", { "type": "conv2d", "filters": 32, "padding": 1 }, "relu", "global-average-pool", "linear"] },
              "loss": "cross-entropy"
            }
            """), ["training"]));
        var network = NetworkBuilder.Build(spec.Model, [1, 14, 14], 10);
        using var met = new Barrier(Workers);
        var lags = new Random(seed);
        var behind = Enumerable.Range(0, shapes).Select(_ => s_lag * lags.NextDouble()).ToArray();
        var threads = Enumerable.Range(0, Workers).Select(worker => new Thread(() =>
        {
            using var replica = new Replica(spec, network, TrainState.First(spec, network));
            for (var count = 1; count <= shapes && !cancellationToken.IsCancellationRequested; count++)
            {
                met.SignalAndWait(CancellationToken.None);
                for (var started = Stopwatch.GetTimestamp(); worker > 0 && Stopwatch.GetElapsedTime(started) < behind[count - 1];)
                    Thread.SpinWait(20);
                replica.Gradient(new float[count * 14 * 14], new float[count], [count, 1, 14, 14], worker, seed: 1);
            }
            met.RemoveParticipant();
        })).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        return new Dictionary<string, double> { ["shapes"] = shapes };
    }
}
