using System.Diagnostics;
using Pipeline.EndToEnd.Cli;

namespace Pipeline.EndToEnd.Fixtures;

/// <summary>The programs of others in the conda environment that <c>PIPELINE_TEST_CLIENTS</c> names.</summary>
internal static class ClientPrograms
{
    /// <summary>Starts one; skips the test if it is missing.</summary>
    public static PipelineCommand Start(string program, params string[] arguments)
    {
        var path = Path.Combine(Environment.GetEnvironmentVariable("PIPELINE_TEST_CLIENTS") ?? "", "bin", program);
        Requires.That(File.Exists(path), $"This test needs {program} in the conda environment PIPELINE_TEST_CLIENTS: see .ci/tools.txt.");
        return PipelineCommand.Start(new ProcessStartInfo(path, arguments));
    }

    /// <summary>Runs one to its end.</summary>
    public static async Task<PipelineCommand.Outcome> RunAsync(string program, params string[] arguments)
    {
        await using var command = Start(program, arguments);
        return await command.EndAsync(TimeSpan.FromMinutes(5));
    }
}
