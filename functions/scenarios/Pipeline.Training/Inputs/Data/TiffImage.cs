using System.Buffers.Binary;
using System.Runtime.InteropServices;
using BitMiracle.LibTiff.Classic;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Reads the first page of a TIFF file, which Skia cannot.</summary>
internal static class TiffImage
{
    private const int MaxBlockBytes = 800 << 20;

    // The library writes its warnings to standard error.
    static TiffImage() => Tiff.SetErrorHandler(new SilentHandler());

    public static bool Is(ReadOnlySpan<byte> file) =>
        file is [(byte)'I', (byte)'I', 42 or 43, 0, ..] or [(byte)'M', (byte)'M', 0, 42 or 43, ..];

    /// <summary>The pixels as they are stored. Colours count as they are, however transparent.</summary>
    /// <param name="file">The file.</param>
    /// <param name="maxValue">The value of 16 bits that becomes 255; null for the whole range.</param>
    /// <param name="orientation">How viewers turn the image.</param>
    /// <exception cref="InvalidDataException">The file is corrupt, or has samples that are no colours.</exception>
    public static RgbaImage Decode(ReadOnlySpan<byte> file, int? maxValue, out SKEncodedOrigin orientation)
    {
        try
        {
            using var tiff = Tiff.ClientOpen("image", "r", new MemoryStream(file.ToArray()), new TiffStream()) ?? throw Corrupt();
            var (width, height) = (Number(tiff, TiffTag.IMAGEWIDTH), Number(tiff, TiffTag.IMAGELENGTH));
            if (width <= 0 || height <= 0) throw Corrupt();
            ImageCodec.CheckSize(width, height);
            if ((tiff.IsTiled() ? tiff.TileSize() : tiff.StripSize()) is <= 0 or > MaxBlockBytes) throw Corrupt();
            var bits = Number(tiff, TiffTag.BITSPERSAMPLE, 1);
            if (bits > 16 || (SampleFormat)Number(tiff, TiffTag.SAMPLEFORMAT) is SampleFormat.INT or SampleFormat.IEEEFP)
                throw new InvalidDataException("is a TIFF of signed, floating-point or 32-bit numbers. Scale them to 8 or 16 bits.");
            var turn = Number(tiff, TiffTag.ORIENTATION);
            orientation = turn is >= 1 and <= 8 ? (SKEncodedOrigin)turn : SKEncodedOrigin.TopLeft;
            if (bits == 16 && !IsPlain(tiff))
                throw new InvalidDataException("is a 16-bit TIFF that is neither grey nor interleaved RGB. Save it as PNG.");
            var raster = bits is 8 or 16 && IsPlain(tiff) ? ReadSamples(tiff, width, height, bits / 8, maxValue)
                : Render(tiff, width, height);
            return new RgbaImage(MemoryMarshal.AsBytes(raster.AsSpan()), width, height);
        }
        // The library meets some corrupt files with exceptions of any type.
        catch (Exception e) when (e is not InvalidDataException)
        {
            throw Corrupt(e);
        }
    }

    // The library's renderer narrows 16 bits by itself, and misreads grey with alpha.
    private static bool IsPlain(Tiff tiff) => (Photometric)Number(tiff, TiffTag.PHOTOMETRIC, 1) is Photometric.MINISBLACK or Photometric.RGB
        && (Number(tiff, TiffTag.SAMPLESPERPIXEL, 1) == 1 || Number(tiff, TiffTag.PLANARCONFIG) != (int)PlanarConfig.SEPARATE);

    private static int[] Render(Tiff tiff, int width, int height)
    {
        // Otherwise the library would flip the rows, and multiply the colours by their alpha.
        tiff.SetField(TiffTag.ORIENTATION, Orientation.TOPLEFT);
        if (tiff.GetField(TiffTag.EXTRASAMPLES) is [var count, ..] && count.ToInt() == 1)
            tiff.SetField(TiffTag.EXTRASAMPLES, 1, new[] { (short)ExtraSample.ASSOCALPHA });
        var raster = new int[width * height];
        return tiff.ReadRGBAImageOriented(width, height, raster, Orientation.TOPLEFT, stopOnError: true) ? raster : throw Corrupt();
    }

    private static int[] ReadSamples(Tiff tiff, int width, int height, int sampleBytes, int? maxValue)
    {
        var (samples, photometric) = (Number(tiff, TiffTag.SAMPLESPERPIXEL, 1), (Photometric)Number(tiff, TiffTag.PHOTOMETRIC, 1));
        var (colours, isTiled) = (photometric == Photometric.RGB ? 3 : 1, tiff.IsTiled());
        var blockWidth = isTiled ? Number(tiff, TiffTag.TILEWIDTH) : width;
        var blockHeight = isTiled ? Number(tiff, TiffTag.TILELENGTH) : Number(tiff, TiffTag.ROWSPERSTRIP, height);
        if (blockHeight <= 0 || blockHeight > height) blockHeight = height;
        var (raster, block, largest) = (new int[width * height], new byte[isTiled ? tiff.TileSize() : tiff.StripSize()], 0);
        for (int top = 0, number = 0; top < height; top += blockHeight)
        {
            for (var left = 0; left < width; left += blockWidth, number++)
            {
                var read = isTiled ? tiff.ReadEncodedTile(number, block, 0, -1) : tiff.ReadEncodedStrip(number, block, 0, -1);
                if (read < 0) throw Corrupt();
                var columns = Math.Min(blockWidth, width - left);
                for (var y = top; y < Math.Min(height, top + blockHeight); y++)
                    CopyRow(block.AsSpan(sampleBytes * samples * blockWidth * (y - top)), raster.AsSpan((y * width) + left, columns));
            }
        }

        if (sampleBytes == 2) Png16.CheckBrightness("TIFF", largest, maxValue);
        return raster;

        void CopyRow(ReadOnlySpan<byte> stored, Span<int> pixels)
        {
            var rgba = MemoryMarshal.AsBytes(pixels);
            for (var x = 0; x < pixels.Length; x++)
            {
                for (var channel = 0; channel < 3; channel++)
                {
                    var sample = stored[(sampleBytes * ((x * samples) + (channel % colours)))..];
                    int value = sampleBytes == 2 ? BinaryPrimitives.ReadUInt16LittleEndian(sample) : sample[0];
                    largest = Math.Max(largest, value);
                    rgba[(4 * x) + channel] = Png16.Narrow(value, sampleBytes == 2 ? maxValue ?? ushort.MaxValue : byte.MaxValue);
                }
            }
        }
    }

    private static int Number(Tiff tiff, TiffTag tag, int otherwise = 0) =>
        tiff.GetField(tag) is [var value, ..] ? value.ToInt() : otherwise;

    private static InvalidDataException Corrupt(Exception? cause = null) => new("is a corrupt TIFF, or has an unknown compression.", cause);

    private sealed class SilentHandler : TiffErrorHandler
    {
        public override void ErrorHandler(Tiff tif, string method, string format, params object[] args)
        {
        }

        public override void WarningHandler(Tiff tif, string method, string format, params object[] args)
        {
        }
    }
}
