using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The standard streams of a child process on Windows.</summary>
internal sealed class WindowsStreams : IDisposable
{
    private const uint Read = 0x8000_0000;
    private const uint Write = 0x4000_0000;
    private const int PipeBytes = 64 << 10;
    private const int SameAccess = 2;
    private const nint ThisProcess = -1;

    private readonly NamedPipeServerStream?[] _pipes = new NamedPipeServerStream?[3];
    private readonly List<SafeFileHandle> _childEnds = [];

    /// <summary>Opens standard input, output and error.</summary>
    /// <returns>The handles for the child to inherit. They are valid until <see cref="CloseChildEnds"/>.</returns>
    public nint[] Open(Stdio[] streams)
    {
        foreach (var (number, stream) in streams.Index())
        {
            _childEnds.Add(stream switch
            {
                Stdio.Redirected file => OpenFile(number, file.Path),
                Stdio.Piped => OpenPipe(number),
                _ => DuplicateOwn(number),
            });
        }
        return [.. _childEnds.Select(handle => handle.DangerousGetHandle())];
    }

    public Stream PipeOf(int number) => _pipes[number] ?? throw new InvalidOperationException("The stream is not a pipe.");

    public void CloseChildEnds() => _childEnds.ForEach(handle => handle.Dispose());

    public void Dispose()
    {
        CloseChildEnds();
        foreach (var pipe in _pipes)
            pipe?.Dispose();
    }

    private static SafeFileHandle OpenFile(int number, string path) =>
        number == 0 ? OpenInheritable(path, Read, FileMode.Open) : OpenInheritable(path, Write, FileMode.Create);

    private static unsafe SafeFileHandle OpenInheritable(string path, uint access, FileMode mode)
    {
        var security = new Kernel32.SecurityAttributes(sizeof(Kernel32.SecurityAttributes), Descriptor: 0, IsInheritable: 1);
        return Kernel32.Check(Kernel32.CreateFile(path, access, FileShare.ReadWrite, &security, mode, flags: 0, template: 0));
    }

    // A service has no standard streams.
    private static SafeFileHandle DuplicateOwn(int number)
    {
        var own = Kernel32.GetStdHandle(Kernel32.StandardInputHandle - number);
        if (own > 0 && Kernel32.DuplicateHandle(ThisProcess, own, ThisProcess, out var copy, 0, isInheritable: 1, SameAccess) != 0)
            return copy;
        return OpenFile(number, "NUL");
    }

    // Each read of an anonymous pipe would block a thread of the pool.
    private SafeFileHandle OpenPipe(int number)
    {
        var name = $"pipeline-{Guid.NewGuid():n}";
        var pipe = _pipes[number] = new NamedPipeServerStream(
            name, PipeDirection.InOut, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous, PipeBytes, PipeBytes);
        var childEnd = OpenInheritable($@"\\.\pipe\{name}", Read | Write, FileMode.Open);
        pipe.WaitForConnection();
        return childEnd;
    }
}
