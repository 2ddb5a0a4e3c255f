using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Python;

/// <summary>Installs the Python package, and runs the pytest files of this folder against the real program.</summary>
public sealed class PythonPackageTests : IDisposable
{
    private static readonly string s_package = Path.Combine(Repository.Root, "functions", "python");
    private static readonly string s_tests = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Python");

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _environment = new()
    {
        ["PIPELINE_TEST_PROGRAM"] = HostProcess.Command("Pipeline.Embedded")[1],
        ["PYTHONDONTWRITEBYTECODE"] = "1",
    };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Package_InstalledFromItsFolder_PassesItsTests()
    {
        await InstallAsync(s_package);

        await TestAsync(TestTier.IsLong ? "" : "not long");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Package_InstalledFromAWheel_WorksOnAClusterOverBlobs()
    {
        await RunAsync("pip", "wheel", "--no-index", "--no-deps", "--no-build-isolation", s_package);
        await InstallAsync(Assert.Single(Directory.GetFiles(_folder.Path, "*.whl")));
        await using var cluster = await ThreeMembers.StartAsync(new Dictionary<string, string> { ["PipelineCommandRole"] = "operator" });
        _environment["PIPELINE_URL"] = $"{cluster.Front.Http.BaseAddress}";
        _environment["PIPELINE_KEY"] = cluster.Front.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();

        await TestAsync("cluster");
    }

    [Theory]
    [InlineData("ruff check --no-cache --config")]
    [LongData("mypy --config-file")]
    public Task Sources_PassTheLinterAndTheTypeChecker(string tool) => RunAsync(
    [
        .. tool.Split(' '), Path.Combine(s_package, "pyproject.toml"), Path.Combine(s_package, "src"), s_tests,
        Path.Combine(Repository.Root, "tests", "Pipeline.Benchmarks", "Batch", "apply.py"),
        Path.Combine(Repository.Root, "tests", "Pipeline.Benchmarks", "Queries", "trino.py"),
        Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Interop", "read_csv.py"),
        Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Interop", "open_table.py"),
    ]);

    private Task InstallAsync(string source)
    {
        var target = _environment["PYTHONPATH"] = _folder["site-packages"];
        return RunAsync("pip", "install", "--no-index", "--no-deps", "--no-build-isolation", "--target", target, source);
    }

    private Task TestAsync(string markers) =>
        RunAsync("pytest", "-q", "--tb=short", "-p", "no:cacheprovider", "--basetemp", _folder["runs"], "-m", markers, s_tests);

    private async Task RunAsync(params string[] module)
    {
        var python = Environment.GetEnvironmentVariable("PIPELINE_TEST_PYTHON");
        Requires.That(python is not null, "This test needs the Python of .ci/tools.txt; name it in PIPELINE_TEST_PYTHON.");
        await using var process = HostProcess.Start([python!, "-m", .. module], _folder.Path, _environment);
        Assert.True(await process.Ended == 0, process.Said);
    }
}
