using System.Runtime.InteropServices;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>Reads images: raw bytes, or files of the usual formats, which may have any size.</summary>
internal static class ImageCodec
{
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
        if (TiffImage.Is(bytes))
        {
            DecodeTiff(pixels, bytes, image);
            return;
        }
        using var data = SKData.CreateCopy(bytes);
        // Skia has parsers for more formats, such as camera RAW, which must never see a user's bytes.
        using var codec = IsSupported(bytes) ? SKCodec.Create(data) : null;
        if (codec is not null)
            Decode(pixels, codec, bytes, image);
        else if (isEncoded)
            throw new InvalidDataException("is a corrupt PNG or JPEG.");
        else if (IsHeif(bytes))
            throw new InvalidDataException($"is HEIC or AVIF, which cannot be read. {AdviseConversion("*.heic")}");
        else
            throw new InvalidDataException($"has {bytes.Length} bytes. It is not PNG or JPEG, and a raw image would have {image.Width} × {image.Height} × {image.Channels} = {image.Bytes}.");
    }

    /// <summary>Why a file cannot be decoded, as a sentence without its subject; null if nothing speaks against it.</summary>
    /// <remarks>A JPEG or PNG file that has its end marker is not decoded, which would double the time that a training takes.</remarks>
    public static string? FaultOf(ReadOnlySpan<byte> file)
    {
        if (file.IsEmpty) return "is empty.";
        if (!IsSupported(file) && !TiffImage.Is(file) && !IsHeif(file)) return "is not an image, whatever its name says.";
        if (HasEndMarker(file)) return null;
        try
        {
            AddTo([], file, new ImageSpec("", 1, 1, 1) { MaxValue = ushort.MaxValue });
            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    /// <summary>The command that turns photos of other formats into JPEG.</summary>
    public static string AdviseConversion(string glob) =>
        $"Convert such photos in each folder, for instance with ImageMagick: magick mogrify -format jpg {glob}";

    /// <summary>Rejects a small file that says that it is a huge picture, before it is unfolded.</summary>
    public static void CheckSize(long width, long height)
    {
        if (width * height > MostPixels) throw new InvalidDataException($"has {width} × {height} pixels; the limit is {MostPixels:N0}.");
    }

    /// <summary>Whether a file starts as PNG, JPEG, WebP, GIF or BMP does.</summary>
    public static bool IsSupported(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith((ReadOnlySpan<byte>)[0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a]) || IsJpeg(bytes)
        || (bytes.Length > 14 && bytes.StartsWith("RIFF"u8) && bytes[8..].StartsWith("WEBPVP"u8))
        || bytes.StartsWith("GIF87a"u8) || bytes.StartsWith("GIF89a"u8) || bytes.StartsWith("BM"u8);

    private static bool IsJpeg(ReadOnlySpan<byte> bytes) => bytes.Length > 3 && bytes[0] == 0xff && bytes[1] == 0xd8 && bytes[2] == 0xff;

    private static bool IsPng(ReadOnlySpan<byte> bytes) => bytes.Length > 8 && bytes[0] == 0x89 && bytes[1..4].SequenceEqual("PNG"u8);

    private static bool IsHeif(ReadOnlySpan<byte> bytes) => bytes.Length > 12 && bytes[4..8].SequenceEqual("ftyp"u8);

    // A JPEG's thumbnail has an end marker too, so the one that counts follows the last scan.
    private static bool HasEndMarker(ReadOnlySpan<byte> file)
    {
        if (IsPng(file)) return file[..^4].EndsWith("IEND"u8);
        var lastScan = IsJpeg(file) ? file.LastIndexOf((ReadOnlySpan<byte>)[0xff, 0xda]) : -1;
        return lastScan >= 0 && file[lastScan..].IndexOf((ReadOnlySpan<byte>)[0xff, 0xd9]) >= 0;
    }

    private static SKEncodedOrigin OriginFor(ImageSpec image, SKEncodedOrigin stored) =>
        image.Preprocessing is { Exif: true } ? stored : SKEncodedOrigin.TopLeft;

    private static bool IsTransformed(int width, int height, SKEncodedOrigin origin, ImageSpec image) =>
        (width, height) != (image.Width, image.Height) || origin != SKEncodedOrigin.TopLeft || image.Preprocessing?.Resize is not null;

    private static void Decode(List<byte> pixels, SKCodec codec, ReadOnlySpan<byte> bytes, ImageSpec image)
    {
        var (width, height) = (codec.Info.Width, codec.Info.Height);
        CheckSize(width, height);
        var origin = OriginFor(image, ImageOrientation.Find(bytes, codec.EncodedFormat) ?? codec.EncodedOrigin);
        var isTransformed = IsTransformed(width, height, origin, image);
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
        if (hasAlpha && codec.EncodedFormat == SKEncodedImageFormat.Gif)
            GifTransparency.RestoreColour(bytes, whole);
        var decoded = isTransformed
            ? Fit(new RgbaImage(whole.GetPixelSpan(), width, height).Upright(origin), image)
            : whole.GetPixelSpan();
        AddPlanes(pixels, decoded, image, isGrey);
    }

    private static void DecodeTiff(List<byte> pixels, ReadOnlySpan<byte> bytes, ImageSpec image)
    {
        var stored = TiffImage.Decode(bytes, image.MaxValue, out var orientation);
        var origin = OriginFor(image, orientation);
        var decoded = IsTransformed(stored.Width, stored.Height, origin, image) ? Fit(stored.Upright(origin), image) : stored.Pixels;
        AddPlanes(pixels, decoded, image, isGrey: false);
    }

    private static void AddPlanes(List<byte> pixels, ReadOnlySpan<byte> decoded, ImageSpec image, bool isGrey)
    {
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
