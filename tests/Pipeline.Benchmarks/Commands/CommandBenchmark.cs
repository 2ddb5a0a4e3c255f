using System.Diagnostics;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Commands;

/// <summary><c>pipeline exec</c> beside the launchers that users would type instead, from the command to its exit.</summary>
internal sealed class CommandBenchmark : IBenchmark
{
    private const string Variable = "PIPELINE_TEST_PROGRAMS";

    public string Name => "command";

    public string Summary => "an array job beside xargs, and gangs beside mpiexec and torchrun";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var prefix = Environment.GetEnvironmentVariable(Variable);
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = $"{prefix}/bin:{Environment.GetEnvironmentVariable("PATH")}",
            ["MPICH_CC"] = "cc",
            ["PipelineCommandRole"] = "submitter",
            ["Pipeline__EventHubs__Port"] = "0",
            ["Pipeline__EventHubs__KafkaPort"] = "0",
        };
        List<(string Name, string Peer, string Exec)> cases =
            [("array", "seq 1000 | xargs -P 2 -n 1 true", "--count 1000 --parallel 2 -- true {task}")];
        if (prefix is not null && !run.Quick)
        {
            foreach (var file in (string[])["heat.c", "train.py"])
                File.Copy(SamplesFolder.Find("programs", file), Path.Combine(folder.Path, file));
            await TimeAsync(["sh", "-c", $"mpicc -O2 heat.c -o heat -Wl,-rpath,{prefix}/lib"]);
            cases.Add(("mpi", "mpiexec -n 2 ./heat 20000 300000",
                "--ranks 2 --mpi --checkpoint state --artifact rod.csv -- ./heat 20000 300000"));
            cases.Add(("torch", "torchrun --standalone --nproc-per-node 2 train.py --epochs 40",
                "--ranks 2 --torch --checkpoint state --artifact model.onnx -- python train.py --epochs 40"));
        }

        await using var server = HostProcess.Start(
            HostProcess.Command("Pipeline.Embedded", "serve", "--port", "0", "--root", "served"), folder.Path, variables);
        await server.HearAsync("Serving ", cancellationToken);
        var samples = new Samples();
        foreach (var (name, peer, exec) in Enumerable.Repeat(cases, run.Quick ? 1 : 3).SelectMany(round => round))
        {
            samples.Add($"{name}_peer_s", await TimeAsync(["sh", "-c", peer]));
            // A gang would start from the checkpoint that its peer has left.
            await TimeAsync(["rm", "-rf", "state"]);
            foreach (var root in (string[])["alone", "served"])
                samples.Add($"{name}_{root}_s",
                    await TimeAsync(HostProcess.Command("Pipeline.Embedded", ["exec", "--root", root, .. exec.Split(' ')])));
        }

        var (figures, table) = (new Figures(), new MarkdownTable("seconds", "peer", "exec alone", "ratio", "exec with serve", "ratio"));
        foreach (var name in cases.Select(one => one.Name))
        {
            var (peer, alone, served) = (samples[$"{name}_peer_s"], samples[$"{name}_alone_s"], samples[$"{name}_served_s"]);
            table.Row([name, .. new[] { peer, alone, alone / peer, served, served / peer }.Select(Figures.Readable)]);
        }
        foreach (var (key, value) in samples.Medians)
            figures.Add(key, value);
        figures.Add("array_served_ratio", samples["array_served_s"] / samples["array_peer_s"]);
        table.WriteTo(run.Output);
        if (prefix is null)
            run.Output.WriteLine($"Gangs are left out: set {Variable} to a conda environment with mpich, pytorch and onnx.");
        return figures;

        async Task<double> TimeAsync(string[] command)
        {
            var began = Stopwatch.GetTimestamp();
            await using var process = HostProcess.Start(command, folder.Path, variables);
            return await process.Ended.WaitAsync(cancellationToken) == 0 ? Stopwatch.GetElapsedTime(began).TotalSeconds
                : throw new BenchmarkException($"{string.Join(' ', command)} failed: {process.Said}");
        }
    }
}
