using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>How a program ended.</summary>
/// <param name="Code">Its exit code; null if it timed out.</param>
/// <param name="Error">Why it failed; null if it did not.</param>
internal sealed record ProgramExit(int? Code, string? Error);

/// <summary>Runs a program to its end.</summary>
internal sealed class ProgramRunner(ProcessScope scope, TimeSpan timeout, TimeProvider time)
{
    // How long a descendant outside the process group may hold the output open, before and after it is killed.
    private static readonly TimeSpan s_lingering = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_draining = TimeSpan.FromMinutes(1);

    /// <summary>Connects the program to its user's command; null for an empty input, and output to the log alone.</summary>
    public ProgramStreams? Streams { get; init; }

    /// <param name="command">The program and its arguments.</param>
    /// <param name="folder">Its working folder.</param>
    /// <param name="log">Takes its output.</param>
    /// <param name="stdout">Takes its standard output instead.</param>
    /// <param name="ct">Kills it.</param>
    public async Task<ProgramExit> RunAsync(
        IEnumerable<string> command, string folder, ProgramLog log, Stream? stdout, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var input = Streams?.TakeInput();
        using var process = scope.Start(command, folder, input);
        using var limit = new CancellationTokenSource(timeout, time);
        using var drain = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var ended = new CancellationTokenSource();
        var copying = Task.WhenAll(
            KillOnFailureAsync(stdout is null ? log.CopyAsync(process.StandardOutput, TaskLog.Stdout, Streams, drain.Token)
                : process.StandardOutput.CopyToAsync(stdout, drain.Token)),
            KillOnFailureAsync(log.CopyAsync(process.StandardError, TaskLog.Stderr, Streams, drain.Token)),
            KillOnFailureAsync(
                input == Stdio.Pipe ? Streams!.Input.FeedAsync(process.StandardInput, time, ended.Token) : Task.CompletedTask));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        var hasTimedOut = await scope.WaitAsync(process, stop.Token);
        await ended.CancelAsync();
        scope.KillLeftovers(process);
        if (process.ExitCode == 0)
            await copying.WaitAsync(s_lingering, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (process.ExitCode != 0 || !copying.IsCompleted)
            scope.KillAll();
        drain.CancelAfter(s_draining);
        await copying;
        ct.ThrowIfCancellationRequested();
        if (process.ExitCode == 0 && !hasTimedOut)
            return new ProgramExit(0, null);
        var reason = hasTimedOut ? $"The program exceeded its timeout of {Duration.Format(timeout)}."
            : $"The program exited with code {Describe(process.ExitCode)}.";
        return new ProgramExit(hasTimedOut ? null : process.ExitCode, $"{reason}\n{log.Tail}".TrimEnd());

        // The program would block on a full pipe.
        async Task KillOnFailureAsync(Task copy)
        {
            try
            {
                await copy;
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                // The input has not ended, or a process that has removed its tag still holds the pipe.
            }
            catch
            {
                scope.KillAll();
                throw;
            }
        }
    }

    private static string Describe(int exitCode) => exitCode switch
    {
        137 when !OperatingSystem.IsWindows() => "137: it was killed, or ran out of memory",
        // Windows documents the codes of crashes in hexadecimal.
        < 0 => $"{exitCode} (0x{exitCode:X8})",
        _ => $"{exitCode}",
    };
}
