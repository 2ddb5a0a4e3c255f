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
    public static async Task<DeltaEngines> StartAsync(string script = "engines.py", string? interpreter = null, string missing = Missing)
    {
        var path = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Interop", script);
        var start = new ProcessStartInfo(interpreter ?? Environment.GetEnvironmentVariable("PIPELINE_TEST_PYTHON") ?? "python3", [path])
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
            Requires.That(false, $"{missing} {e.Message}");
        }

        Requires.That(await python!.StandardOutput.ReadLineAsync().WaitAsync(s_timeout) == "ready", missing);
        return new DeltaEngines(python);
    }

    /// <summary>Runs an action of engines.py, which must succeed.</summary>
    public Task RunAsync(string action, string table, string file, string? partitionBy = null) =>
        RunAsync(action, new { action, table, file, partitionBy = partitionBy?.Split(',') });

    /// <summary>Merges a file into a table with delta-rs. A clause has the name of its method, a condition and values.</summary>
    public Task MergeAsync(string table, string file, string on, IEnumerable<object> clauses) =>
        RunAsync("delta-rs merge", new { action = "delta-rs merge", table, file, on, clauses });

    /// <summary>Sends a request that must succeed.</summary>
    public async Task RunAsync(string action, object request)
    {
        var result = await AskAsync(request);
        Assert.True(result == "ok", $"{action}: {result}");
    }

    /// <summary>Sends a request, and returns the script's response.</summary>
    public async Task<string?> AskAsync(object request)
    {
        await python.StandardInput.WriteLineAsync(JsonSerializer.Serialize(request));
        await python.StandardInput.FlushAsync();
        return await python.StandardOutput.ReadLineAsync().WaitAsync(s_timeout);
    }

    public void Dispose()
    {
        python.StandardInput.Close();
        python.Dispose();
    }
}
