namespace Pipeline.Commands;

/// <summary>A process that a <see cref="ProcessScope"/> has started.</summary>
internal interface IChildProcess : IDisposable
{
    /// <summary>Its id. On Unix, that is also the id of its session and process group.</summary>
    int Id { get; }

    Stream StandardInput { get; }

    Stream StandardOutput { get; }

    Stream StandardError { get; }

    bool HasExited { get; }

    /// <summary>As a shell reports it. On Unix, that is 128 plus the number of a signal that killed it.</summary>
    int ExitCode { get; }

    /// <summary>What the kernel has counted for it and its descendants; on Unix, only for those that it waited for.</summary>
    ResourceUsage Usage { get; }

    Task WaitForExitAsync();

    /// <summary>Stops the process's threads until <see cref="Resume"/>. Does nothing after the process has exited.</summary>
    void Suspend();

    /// <summary>Undoes one <see cref="Suspend"/>.</summary>
    void Resume();
}
