using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Gives the transparent pixels of a GIF the colour of their palette entry, as Pillow does. Skia makes them black.</summary>
internal static class GifTransparency
{
    private const byte Extension = 0x21;
    private const byte GraphicControl = 0xf9;
    private const byte Frame = 0x2c;

    public static void RestoreColour(ReadOnlySpan<byte> gif, SKBitmap decoded)
    {
        if (ColourOf(gif) is not { Length: 3 } colour) return;
        using var pixels = decoded.PeekPixels();
        var rgba = pixels.GetPixelSpan<byte>();
        for (var at = 0; at < rgba.Length; at += 4)
        {
            if (rgba[at + 3] == 0) colour.CopyTo(rgba[at..]);
        }
    }

    // Without a transparent index, the canvas around the first frame has the first colour.
    private static ReadOnlySpan<byte> ColourOf(ReadOnlySpan<byte> gif)
    {
        if (gif.Length < 13) return [];
        var palette = Palette(gif[10], gif[13..]);
        var rest = gif[(13 + palette.Length)..];
        var index = 0;
        while (rest is [Extension, var label, ..])
        {
            if (label == GraphicControl && rest is [_, _, _, var flags, _, _, var transparent, ..] && (flags & 1) != 0) index = transparent;
            rest = rest[2..];
            while (rest is [> 0 and var length, ..] && length < rest.Length) rest = rest[(1 + length)..];
            rest = rest[Math.Min(1, rest.Length)..];
        }

        if (rest is [Frame, ..] && rest.Length > 10 && Palette(rest[9], rest[10..]) is { Length: > 0 } local) palette = local;
        return palette.Length >= 3 * (index + 1) ? palette.Slice(3 * index, 3) : [];
    }

    private static ReadOnlySpan<byte> Palette(byte flags, ReadOnlySpan<byte> following) =>
        (flags & 0x80) == 0 ? [] : following[..Math.Min(following.Length, 3 * (2 << (flags & 7)))];
}
