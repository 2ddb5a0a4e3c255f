using System.Runtime.InteropServices;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Four bytes per pixel, row by row, without padding.</summary>
/// <remarks>
/// A model must get the pixels that it was trained on, and Skia's resampling differs between its versions. So images are resized here,
/// with the arithmetic of SkiaSharp 2.88's medium quality: the nearest larger mipmap level, then bilinear weights of 8 bits.
/// </remarks>
internal readonly ref struct RgbaImage(ReadOnlySpan<byte> pixels, int width, int height)
{
    private const int Channels = 4;
    private const int One = 256;

    private readonly ReadOnlySpan<byte> _pixels = pixels;

    public ReadOnlySpan<byte> Pixels => _pixels;

    public int Width => width;

    public int Height => height;

    /// <summary>The image as viewers show it.</summary>
    public RgbaImage Upright(SKEncodedOrigin origin)
    {
        if (origin == SKEncodedOrigin.TopLeft)
            return this;
        var (right, bottom) = (width - 1, (height - 1) * width);
        var (corner, across, down) = origin switch
        {
            SKEncodedOrigin.TopRight => (right, -1, width),
            SKEncodedOrigin.BottomRight => (bottom + right, -1, -width),
            SKEncodedOrigin.BottomLeft => (bottom, 1, -width),
            SKEncodedOrigin.LeftTop => (0, width, 1),
            SKEncodedOrigin.RightTop => (bottom, -width, 1),
            SKEncodedOrigin.RightBottom => (bottom + right, -width, -1),
            _ => (right, width, -1),
        };
        var (newWidth, newHeight) = origin >= SKEncodedOrigin.LeftTop ? (height, width) : (width, height);
        var source = MemoryMarshal.Cast<byte, uint>(_pixels);
        var target = new uint[source.Length];
        for (var y = 0; y < newHeight; y++)
        {
            for (var x = 0; x < newWidth; x++)
                target[(y * newWidth) + x] = source[corner + (x * across) + (y * down)];
        }
        return new RgbaImage(MemoryMarshal.AsBytes(target.AsSpan()), newWidth, newHeight);
    }

    /// <summary>The pixels at another size.</summary>
    public byte[] Resize(int newWidth, int newHeight)
    {
        var level = this;
        for (long factor = 2; factor * newWidth <= width || factor * newHeight <= height; factor *= 2)
            level = level.Halve();
        var columns = Neighbours(width, level.Width, newWidth);
        var result = new byte[newWidth * newHeight * Channels];
        var at = 0;
        foreach (var (top, bottom, down) in Neighbours(height, level.Height, newHeight))
        {
            foreach (var (left, right, across) in columns)
            {
                var topLeft = (int)((1 - across) * (1 - down) * One);
                var topRight = (int)(across * (1 - down) * One);
                var bottomLeft = (int)((1 - across) * down * One);
                var bottomRight = One - topLeft - topRight - bottomLeft;
                for (var channel = 0; channel < Channels; channel++)
                {
                    var sum = (topLeft * level.At(left, top, channel)) + (topRight * level.At(right, top, channel))
                        + (bottomLeft * level.At(left, bottom, channel)) + (bottomRight * level.At(right, bottom, channel));
                    result[at++] = (byte)((sum + (One / 2)) / One);
                }
            }
        }
        return result;
    }

    private byte At(int x, int y, int channel) => _pixels[(((y * width) + x) * Channels) + channel];

    // For each new position on an axis: the two pixels of the mipmap level around it, and the weight of the second.
    private static (int First, int Second, float Weight)[] Neighbours(int size, int levelSize, int newSize)
    {
        var step = 1 / ((float)newSize / size) * ((float)levelSize / size);
        var neighbours = new (int, int, float)[newSize];
        for (var i = 0; i < newSize; i++)
        {
            var centre = (i + 0.5f) * step;
            var next = centre + 0.5f;
            neighbours[i] = ((int)(centre - 0.5f), Math.Min((int)next, levelSize - 1), next - MathF.Floor(next));
        }
        return neighbours;
    }

    private RgbaImage Halve()
    {
        var halfWidth = Math.Max(1, width / 2);
        var halfHeight = Math.Max(1, height / 2);
        var across = Kernel(width);
        var down = Kernel(height);
        var result = new byte[halfWidth * halfHeight * Channels];
        var source = MemoryMarshal.Cast<byte, uint>(_pixels);
        var target = MemoryMarshal.Cast<byte, uint>(result.AsSpan());
        for (var y = 0; y < halfHeight; y++)
        {
            for (var x = 0; x < halfWidth; x++)
            {
                ulong sums = 0;
                for (var row = 0; row < down.Length; row++)
                {
                    for (var column = 0; column < across.Length; column++)
                        sums += Widen(source[(((2 * y) + row) * width) + (2 * x) + column]) * down[row] * across[column];
                }
                target[(y * halfWidth) + x] = Narrow(sums / 16);
            }
        }
        return new RgbaImage(result, halfWidth, halfHeight);
    }

    // The weights of each kernel add up to 4.
    private static byte[] Kernel(int size) => size switch
    {
        1 => [4],
        _ when size % 2 == 0 => [2, 2],
        _ => [1, 2, 1],
    };

    // Gives each channel 16 bits, so that all four are summed at once.
    private static ulong Widen(uint pixel) => (pixel & 0x00ff00ff) | ((ulong)(pixel & 0xff00ff00) << 24);

    private static uint Narrow(ulong channels) => (uint)((channels & 0x00ff00ff) | ((channels >> 24) & 0xff00ff00));
}
