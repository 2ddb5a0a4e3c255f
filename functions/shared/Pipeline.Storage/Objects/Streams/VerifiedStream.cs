using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>Objects one behind the other. The end is reached only if all together have the checksum that was promised; else reading fails,
/// and with it the write that reads.</summary>
internal sealed class VerifiedStream(IObjectStore store, string container, IReadOnlyList<string> paths, string sha256)
    : JoinedStream(paths.Count)
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private bool _ended;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_ended || buffer.IsEmpty) return 0;
        var read = await base.ReadAsync(buffer, cancellationToken);
        _hash.AppendData(buffer.Span[..read]);
        _ended = read == 0;
        if (_ended && Convert.ToHexStringLower(_hash.GetHashAndReset()) != sha256)
            throw new InvalidDataException("The checksum does not match.");
        return read;
    }

    protected override Task<Stream> OpenAsync(int part, CancellationToken ct) => store.OpenReadAsync(container, paths[part], ct);

    protected override void Dispose(bool disposing)
    {
        _hash.Dispose();
        base.Dispose(disposing);
    }
}
