using System.Buffers.Binary;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Finds the orientation of a PNG or WebP file, in its EXIF data or else in its XMP data. Skia misses most of them.</summary>
internal static class ImageOrientation
{
    private const ushort OrientationTag = 0x0112;
    private const int EntryBytes = 12;

    /// <summary>Null if the file has none, or is of another format.</summary>
    public static SKEncodedOrigin? Find(ReadOnlySpan<byte> file, SKEncodedImageFormat format)
    {
        var number = format switch
        {
            SKEncodedImageFormat.Png => InExif(PngChunk(file, "eXIf"u8, [])) ?? InXmp(PngChunk(file, "iTXt"u8, "XML:com.adobe.xmp"u8)),
            SKEncodedImageFormat.Webp => InExif(WebPChunk(file, "EXIF"u8)) ?? InXmp(WebPChunk(file, "XMP "u8)),
            _ => null,
        };
        return number is >= 1 and <= 8 ? (SKEncodedOrigin)number : null;
    }

    // A chunk is its length, type, content and checksum.
    private static ReadOnlySpan<byte> PngChunk(ReadOnlySpan<byte> file, ReadOnlySpan<byte> type, ReadOnlySpan<byte> start)
    {
        for (var rest = file[8..]; rest.Length >= 12;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            if (length < 0 || length > rest.Length - 12) break;
            if (rest[4..8].SequenceEqual(type) && rest[8..].StartsWith(start)) return rest.Slice(8, length);
            rest = rest[(12 + length)..];
        }

        return [];
    }

    // A chunk is its type, length and content, which is padded to an even length.
    private static ReadOnlySpan<byte> WebPChunk(ReadOnlySpan<byte> file, ReadOnlySpan<byte> type)
    {
        for (var rest = file[12..]; rest.Length >= 8;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(rest[4..]);
            if (length < 0 || length > rest.Length - 8) break;
            if (rest.StartsWith(type)) return rest.Slice(8, length);
            rest = rest[Math.Min(rest.Length, 8 + length + (length & 1))..];
        }

        return [];
    }

    // EXIF data is a TIFF header and a directory of tags. Some writers put the marker of JPEG's segment before it.
    private static int? InExif(ReadOnlySpan<byte> exif)
    {
        while (exif.StartsWith("Exif\0\0"u8)) exif = exif[6..];
        if (exif.Length < 8) return null;
        var isLittleEndian = exif[0] == 'I';
        var offset = isLittleEndian ? BinaryPrimitives.ReadUInt32LittleEndian(exif[4..]) : BinaryPrimitives.ReadUInt32BigEndian(exif[4..]);
        if (offset > exif.Length - 2) return null;
        var entries = exif[((int)offset + 2)..];
        for (int left = Short(exif[(int)offset..]); left > 0 && entries.Length >= EntryBytes; left--)
        {
            // The value is a short, or a long of which one half is zero.
            if (Short(entries) == OrientationTag) return Short(entries[8..]) is > 0 and var first ? first : Short(entries[10..]);
            entries = entries[EntryBytes..];
        }

        return null;

        ushort Short(ReadOnlySpan<byte> bytes) =>
            isLittleEndian ? BinaryPrimitives.ReadUInt16LittleEndian(bytes) : BinaryPrimitives.ReadUInt16BigEndian(bytes);
    }

    // An attribute or an element.
    private static int? InXmp(ReadOnlySpan<byte> xmp)
    {
        var name = "tiff:Orientation"u8;
        var at = xmp.IndexOf(name);
        return at >= 0 && xmp[(at + name.Length)..].TrimStart("=\">"u8) is [var digit, ..] ? digit - '0' : null;
    }
}
