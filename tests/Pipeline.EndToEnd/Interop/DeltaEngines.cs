using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Interop;

/// <summary>
/// delta-rs, Polars and pandas in a Python process, which ends with its input. <c>PIPELINE_TEST_PYTHON</c> names the interpreter.
/// </summary>
internal sealed class DeltaEngines(Process python) : IDisposable
{
    private const string Missing = "This test needs Python with deltalake, pandas, polars and pyarrow; name it in PIPELINE_TEST_PYTHON.";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    /// <summary>The engines.</summary>
    public static IReadOnlyList<string> Names { get; } = ["delta-rs", "polars"];

    /// <summary>Starts them; skips the test if they are not installed.</summary>
    public static async Task<DeltaEngines> StartAsync()
    {
        var script = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Interop", "engines.py");
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("PIPELINE_TEST_PYTHON") ?? "python3", [script])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        Process? python = null;
        try
        {
            python = Process.Start(start);
        }
        catch (Win32Exception e)
        {
            Requires.That(false, $"{Missing} {e.Message}");
        }

        Requires.That(await python!.StandardOutput.ReadLineAsync().WaitAsync(s_timeout) == "ready", Missing);
        return new DeltaEngines(python);
    }

    /// <summary>Runs an action of engines.py, which must succeed.</summary>
    public Task RunAsync(string action, string table, string file, string? partitionBy = null) =>
        RunAsync(action, new { action, table, file, partitionBy = partitionBy?.Split(',') });

    /// <summary>Merges a file into a table with delta-rs. A clause has the name of its method, a condition and values.</summary>
    public Task MergeAsync(string table, string file, string on, IEnumerable<object> clauses) =>
        RunAsync("delta-rs merge", new { action = "delta-rs merge", table, file, on, clauses });

    private async Task RunAsync(string action, object request)
    {
        await python.StandardInput.WriteLineAsync(JsonSerializer.Serialize(request));
        await python.StandardInput.FlushAsync();
        var result = await python.StandardOutput.ReadLineAsync().WaitAsync(s_timeout);
        Assert.True(result == "ok", $"{action}: {result}");
    }

    public void Dispose()
    {
        python.StandardInput.Close();
        python.Dispose();
    }
}
