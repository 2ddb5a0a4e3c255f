using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Identifies the content of a delivered file by the first half of a SHA-256.</summary>
internal static class ContentHash
{
    // A larger Parquet file joins its table without being read.
    private const long MaxParquetBytes = 1 << 20;
    private const int Bytes = 16;

    public static string Of(string text) => Shorten(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public static bool IsValid(string? hash) => hash?.Length == 2 * Bytes && hash.All(char.IsAsciiHexDigitLower);

    /// <summary>That of a local file after decompression, so that a file keeps it when it is archived.</summary>
    public static async Task<string> OfFileAsync(string file, string path, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1 << 16];
        await foreach (var (unpacked, _) in Packed.OpenAllAsync(file, path, folder, ct))
        {
            await using var content = PortableFile.OpenRead(unpacked);
            while (await content.ReadAsync(buffer, ct) is > 0 and var read) hash.AppendData(buffer, 0, read);
        }

        return Shorten(hash.GetHashAndReset());
    }

    /// <summary>Whether the hash of a file covers all its bytes, and not only a Parquet footer.</summary>
    public static bool IsExact(ObjectInfo file) => file.Length <= MaxParquetBytes || !DatasetFolders.IsDataFile(file.Path);

    public static async Task<string> OfParquetAsync(IObjectStore store, FooterReader footers, ObjectInfo file, CancellationToken ct)
    {
        if (!IsExact(file)) return Shorten(SHA256.HashData((await footers.ReadAsync(file, ct)).Bytes.Span));
        var content = new byte[file.Length];
        if (content.Length > 0) await store.ReadRangeAsync(file.Container, file.Path, 0, content, file.ETag, ct);
        return Shorten(SHA256.HashData(content));
    }

    private static string Shorten(byte[] hash) => Convert.ToHexStringLower(hash, 0, Bytes);
}
