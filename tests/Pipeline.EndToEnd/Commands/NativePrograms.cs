using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Commands;

/// <summary>A user's folder with the samples, and the real MPICH and PyTorch.</summary>
internal sealed class NativePrograms : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-programs-");
    private readonly string _prefix = Environment.GetEnvironmentVariable("PIPELINE_TEST_PROGRAMS") ?? "";

    private NativePrograms() => Variables = new Dictionary<string, string>
    {
        ["PATH"] = $"{_prefix}/bin:{Environment.GetEnvironmentVariable("PATH")}",
        ["MPICH_CC"] = "cc",
        ["PipelineCommandRole"] = "submitter",
        ["Pipeline__EventHubs__Port"] = "0",
        ["Pipeline__EventHubs__KafkaPort"] = "0",
    };

    public IReadOnlyDictionary<string, string> Variables { get; }

    public string this[string file] => Path.Combine(_folder.FullName, file);

    public static async Task<NativePrograms> BuildAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Gangs need Linux.");
        Requires.That(File.Exists($"{Environment.GetEnvironmentVariable("PIPELINE_TEST_PROGRAMS")}/bin/torchrun"),
            "Set PIPELINE_TEST_PROGRAMS to a conda environment with mpich, pytorch and onnx.");
        var programs = new NativePrograms();
        foreach (var file in (string[])["heat.c", "train.py"])
            File.Copy(Path.Combine(Repository.Root, "samples/programs", file), programs[file]);
        await programs.RunAsync([$"{programs._prefix}/bin/mpicc", "-O2", "heat.c", "-o", "heat", $"-Wl,-rpath,{programs._prefix}/lib"]);
        return programs;
    }

    /// <summary>What the heat sample writes as one undisturbed process.</summary>
    public async Task<string> ExpectedRodAsync(params string[] arguments)
    {
        await RunAsync([this["heat"], .. arguments]);
        var rod = await File.ReadAllTextAsync(this["rod.csv"]);
        File.Delete(this["rod.csv"]);
        Directory.Delete(this["state"], recursive: true);
        return rod;
    }

    public HostProcess Start(params string[] arguments) =>
        HostProcess.Start(HostProcess.Command("Pipeline.Embedded", arguments), _folder.FullName, Variables);

    public Task<string> PipelineAsync(params string[] arguments) => RunAsync(HostProcess.Command("Pipeline.Embedded", arguments));

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<string> RunAsync(string[] command)
    {
        await using var process = HostProcess.Start(command, _folder.FullName, Variables);
        Assert.True(await process.Ended == 0, process.Said);
        return process.Said;
    }
}
