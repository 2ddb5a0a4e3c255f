using System.Runtime.InteropServices;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Reads images: raw bytes, or files of the usual formats, which may have any size.</summary>
internal static class ImageCodec
{
    // A small file may say that it is a huge picture: beyond this it is never unfolded.
    private const long MostPixels = 100_000_000;

    /// <summary>Adds an image's values, channel by channel, row by row.</summary>
    /// <exception cref="InvalidDataException">It is none of these; the message goes on after the column's name.</exception>
    public static void AddTo(List<byte> pixels, ReadOnlySpan<byte> bytes, ImageSpec image)
    {
        var isEncoded = IsPng(bytes) || IsJpeg(bytes);
        if (!isEncoded && bytes.Length == image.Bytes)
        {
            AddPlanes(pixels, bytes, image.Channels);
            return;
        }
        using var data = SKData.CreateCopy(bytes);
        // Skia has parsers for more formats, such as camera RAW, which must never see a user's bytes.
        using var codec = IsSupported(bytes) ? SKCodec.Create(data) : null;
        if (codec is not null)
            Decode(pixels, codec, bytes, image);
        else if (isEncoded)
            throw new InvalidDataException("is a corrupt PNG or JPEG.");
        else
            throw new InvalidDataException($"has {bytes.Length} bytes. It is not PNG or JPEG, and a raw image would have {image.Width} × {image.Height} × {image.Channels} = {image.Bytes}.");
    }

    /// <summary>Whether a file starts as PNG, JPEG, WebP, GIF or BMP does.</summary>
    public static bool IsSupported(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith((ReadOnlySpan<byte>)[0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]) || IsJpeg(bytes)
        || (bytes.Length > 14 && bytes.StartsWith("RIFF"u8) && bytes[8..].StartsWith("WEBPVP"u8))
        || bytes.StartsWith("GIF87a"u8) || bytes.StartsWith("GIF89a"u8) || bytes.StartsWith("BM"u8);

    private static bool IsJpeg(ReadOnlySpan<byte> bytes) => bytes.Length > 3 && bytes[0] == 0xff && bytes[1] == 0xd8 && bytes[2] == 0xff;

    private static bool IsPng(ReadOnlySpan<byte> bytes) => bytes.Length > 8 && bytes[0] == 0x89 && bytes[1..4].SequenceEqual("PNG"u8);

    private static void Decode(List<byte> pixels, SKCodec codec, ReadOnlySpan<byte> bytes, ImageSpec image)
    {
        var (width, height) = (codec.Info.Width, codec.Info.Height);
        if ((long)width * height > MostPixels)
            throw new InvalidDataException($"has {width} × {height} pixels; the limit is {MostPixels:N0}.");
        var origin = image.Preprocessing is { Exif: true } ? codec.EncodedOrigin : SKEncodedOrigin.TopLeft;
        var isTransformed =
            (width, height) != (image.Width, image.Height) || origin != SKEncodedOrigin.TopLeft || image.Preprocessing?.Resize is not null;
        // Colours count as they are, however transparent.
        var hasAlpha = codec.Info.AlphaType != SKAlphaType.Opaque;
        var is16Bit = IsPng(bytes) && Png16.Is(bytes);
        // Skia decodes to grey only what is grey already.
        var isGrey = image.Channels == 1 && codec.Info.ColorType == SKColorType.Gray8 && !hasAlpha && !isTransformed && !is16Bit;
        using var whole = new SKBitmap(new SKImageInfo(width, height, isGrey ? SKColorType.Gray8 : SKColorType.Rgba8888, hasAlpha ? SKAlphaType.Unpremul : SKAlphaType.Opaque));
        if (is16Bit)
            Decode16(bytes, whole, image.MaxValue);
        else if (codec.GetPixels(whole.Info, whole.GetPixels()) != SKCodecResult.Success)
            throw new InvalidDataException($"is a corrupt {codec.EncodedFormat.ToString().ToUpperInvariant()}.");
        var decoded = isTransformed
            ? Fit(new RgbaImage(whole.GetPixelSpan(), width, height).Upright(origin), image)
            : whole.GetPixelSpan();
        var step = isGrey ? 1 : 4;
        CollectionsMarshal.SetCount(pixels, pixels.Count + image.Bytes);
        var planes = CollectionsMarshal.AsSpan(pixels)[^image.Bytes..];
        var (length, isLuma) = (image.Width * image.Height, image.Channels == 1 && !isGrey);
        for (var channel = 0; channel < image.Channels; channel++)
        {
            var plane = planes.Slice(channel * length, length);
            for (var i = 0; i < plane.Length; i++)
                plane[i] = isLuma ? Luma(decoded[(i * step)..]) : decoded[(i * step) + channel];
        }
    }

    private static byte[] Fit(RgbaImage upright, ImageSpec image) => image.Preprocessing?.Resize is { } shorterSide
        ? CenterCrop.Apply(upright, shorterSide, image.Width, image.Height)
        : upright.Resize(image.Width, image.Height);

    private static void Decode16(ReadOnlySpan<byte> png, SKBitmap to, int? maxValue)
    {
        using var pixels = to.PeekPixels();
        Png16.Decode(png, pixels.GetPixelSpan<byte>(), maxValue);
    }

    // ITU-R 601, as most image libraries turn colours into grey.
    private static byte Luma(ReadOnlySpan<byte> pixel) => (byte)(((299 * pixel[0]) + (587 * pixel[1]) + (114 * pixel[2]) + 500) / 1000);

    private static void AddPlanes(List<byte> pixels, ReadOnlySpan<byte> bytes, int channels)
    {
        if (channels == 1)
        {
            pixels.AddRange(bytes);
            return;
        }
        for (var channel = 0; channel < channels; channel++)
        {
            for (var i = channel; i < bytes.Length; i += channels)
                pixels.Add(bytes[i]);
        }
    }
}
