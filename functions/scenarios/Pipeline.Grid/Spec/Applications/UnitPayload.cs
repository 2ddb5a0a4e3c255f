namespace Pipeline.Grid.Applications;

/// <summary>A work unit as a client has it on its disk.</summary>
/// <param name="UnitName">The work unit's name.</param>
/// <param name="Input">Its input.</param>
/// <param name="SharedFilePaths">For the name of each shared file, the local path of its copy.</param>
public sealed record UnitPayload(string UnitName, ReadOnlyMemory<byte> Input, IReadOnlyDictionary<string, string> SharedFilePaths)
{
    /// <summary>Memory that it may use, in bytes.</summary>
    public long MemoryBytes { get; init; } = long.MaxValue;

    /// <summary>Bytes that its result may have.</summary>
    public long MaxResultBytes { get; init; } = long.MaxValue;

    /// <summary>Disk space that it may use, in bytes, its input and shared files included.</summary>
    internal long DiskBytes { get; init; } = long.MaxValue;

    /// <summary>A folder for this task alone, which need not exist yet.</summary>
    internal string? ScratchFolder { get; init; }
}
