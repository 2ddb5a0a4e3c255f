namespace Pipeline.Storage;

/// <summary>Some bytes and then files, one behind the other.</summary>
internal sealed class JoinedFiles(ReadOnlyMemory<byte> head, IReadOnlyList<string> files) : JoinedStream(1 + files.Count)
{
    protected override Task<Stream> OpenAsync(int part, CancellationToken ct) =>
        Task.FromResult<Stream>(part == 0 ? new MemoryStream(head.ToArray()) : PortableFile.OpenRead(files[part - 1]));
}
