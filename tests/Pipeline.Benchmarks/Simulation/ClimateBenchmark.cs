using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Cluster;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.EndToEnd.Exchange;

namespace Pipeline.Benchmarks.Simulation;

/// <summary>Shallow water on one member and on two, with a core each, from submission to rows, beside C on Open MPI over TCP.</summary>
internal sealed class ClimateBenchmark : IBenchmark
{
    private const int Rows = 512;

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(10);

    public string Name => "climate";

    public string Summary =>
        "a simulation on two members beside one, through each transport, with storage at 10 ms (--quick takes 5 minutes)";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var (steps, rounds) = run.Quick ? (1_440, 1) : (3_360, 3);
        var (figures, samples) = (new Figures(), new Samples());
        var table = new MarkdownTable(
            "two members", "one host, s", "two hosts, s", "speedup", "with 'auto' hosts", "the sample, s", "share of one member's time");
        var transports = new Dictionary<string, Dictionary<string, string>>();
        await using var redis = new RedisServer();
        if (RedisServer.Program is null)
        {
            run.Output.WriteLine($"Redis is left out. {RedisServer.Missing}");
        }
        else
        {
            await redis.StartAsync(cancellationToken);
            transports["redis"] = new() { ["PipelineRedisConnection"] = redis.ConnectionString };
        }

        transports["direct"] = [];
        transports["blobs"] = new() { ["PipelineExchange"] = "blobs" };
        foreach (var (transport, settings) in transports) await MeasureAsync(transport, members: 2, settings);
        await MeasureAsync("one", members: 1, []);
        foreach (var transport in transports.Keys) Compare(transport);
        if (MeasureMpi(steps / 10, rounds, run.Output) is { } mpi)
        {
            table.Row("C on Open MPI over TCP, its loop alone", "", "", Figures.Number(mpi), "", "", "");
            figures.Add("mpi_speedup", mpi);
            figures.Add("direct_vs_mpi", samples["direct speedup"] / mpi);
        }

        table.WriteTo(run.Output);
        run.Output.WriteLine($"{Figures.Readable(steps)} steps of {Rows} × {2 * Rows} cells with 'auto' inner steps, on one host and on "
            + $"two in turn: medians of {rounds}. The last three columns are from one run.");
        return figures;

        void Compare(string transport)
        {
            var (alone, both, sample) = (samples[$"{transport} alone"], samples[$"{transport} both"], samples[$"{transport} sample"]);
            var (speedup, share) = (samples[$"{transport} speedup"], sample / samples["one sample"]);
            var automatic = alone / samples[$"{transport} auto"];
            table.Row([transport, .. new[] { alone, both, speedup, automatic, sample, share }.Select(Figures.Number)]);
            figures.Add($"{transport}_speedup", speedup);
            figures.Add($"{transport}_auto_speedup", automatic);
            figures.Add($"{transport}_sample", share);
        }

        async Task MeasureAsync(string name, int members, Dictionary<string, string> settings)
        {
            await using var cluster = await LocalCluster.StartAsync(cancellationToken);
            var storage = cluster.Through(new RequestCounter(), s_latency);
            using var client = new PipelineClient((await cluster.AddAsync("first", "tasks", storage, 0, cancellationToken, settings)).Http);
            if (members > 1) await cluster.AddAsync("second", "tasks", storage, 1, cancellationToken, settings);
            var sample = await File.ReadAllTextAsync(SamplesFolder.Find("climate", "mountain.json"), cancellationToken);
            await LocalCluster.RunAsync(client, Spec(rows: 64, steps: 100, members, innerSteps: 1), cancellationToken);
            if (members > 1) await TimeLargeGridAsync();
            await TimeAsync("sample", sample);

            // In turn, as the peer is measured, so that a change in the machine's speed falls on both layouts.
            async Task TimeLargeGridAsync()
            {
                for (var round = 0; round < rounds; round++)
                {
                    var alone = await TimeAsync("alone", Spec(Rows, steps, hosts: 1, "auto"));
                    samples.Add($"{name} speedup", alone / await TimeAsync("both", Spec(Rows, steps, hosts: 2, "auto")));
                }

                await TimeAsync("auto", Spec(Rows, steps, "auto", "auto"));
            }

            async Task<double> TimeAsync(string kind, string spec)
            {
                var (job, seconds) = await LocalCluster.RunAsync(client, spec, cancellationToken);
                samples.Add($"{name} {kind}", seconds);
                await Console.Error.WriteLineAsync($"{name}, {kind}: {Figures.Number(seconds)} s. "
                    + string.Join(' ', [.. job.Output!.Warnings!, .. job.Output.Statistics.Select(one => $"{one.Key}={one.Value}")]),
                    cancellationToken);
                return seconds;
            }
        }
    }

    // Each host has one rank, as in the peer. The default of two ranks would slow down the run on one core, and so inflate the speedup.
    private static string Spec(int rows, int steps, JsonNode hosts, JsonNode innerSteps) => $$"""
        { "kind": "simulation", "name": "mountain", "program": "shallow-water", "parameters": { "rows": {{rows}}, "columns": {{2 * rows}} },
          "steps": {{steps}}, "hosts": {{hosts.ToJsonString()}}, {{RanksField(hosts)}} "innerSteps": {{innerSteps.ToJsonString()}},
          "outputs": { "every": 480 } }
        """;

    private static string RanksField(JsonNode hosts) => hosts.AsValue().TryGetValue(out int count) ? $"\"ranks\": {count}," : "";

    private static double? MeasureMpi(int steps, int rounds, TextWriter output)
    {
        using var peer = MpiPeer.Build(out var missing);
        output.WriteLine(missing);
        if (peer is null) return null;
        peer.UsesTcp = true;
        var samples = new Samples();
        for (var round = 0; round < rounds; round++) samples.Add("speedup", Seconds(1) / Seconds(2));
        return samples["speedup"];

        double Seconds(int ranks) => peer.Measure(ranks, "shallow-water", $"{Rows}", $"{2 * Rows}", $"{steps}", "0.3").Seconds;
    }
}
