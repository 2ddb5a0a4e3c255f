using System.Buffers.Binary;

namespace Pipeline.Training;

/// <summary>Reads PNG files with 16 bits per channel. Skia keeps only the high byte, which loses the small values of a sensor.</summary>
internal static class Png16
{
    // Values below this use at most 16 of the 256 levels.
    private const int Dark = 4_096;

    private static readonly (int X, int Y, int StepX, int StepY)[] s_adam7 =
        [(0, 0, 8, 8), (4, 0, 8, 8), (0, 4, 4, 8), (2, 0, 4, 4), (0, 2, 2, 4), (1, 0, 2, 2), (0, 1, 1, 2)];

    /// <summary>Whether a PNG file has 16 bits per channel.</summary>
    public static bool Is(ReadOnlySpan<byte> png) => png.Length > 33 && png[12..16].SequenceEqual("IHDR"u8) && png[24] == 16;

    /// <summary>Decodes into opaque RGBA pixels.</summary>
    /// <param name="png">A file whose header has been validated.</param>
    /// <param name="rgba">Four bytes per pixel, without padding.</param>
    /// <param name="maxValue">The value that becomes 255; null for the whole range.</param>
    /// <exception cref="InvalidDataException">The file is corrupt, or nearly black without <paramref name="maxValue"/>.</exception>
    public static void Decode(ReadOnlySpan<byte> png, Span<byte> rgba, int? maxValue)
    {
        int largest;
        try
        {
            largest = Unpack(png, rgba, maxValue ?? ushort.MaxValue);
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            throw new InvalidDataException("is a corrupt PNG.", e);
        }
        CheckBrightness("PNG", largest, maxValue);
    }

    /// <summary>Rejects an image of 16 bits that would be nearly black, unless the spec says what white is.</summary>
    public static void CheckBrightness(string format, int largest, int? maxValue)
    {
        if (maxValue is not null || largest is 0 or >= Dark) return;
        throw new InvalidDataException($"is a 16-bit {format} whose largest value is {largest} of 65535, so it would be nearly black. "
            + "Train with data.image.maxValue set to the value of white, such as 4095 for 12 bits, or 65535 to keep it dark.");
    }

    /// <summary>A value of 16 bits in 8.</summary>
    public static byte Narrow(int value, int white) => (byte)Math.Min(255, value * 256 / (white + 1));

    private static int Unpack(ReadOnlySpan<byte> png, Span<byte> rgba, int white)
    {
        var (width, height) = (BinaryPrimitives.ReadInt32BigEndian(png[16..]), BinaryPrimitives.ReadInt32BigEndian(png[20..]));
        var colours = (png[25] & 2) == 0 ? 1 : 3;
        var step = 2 * (colours + ((png[25] & 4) == 0 ? 0 : 1));
        using var data = Decompression.Zlib(Compressed(png));
        var largest = 0;
        foreach (var pass in png[28] == 0 ? [(0, 0, 1, 1)] : s_adam7)
        {
            var columns = (width - pass.X + pass.StepX - 1) / pass.StepX;
            // One pixel of zeros in front: the left neighbour of the first.
            var (row, above) = (new byte[(columns + 1) * step], new byte[(columns + 1) * step]);
            for (var y = pass.Y; y < height && columns > 0; y += pass.StepY, (row, above) = (above, row))
            {
                var filter = data.ReadByte();
                data.ReadExactly(row.AsSpan(step));
                for (var i = step; i < row.Length; i++)
                    row[i] += Predict(filter, row[i - step], above[i], above[i - step]);
                for (var column = 0; column < columns; column++)
                {
                    var pixel = rgba.Slice(4 * ((y * width) + pass.X + (column * pass.StepX)), 4);
                    for (var channel = 0; channel < 3; channel++)
                    {
                        int value = BinaryPrimitives.ReadUInt16BigEndian(row.AsSpan(((column + 1) * step) + (2 * (channel % colours))));
                        largest = Math.Max(largest, value);
                        pixel[channel] = Narrow(value, white);
                    }
                    pixel[3] = 255;
                }
            }
        }
        return largest;
    }

    private static MemoryStream Compressed(ReadOnlySpan<byte> png)
    {
        var data = new MemoryStream();
        // A chunk is its length, type, content and checksum.
        for (var rest = png[8..]; rest.Length >= 12;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            if (length < 0 || length > rest.Length - 12)
                break;
            if (rest[4..8].SequenceEqual("IDAT"u8))
                data.Write(rest.Slice(8, length));
            rest = rest[(12 + length)..];
        }
        data.Position = 0;
        return data;
    }

    private static byte Predict(int filter, byte left, byte above, byte corner) => filter switch
    {
        0 => 0,
        1 => left,
        2 => above,
        3 => (byte)((left + above) / 2),
        4 => Paeth(left, above, corner),
        _ => throw new InvalidDataException("Unknown filter."),
    };

    private static byte Paeth(byte left, byte above, byte corner)
    {
        var (toLeft, toAbove, toCorner) = (Math.Abs(above - corner), Math.Abs(left - corner), Math.Abs(left + above - (2 * corner)));
        return toLeft <= toAbove && toLeft <= toCorner ? left : toAbove <= toCorner ? above : corner;
    }
}
