using System.Security.Cryptography;
using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>Identifies the content of a delivered file by 128 bits of SHA-256.</summary>
internal static class ContentHash
{
    // A larger Parquet file joins its table without being read.
    private const long MaxParquetBytes = 1 << 20;
    private const int Bytes = 16;
    private const string KeyedPrefix = "keyed-";

    // No task reads all of a NetCDF file, so a larger one is known by so many blocks, at equal distances.
    private const int Blocks = 64;
    private const int BlockBytes = 1 << 20;

    public static string Of(string text) => HexDigest.Of(text, 2 * Bytes);

    public static bool IsValid(string? hash) =>
        (IsKeyed(hash) ? hash![KeyedPrefix.Length..] : hash) is { Length: 2 * Bytes } digits && digits.All(char.IsAsciiHexDigitLower);

    public static bool IsKeyed(string? hash) => hash?.StartsWith(KeyedPrefix, StringComparison.Ordinal) == true;

    /// <summary>A hash as a pseudonymised table stores it. A plain one would let anybody test guesses of a file's real values.</summary>
    public static string Keyed(PseudonymRing ring, string hash) => IsKeyed(hash) ? hash : KeyedPrefix + Shorten(ring.Sign(hash));

    /// <summary>The hashes of a local file after decompression, so that the file is still known when it is archived.</summary>
    public static async Task<FileFindings> OfFileAsync(string file, string path, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        using var whole = new BlockHash();
        var members = new List<ZipMember>();
        await foreach (var (unpacked, name) in Packed.OpenAllAsync(file, path, folder, ct))
        {
            await using var content = PortableFile.OpenRead(unpacked);
            using var own = new BlockHash();
            await own.AppendAsync(content, ct);
            var hash = own.Finish();
            content.Position = 0;
            var ofText = TextHash.AppliesTo(name) ? await TextHash.OfAsync(content, ct) : hash;
            var loose = TextHash.AppliesTo(name) ? await TextHash.LooseOfAsync(unpacked, ct) : hash;
            members.Add(new ZipMember(name, hash, ofText == hash ? null : ofText, loose == ofText ? null : loose));
            content.Position = 0;
            if (Packed.Is(path, out _)) await whole.AppendAsync(content, ct);
        }

        if (members is not [var only]) return new(whole.Finish()) { Members = members };
        var isZip = path.EndsWith(".zip", StringComparison.OrdinalIgnoreCase);
        return new(only.Hash) { TextHash = only.TextHash, LooseHash = only.LooseHash, Members = isZip ? members : null };
    }

    /// <summary>Whether the hash of a file covers all its bytes, and not only a Parquet footer or some blocks.</summary>
    public static bool IsExact(ObjectInfo file) => NetCdfFile.Is(file.Path)
        ? file.Length <= Blocks * BlockBytes : file.Length <= MaxParquetBytes || !DatasetFolders.IsDataFile(file.Path);

    public static async Task<string> OfParquetAsync(IObjectStore store, FooterReader footers, ObjectInfo file, CancellationToken ct)
    {
        if (!IsExact(file)) return Shorten(SHA256.HashData((await footers.ReadAsync(file, ct)).Bytes.Span));
        var content = new byte[file.Length];
        if (content.Length > 0) await store.ReadRangeAsync(file.Container, file.Path, 0, content, file.ETag, ct);
        return Shorten(SHA256.HashData(content));
    }

    public static async Task<string> OfNetCdfAsync(IObjectStore store, ObjectInfo file, CancellationToken ct)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Math.Min(file.Length, BlockBytes)];
        for (var block = 0L; block < Blocks && block * BlockBytes < file.Length; block++)
        {
            var offset = IsExact(file) ? block * BlockBytes : block * (file.Length - BlockBytes) / (Blocks - 1);
            hash.AppendData(buffer, 0, await store.ReadRangeAsync(file.Container, file.Path, offset, buffer, file.ETag, ct));
        }

        return Shorten(hash.GetHashAndReset());
    }

    private static string Shorten(byte[] hash) => Convert.ToHexStringLower(hash, 0, Bytes);
}
