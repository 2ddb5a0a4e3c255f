using System.Buffers.Binary;
using System.Text.Json.Serialization;
using ICSharpCode.SharpZipLib.Checksum;

namespace Pipeline.Storage;

/// <summary>Names the rows of a data file that are deleted: a bitmap, in the log itself or in a file beside the data.</summary>
public sealed record DeletionVector
{
    private const int Magic = 1681511377;
    private const int RunCookie = 12347;
    private const int PlainCookie = 12346;
    private const string Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

    // A file has fewer rows; more than this only a damaged bitmap claims.
    private const long MostRows = 1L << 31;

    /// <summary><c>u</c>: a file named by a UUID; <c>i</c>: here; <c>p</c>: a file anywhere.</summary>
    public required string StorageType { get; init; }

    /// <summary>Where the bitmap is, or the bitmap itself.</summary>
    public required string PathOrInlineDv { get; init; }

    /// <summary>Where in the file it begins.</summary>
    public int? Offset { get; init; }

    /// <summary>How many bytes it has.</summary>
    public int SizeInBytes { get; init; }

    /// <summary>How many rows are deleted.</summary>
    public long Cardinality { get; init; }

    /// <summary>Tells one from another.</summary>
    [JsonIgnore]
    public string Id => $"{StorageType}{PathOrInlineDv}{(Offset is { } offset ? $"@{offset}" : "")}";

    /// <summary>The numbers of the deleted rows in their file, ascending.</summary>
    /// <param name="store">Where the table is.</param>
    /// <param name="dataset">The table.</param>
    /// <param name="ct">Stops the reading.</param>
    /// <exception cref="StorageException">The bitmap is damaged or elsewhere.</exception>
    public async Task<IReadOnlyList<long>> ReadAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        try
        {
            var rows = Rows(StorageType == "i" ? Decode(PathOrInlineDv)[..SizeInBytes] : await FetchAsync(store, dataset, ct));
            return rows.Count == Cardinality ? rows
                : throw new InvalidDataException($"it has {rows.Count} rows but the log specifies {Cardinality}");
        }
        catch (Exception e) when (e is InvalidDataException or ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            throw DeltaException.Damaged(dataset, Id, $"invalid deletion vector: {e.Message}", e);
        }
    }

    /// <summary>The path of the bitmap's file; null if the bitmap is in the log, or outside the table's folder.</summary>
    internal string? PathIn(string dataset)
    {
        if (StorageType != "u") return null;
        var id = Convert.ToHexStringLower(Decode(PathOrInlineDv[^20..]));
        var folder = PathOrInlineDv[..^20] is { Length: > 0 } prefix ? $"{prefix}/" : "";
        return $"{dataset}/{folder}deletion_vector_{id[..8]}-{id[8..12]}-{id[12..16]}-{id[16..20]}-{id[20..]}.bin";
    }

    private async Task<byte[]> FetchAsync(IObjectStore store, string dataset, CancellationToken ct)
    {
        var path = PathIn(dataset) ?? throw new DeltaException(
            dataset, "a deletion vector is outside its folder", "Copy the table with a deep clone, and upload that.");
        // The size, the bitmap and its checksum.
        var bytes = new byte[SizeInBytes + 8];
        if (await store.ReadRangeAsync(DatasetFolders.Container, path, Offset ?? 1, bytes, null, ct) < bytes.Length) throw new InvalidDataException($"'{path}' is too short");
        var bitmap = bytes[4..^4];
        var checksum = new Crc32();
        checksum.Update(bitmap);
        return BinaryPrimitives.ReadInt32BigEndian(bytes) == SizeInBytes && BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(^4..)) == checksum.Value
            ? bitmap
            : throw new InvalidDataException($"the size or checksum in '{path}' does not match");
    }

    /// <summary>Reads the serialized form: for each of the upper 32 bits a Roaring bitmap of the lower ones.</summary>
    internal static List<long> Rows(ReadOnlySpan<byte> bytes)
    {
        if (BinaryPrimitives.ReadInt32LittleEndian(bytes) != Magic) throw new InvalidDataException("its magic number is wrong");
        var count = BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]);
        bytes = bytes[12..];
        var rows = new List<long>();
        for (var i = 0L; i < count; i++)
        {
            var high = (long)BinaryPrimitives.ReadUInt32LittleEndian(bytes) << 32;
            bytes = bytes[4..];
            ReadBitmap(ref bytes, high, rows);
        }

        return rows;
    }

    private static void ReadBitmap(ref ReadOnlySpan<byte> bytes, long high, List<long> rows)
    {
        var cookie = BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        bytes = bytes[4..];
        int containers;
        ReadOnlySpan<byte> runs = default;
        if ((cookie & 0xFFFF) == RunCookie)
        {
            containers = (int)(cookie >> 16) + 1;
            runs = bytes[..((containers + 7) / 8)];
            bytes = bytes[runs.Length..];
        }
        else if (cookie == PlainCookie)
        {
            containers = BinaryPrimitives.ReadInt32LittleEndian(bytes);
            bytes = bytes[4..];
        }
        else
        {
            throw new InvalidDataException("its bitmap has an unknown format");
        }

        var headers = bytes[..checked(4 * containers)];
        bytes = bytes[headers.Length..];
        if (runs.IsEmpty || containers >= 4) bytes = bytes[(4 * containers)..]; // where each container begins
        for (var i = 0; i < containers; i++)
        {
            var first = high | ((long)BinaryPrimitives.ReadUInt16LittleEndian(headers[(4 * i)..]) << 16);
            var cardinality = BinaryPrimitives.ReadUInt16LittleEndian(headers[((4 * i) + 2)..]) + 1;
            if (rows.Count + (long)cardinality > MostRows) throw new InvalidDataException("it deletes more rows than a file has");
            if (!runs.IsEmpty && (runs[i / 8] & (1 << (i % 8))) != 0) ReadRuns(ref bytes, first, rows);
            else if (cardinality <= 4096) ReadValues(ref bytes, first, cardinality, rows);
            else ReadBits(ref bytes, first, rows);
        }
    }

    private static void ReadRuns(ref ReadOnlySpan<byte> bytes, long first, List<long> rows)
    {
        int count = BinaryPrimitives.ReadUInt16LittleEndian(bytes);
        bytes = bytes[2..];
        for (var i = 0; i < count; i++, bytes = bytes[4..])
        {
            int start = BinaryPrimitives.ReadUInt16LittleEndian(bytes), more = BinaryPrimitives.ReadUInt16LittleEndian(bytes[2..]);
            for (var value = start; value <= start + more; value++) rows.Add(first | (long)value);
        }
    }

    private static void ReadValues(ref ReadOnlySpan<byte> bytes, long first, int count, List<long> rows)
    {
        for (var i = 0; i < count; i++, bytes = bytes[2..]) rows.Add(first | BinaryPrimitives.ReadUInt16LittleEndian(bytes));
    }

    private static void ReadBits(ref ReadOnlySpan<byte> bytes, long first, List<long> rows)
    {
        for (var word = 0; word < 1024; word++, bytes = bytes[8..])
        {
            for (var bits = BinaryPrimitives.ReadUInt64LittleEndian(bytes); bits != 0; bits &= bits - 1)
                rows.Add(first | ((long)word << 6) | (long)System.Numerics.BitOperations.TrailingZeroCount(bits));
        }
    }

    private static byte[] Decode(string text)
    {
        if (text.Length % 5 != 0) throw new InvalidDataException("its encoded length is not a multiple of five");
        var bytes = new byte[text.Length / 5 * 4];
        for (var i = 0; i < text.Length; i += 5)
        {
            var value = 0u;
            for (var j = 0; j < 5; j++)
            {
                var digit = Z85.IndexOf(text[i + j], StringComparison.Ordinal);
                if (digit < 0) throw new InvalidDataException($"its encoding contains the invalid character '{text[i + j]}'");
                value = unchecked((value * 85) + (uint)digit);
            }

            BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(i / 5 * 4), value);
        }

        return bytes;
    }
}
