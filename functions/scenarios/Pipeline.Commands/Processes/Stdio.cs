namespace Pipeline.Commands;

/// <summary>What a standard stream of a program is connected to.</summary>
internal closed record Stdio
{
    /// <summary>A pipe, whose other end the <see cref="IChildProcess"/> has.</summary>
    public static Stdio Pipe { get; } = new Piped();

    /// <summary>The same stream of this process.</summary>
    public static Stdio Inherit { get; } = new Inherited();

    public static Stdio Null { get; } = File(OperatingSystem.IsWindows() ? "NUL" : "/dev/null");

    /// <summary>A file to read, or to create or truncate.</summary>
    public static Stdio File(string path) => new Redirected(path);

    internal sealed record Piped : Stdio;

    internal sealed record Inherited : Stdio;

    internal sealed record Redirected(string Path) : Stdio;
}
