using Microsoft.Win32.SafeHandles;

namespace Pipeline.Commands;

/// <summary>The standard streams of a child process on Windows, by their numbers: 0 is input, 1 output and 2 error.</summary>
internal sealed class WindowsStreams : IDisposable
{
    private readonly FileStream?[] _pipes = new FileStream?[3];
    private readonly SafeFileHandle?[] _childEnds = new SafeFileHandle?[3];

    /// <returns>The handle for the child, which is valid until <see cref="CloseChildEnds"/>; null for this process's own stream.</returns>
    public SafeFileHandle? Open(int number, Stdio stream) => _childEnds[number] = stream switch
    {
        Stdio.Redirected file when number == 0 => File.OpenHandle(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite),
        Stdio.Redirected file => File.OpenHandle(file.Path, FileMode.Create, FileAccess.Write, FileShare.ReadWrite),
        Stdio.Piped => OpenPipe(number),
        Stdio.Inherited => null,
    };

    public Stream PipeOf(int number) => _pipes[number] ?? throw new InvalidOperationException("The stream is not a pipe.");

    public void CloseChildEnds() => Array.ForEach(_childEnds, handle => handle?.Dispose());

    public void Dispose()
    {
        CloseChildEnds();
        Array.ForEach(_pipes, pipe => pipe?.Dispose());
    }

    // Our end is asynchronous, so that no thread of the pool waits on it. Programs expect theirs to be synchronous.
    private SafeFileHandle OpenPipe(int number)
    {
        var isInput = number == 0;
        SafeFileHandle.CreateAnonymousPipe(out var read, out var write, asyncRead: !isInput, asyncWrite: isInput);
        _pipes[number] = isInput ? new FileStream(write, FileAccess.Write, bufferSize: 0) : new FileStream(read, FileAccess.Read, bufferSize: 0);
        return isInput ? read : write;
    }
}
