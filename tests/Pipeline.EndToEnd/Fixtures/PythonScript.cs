using System.ComponentModel;
using System.Diagnostics;

namespace Pipeline.EndToEnd.Fixtures;

/// <summary>Runs the Python scripts of this project, which exit with 3 if a package is missing.</summary>
internal static class PythonScript
{
    public static Task RunAsync(string name, params string[] arguments) =>
        RunAsync(("PIPELINE_TEST_PYTHON", "xarray, netCDF4 and Pillow"), name, arguments);

    public static Task RunWithTorchVisionAsync(string name, params string[] arguments) =>
        RunAsync(("PIPELINE_TEST_TORCHVISION", "torchvision, safetensors and onnxruntime"), name, arguments);

    public static Task RunWithPyTorchAsync(string name, params string[] arguments) =>
        RunAsync(("PIPELINE_TEST_PROGRAMS", "PyTorch"), name, arguments, inEnvironment: "bin/python");

    private static async Task RunAsync(
        (string Variable, string Packages) needs, string name, string[] arguments, string inEnvironment = "")
    {
        var missing = $"This test needs Python with {needs.Packages}; name it in {needs.Variable}.";
        var script = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", name);
        var interpreter = Environment.GetEnvironmentVariable(needs.Variable) is { } set ? Path.Combine(set, inEnvironment) : "python3";
        using var python = new Process();
        python.StartInfo = new(interpreter, ["-B", script, .. arguments]) { RedirectStandardError = true };
        try
        {
            python.Start();
        }
        catch (Win32Exception e)
        {
            Requires.That(false, $"{missing} {e.Message}");
        }
        var errors = await python.StandardError.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(5));
        await python.WaitForExitAsync();
        Requires.That(python.ExitCode != 3, missing);
        Assert.True(python.ExitCode == 0, errors);
    }
}
