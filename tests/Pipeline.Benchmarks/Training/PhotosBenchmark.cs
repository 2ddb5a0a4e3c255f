using System.Diagnostics;
using System.Globalization;
using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.EndToEnd.Cluster;

namespace Pipeline.Benchmarks.Training;

/// <summary>ResNet-18 on JPEGs, on one member and on two with a core each, beside DistributedDataParallel.</summary>
internal sealed class PhotosBenchmark : IBenchmark
{
    private const string Variable = "PIPELINE_TORCH_PYTHON";
    private const int PhotosPerClass = 240;

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(10);

    public string Name => "photos";

    public string Summary => $"ResNet-18 on two members beside one and PyTorch ({Variable}, with torchvision), with storage at 10 ms";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        string[] arguments = [SamplesFolder.Find("photos", "draw.py"), $"{PhotosPerClass}"];
        await using var peer = await PythonPeer.StartAsync(Variable, "torchvision", "photos.py", folder.Path, cancellationToken, arguments)
            ?? throw new BenchmarkException($"Set {Variable} to a Python that has torchvision.");
        var (samples, figures, rounds) = (new Samples(), new Figures(), run.Quick ? 1 : 3);
        var table = new MarkdownTable("members", "job, s", "speedup", "images/s in the epoch", "speedup", "peak MB");
        await MeasureAsync("one", members: 1, "direct");
        await MeasureAsync("direct", members: 2, "direct");
        for (var round = 0; round < rounds; round++)
            samples.Add("ddp", double.Parse(await peer.RequestAsync("train", "speed ", cancellationToken), CultureInfo.InvariantCulture));
        await MeasureAsync("blobs", members: 2, "blobs");
        table.Row($"DistributedDataParallel {peer.Version}", "", "", Figures.Number(samples["ddp"]), "", "");
        figures.Add("direct_vs_ddp", samples["direct speed"] / samples["ddp"]);
        table.WriteTo(run.Output);
        return figures;

        async Task MeasureAsync(string name, int members, string transport)
        {
            await using var cluster = await LocalCluster.StartAsync(cancellationToken);
            var storage = cluster.Through(new RequestCounter(), s_latency);
            var settings = new Dictionary<string, string>
            {
                ["PipelineExchange"] = transport,
                ["DOTNET_GCTotalPhysicalMemory"] = $"{2L << 30:X}",
            };
            var started = new List<MemberProcess>();
            for (var core = 0; core < members; core++)
                started.Add(await cluster.AddAsync($"m{core}", "tasks", storage, core, cancellationToken, settings));
            using var client = new PipelineClient(started[0].Http);
            var photos = $"select content as image, parse_path(filename)[-2] as label from read_blob('{folder.Path}/photos/*/*.jpg')";
            await cluster.UploadAsync(client, "photos", [photos], cancellationToken);
            for (var round = 0; round < rounds; round++)
            {
                var (job, seconds) = await LocalCluster.RunAsync(client, Spec(members), cancellationToken);
                var epochs = await client.GetResultAsync(job.Id, cancellationToken: cancellationToken);
                var epochSeconds = epochs.Rows[0][epochs.Columns.ToList().FindIndex(column => column.Name == "seconds")].GetDouble();
                samples.Add(name, seconds);
                samples.Add($"{name} speed", job.Output!.Statistics["samples"] / epochSeconds);
                await Console.Error.WriteLineAsync(
                    $"{name}: {seconds:0.0} s, epoch {epochSeconds} s. {string.Join(' ', job.Output.Statistics)}", cancellationToken);
            }

            var peak = started.Max(member => Process.GetProcessById(member.Process.Id).PeakWorkingSet64) / 1e6;
            var (speedup, speed) = (samples["one"] / samples[name], samples[$"{name} speed"]);
            await Console.Error.WriteLineAsync($"{name}: at most {peak:0} MB", cancellationToken);
            table.Row([name, .. new[] { samples[name], speedup, speed, speed / samples["one speed"], peak }.Select(Figures.Number)]);
            figures.Add($"{name}_speedup", speedup);
            figures.Add($"{name}_peak_mb", peak);
        }
    }

    private static string Spec(int workers) => $$"""
        { "kind": "training", "name": "photos", "model": "resnet18", "batchSize": 32, "epochs": 1, "workers": {{workers}},
          "data": { "dataset": "photos", "label": "label", "image": { "column": "image", "width": 224, "height": 224, "channels": 3 } } }
        """;
}
