using System.Globalization;
using System.Runtime.InteropServices;
using Pipeline.Benchmarks.Measuring;
using static Pipeline.Benchmarks.Training.TrainingMeasurements;

namespace Pipeline.Benchmarks.Training;

/// <summary>Two workers beside PyTorch's DistributedDataParallel and the best single-process loop.</summary>
internal sealed class DdpBenchmark : IBenchmark
{
    private const string Variable = "PIPELINE_TORCH_PYTHON";
    private const int Epochs = 8;

    public string Name => "ddp";

    public string Summary => $"two training workers beside PyTorch DistributedDataParallel ({Variable}) and one process of two threads";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var (pixels, labels) = Digits();
        await File.WriteAllBytesAsync(Path.Combine(folder.Path, "pixels"), pixels, cancellationToken);
        var labelBytes = MemoryMarshal.AsBytes(labels.AsSpan()).ToArray();
        await File.WriteAllBytesAsync(Path.Combine(folder.Path, "labels"), labelBytes, cancellationToken);
        await using var peer = await PythonPeer.StartAsync(Variable, "torch", "ddp.py", folder.Path, cancellationToken);
        var speeds = new Samples();
        for (var round = 0; round < (run.Quick ? 1 : 3); round++)
        {
            var fields = """, "batchSize": 512, "options": { "slices": 4 } """;
            speeds.Add("pipeline", (await ChildProcess.MeasureAsync(Job, [$"{Epochs}", fields], cancellationToken))[Speed]);
            speeds.Add("best_loop", (await ChildProcess.MeasureAsync(Loop, ["4", "2"], cancellationToken)).Values.Max());
            foreach (var tuned in peer is null ? [] : new[] { false, true })
            {
                var speed = await peer!.RequestAsync(new { epochs = Epochs, tuned }, "speed ", cancellationToken);
                speeds.Add(tuned ? "tuned_ddp" : "ddp", double.Parse(speed, CultureInfo.InvariantCulture));
            }
        }

        var (table, figures) = (new MarkdownTable("measured", "samples/s", "Pipeline's ratio"), new Figures());
        foreach (var (name, speed) in speeds.Medians)
        {
            table.Row(name, Figures.Readable(speed), Figures.Number(speeds["pipeline"] / speed));
            figures.Add(name, speed);
        }
        table.WriteTo(run.Output);
        if (peer is not null)
            run.Output.WriteLine($"PyTorch {peer.Version}");
        return figures;
    }
}
