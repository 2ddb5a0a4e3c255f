namespace Pipeline.Commands;

/// <summary>A program to start.</summary>
/// <param name="Command">Its path, which may be relative to its folder, and its arguments.</param>
/// <param name="Folder">Its working folder.</param>
/// <param name="Environment">All its variables.</param>
/// <param name="Streams">Standard input, output and error.</param>
internal sealed record ProgramStart(string[] Command, string Folder, IReadOnlyDictionary<string, string> Environment, Stdio[] Streams);

/// <summary>How one operating system starts the programs of a <see cref="ProcessScope"/>, and finds their descendants.</summary>
internal interface IProcessSupervisor
{
    /// <summary>Starts a program that a terminal's Ctrl-C does not reach, and that is killed if this process dies.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">The system cannot start it.</exception>
    IChildProcess Start(ProgramStart start);

    /// <summary>Returns the peak memory of a program and its descendants, once it has exited; null if that is not known.</summary>
    Task<long?> WatchMemoryAsync(IChildProcess process);

    /// <summary>Asks a program and its descendants to end, where the system has a way to ask, and then kills them.</summary>
    Task StopAsync(IChildProcess process, TimeSpan gracePeriod);

    /// <summary>Kills what a program that has exited has left running.</summary>
    void KillLeftovers(IChildProcess process);

    /// <summary>Kills all programs and their descendants.</summary>
    void KillAll();
}
