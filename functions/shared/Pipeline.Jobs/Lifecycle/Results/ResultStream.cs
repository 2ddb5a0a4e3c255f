namespace Pipeline.Jobs;

/// <summary>A temporary file for a response, which disposes of its owner when it is closed.</summary>
/// <remarks>It hides its length, as it may be sent from an offset.</remarks>
internal sealed class ResultStream : FileStream
{
    private readonly IDisposable? _owner;

    public ResultStream(string path, int start, IDisposable owner)
        : base(path, FileMode.Open, FileAccess.Read, PortableFile.WithAll, 1, FileOptions.Asynchronous | FileOptions.SequentialScan)
    {
        Seek(start, SeekOrigin.Begin);
        Remaining = Length - start;
        _owner = owner;
    }

    /// <summary>The number of bytes that it sends.</summary>
    public long Remaining { get; }

    public override bool CanSeek => _owner is null;

    public byte[] ReadToEnd()
    {
        var content = new byte[Remaining];
        ReadExactly(content);
        return content;
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing) _owner?.Dispose();
    }
}
