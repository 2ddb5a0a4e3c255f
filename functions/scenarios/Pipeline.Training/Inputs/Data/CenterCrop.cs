using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Pipeline.Training;

/// <summary>
/// Gives the pixels of torchvision's Resize and CenterCrop, on which pretrained models depend: a triangle filter as wide as the reduction,
/// across and then down. Skia has no such filter. Only the pixels of the crop are computed.
/// </summary>
internal static class CenterCrop
{
    // Weights have Pillow's fixed-point precision. With floats, a tie may be rounded the other way in both passes.
    private const int FractionBits = 22;

    public static byte[] Apply(RgbaImage image, int shorterSide, int width, int height)
    {
        var shorter = Math.Min(image.Width, image.Height);
        var columns = TapsOf(image.Width, (long)shorterSide * image.Width / shorter, width);
        var rows = TapsOf(image.Height, (long)shorterSide * image.Height / shorter, height);
        var (top, bottom) = (rows[0].First, rows[^1].First + rows[^1].Weights.Length);
        var source = MemoryMarshal.Cast<byte, uint>(image.Pixels);
        var narrowed = new uint[(bottom - top) * width];
        for (var y = top; y < bottom; y++)
        {
            for (var x = 0; x < width; x++)
                narrowed[((y - top) * width) + x] = Blend(source[((y * image.Width) + columns[x].First)..], 1, columns[x].Weights);
        }

        var result = new byte[width * height * sizeof(uint)];
        var target = MemoryMarshal.Cast<byte, uint>(result.AsSpan());
        for (var y = 0; y < height; y++)
        {
            for (var x = 0; x < width; x++)
                target[(y * width) + x] = Blend(narrowed.AsSpan(((rows[y].First - top) * width) + x), width, rows[y].Weights);
        }

        return result;
    }

    // For each position of the crop on an axis: the first pixel that it depends on, and the weights from there.
    private static (int First, int[] Weights)[] TapsOf(int size, long scaledSize, int cropSize)
    {
        var step = (double)size / scaledSize;
        var (radius, offset) = (Math.Max(1, step), Math.Round((scaledSize - cropSize) / 2.0));
        var taps = new (int, int[])[cropSize];
        for (var i = 0; i < cropSize; i++)
        {
            var centre = ((offset + i + 0.5) * step) - 0.5;
            var (first, last) = ((int)Math.Max(0, Math.Ceiling(centre - radius)), (int)Math.Min(size - 1, centre + radius));
            var weights = Enumerable.Range(first, last - first + 1).Select(pixel => radius - Math.Abs(pixel - centre)).ToArray();
            var sum = weights.Sum();
            taps[i] = (first, Array.ConvertAll(weights, weight => (int)((weight / sum * (1 << FractionBits)) + 0.5)));
        }

        return taps;
    }

    private static uint Blend(ReadOnlySpan<uint> pixels, int stride, int[] weights)
    {
        var sum = Vector128.Create(1 << (FractionBits - 1));
        for (var i = 0; i < weights.Length; i++)
        {
            var channels = Vector128.WidenLower(Vector128.WidenLower(Vector128.CreateScalar(pixels[i * stride]).AsByte()));
            sum += channels.AsInt32() * weights[i];
        }

        var rounded = Vector128.Min(sum >> FractionBits, Vector128.Create((int)byte.MaxValue)).AsUInt32();
        return Vector128.Narrow(Vector128.Narrow(rounded, default), default).AsUInt32().ToScalar();
    }
}
