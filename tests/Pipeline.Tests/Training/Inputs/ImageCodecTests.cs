using System.Buffers.Binary;
using System.Security.Cryptography;
using ICSharpCode.SharpZipLib.Checksum;
using Pipeline.Training;
using SkiaSharp;

namespace Pipeline.Tests.Training;

/// <summary>Images come raw, as PNG or as JPEG, and turn into planes of bytes.</summary>
public class ImageCodecTests
{
    private static readonly ImageSpec Colour = new("p", 3, 2, 3);

    [Fact]
    public void AddTo_RawColour_BecomesPlanes()
    {
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18], Colour);

        Assert.Equal([1, 4, 7, 10, 13, 16, 2, 5, 8, 11, 14, 17, 3, 6, 9, 12, 15, 18], pixels);
    }

    [Fact]
    public void AddTo_Png_IsWhatWasDrawn()
    {
        using var bitmap = new SKBitmap(3, 2, SKColorType.Rgba8888, SKAlphaType.Opaque);
        for (var i = 0; i < 6; i++)
            bitmap.SetPixel(i % 3, i / 3, new SKColor((byte)(10 * i), (byte)(20 * i), (byte)(30 * i)));
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray(), Colour);

        Assert.Equal([0, 10, 20, 30, 40, 50, 0, 20, 40, 60, 80, 100, 0, 30, 60, 90, 120, 150], pixels);
    }

    // The hashes are of what SkiaSharp 2.88.9 gave, on which released models were trained.
    [Theory]
    [InlineData(12, 9, 28, 28, "12768a03ccb6022d")]
    [InlineData(64, 48, 32, 24, "62bb0ee9dcbfc66e")]
    [InlineData(301, 203, 28, 28, "12b442753e5da47f")]
    [InlineData(301, 203, 224, 224, "f9815859f52897c0")]
    [InlineData(99, 1, 8, 40, "8baf9f0846793a84")]
    public void AddTo_AnotherSize_GivesTheReleasedPixels(int width, int height, int newWidth, int newHeight, string hash)
    {
        using var bitmap = new SKBitmap(width, height, SKColorType.Rgba8888, SKAlphaType.Opaque);
        var noise = bitmap.GetPixelSpan();
        for (var i = 0; i < noise.Length; i++)
            noise[i] = (byte)(i % 4 == 3 ? 255 : ((uint)i * (uint)i * 2654435761u) >> 24);
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray(), new ImageSpec("p", newWidth, newHeight, 3));

        Assert.Equal(hash, Convert.ToHexStringLower(SHA256.HashData([.. pixels]))[..16]);
    }

    [Theory]
    [InlineData(255)]
    [InlineData(100)]
    public void AddTo_PngWithTransparency_HasItsColours(byte alpha)
    {
        using var bitmap = new SKBitmap(3, 2, SKColorType.Rgba8888, SKAlphaType.Unpremul);
        bitmap.Erase(new SKColor(50, 100, 200, alpha));
        var png = bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray();
        var (colours, greys) = (new List<byte>(), new List<byte>());

        ImageCodec.AddTo(colours, png, Colour);
        ImageCodec.AddTo(greys, png, Colour with { Channels = 1 });

        Assert.Equal([50, 50, 50, 50, 50, 50, 100, 100, 100, 100, 100, 100, 200, 200, 200, 200, 200, 200], colours);
        Assert.Equal([96, 96, 96, 96, 96, 96], greys);
    }

    [Fact]
    public void AddTo_Jpeg_IsNearWhatWasDrawn()
    {
        using var bitmap = new SKBitmap(16, 16, SKColorType.Gray8, SKAlphaType.Opaque);
        bitmap.Erase(new SKColor(120, 120, 120));
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, bitmap.Encode(SKEncodedImageFormat.Jpeg, 95).ToArray(), new ImageSpec("p", 16, 16, 1));

        Assert.Equal(256, pixels.Count);
        Assert.All(pixels, p => Assert.InRange(p, 116, 124));
    }

    [Theory]
    [InlineData(SKEncodedImageFormat.Png)]
    [InlineData(SKEncodedImageFormat.Jpeg)]
    [InlineData(SKEncodedImageFormat.Webp)]
    public void AddTo_AnotherSize_IsResized(SKEncodedImageFormat format)
    {
        // Dark on the left, bright on the right.
        using var bitmap = new SKBitmap(300, 200, SKColorType.Rgba8888, SKAlphaType.Opaque);
        using (var canvas = new SKCanvas(bitmap))
        using (var bright = new SKPaint { Color = new SKColor(200, 200, 200) })
        {
            canvas.Clear(new SKColor(40, 40, 40));
            canvas.DrawRect(150, 0, 150, 200, bright);
        }
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, bitmap.Encode(format, 95).ToArray(), new ImageSpec("p", 6, 4, 1));

        Assert.Equal(24, pixels.Count);
        Assert.All(pixels.Index(), p => Assert.InRange(p.Item, p.Index % 6 < 3 ? 36 : 150, p.Index % 6 < 3 ? 90 : 204));
    }

    [Fact]
    public void AddTo_PngThatSaysItIsHuge_IsRefusedBeforeItUnfolds()
    {
        using var bitmap = new SKBitmap(3, 2, SKColorType.Rgba8888, SKAlphaType.Opaque);
        var png = bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray();
        // Behind the mark and the header's length and name: width and height, and the header's checksum.
        BinaryPrimitives.WriteInt32BigEndian(png.AsSpan(16), 30_000);
        BinaryPrimitives.WriteInt32BigEndian(png.AsSpan(20), 20_000);
        var crc = new Crc32();
        crc.Update(new ArraySegment<byte>(png, 12, 17));
        BinaryPrimitives.WriteUInt32BigEndian(png.AsSpan(29), (uint)crc.Value);

        var thrown = Assert.Throws<InvalidDataException>(() => ImageCodec.AddTo([], png, Colour));

        Assert.Equal("has 30000 × 20000 pixels; the limit is 100,000,000.", thrown.Message);
    }

    [Fact]
    public void AddTo_OpaqueColourPngAsOneChannel_IsGrey()
    {
        using var bitmap = new SKBitmap(3, 2, SKColorType.Rgba8888, SKAlphaType.Opaque);
        bitmap.Erase(new SKColor(50, 100, 200));
        var pixels = new List<byte>();

        ImageCodec.AddTo(pixels, bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray(), Colour with { Channels = 1 });

        Assert.Equal([96, 96, 96, 96, 96, 96], pixels);
    }

    // 12-bit values, written by libpng: grey with the filter Paeth; grey and alpha with Average; interlaced RGB with Sub; RGBA with Up.
    [Theory]
    [InlineData(1, "iVBORw0KGgoAAAANSUhEUgAAAAUAAAADEAAAAAAuzUZnAAAAKklEQVQImWNhYGAKYApgCmAOYOGewBTwOYDpwb8JLH8mMD3gnsAc8OkBAIWXCyT6"
        + "yF5qAAAAAElFTkSuQmCC")]
    [InlineData(1, "iVBORw0KGgoAAAANSUhEUgAAAAUAAAADEAQAAAChr9EwAAAARklEQVQImQXBwQ1AQBRF0Zd3xUg0p5S/MUgUoQTlKEEJln/HbpyDxOPJM6trd7r2"
        + "lxfGw1sJ8YVoKVoIfHtvKUqIIcSb4gcOYRGc71n2ZwAAAABJRU5ErkJggg==")]
    [InlineData(3, "iVBORw0KGgoAAAANSUhEUgAAAAUAAAADEAIAAAHzw756AAAAXUlEQVQImVXCSxWAIBAFUB8MflErGIUIE4EIRDACEV4EIhjBCHbwzN615150nT/6"
        + "hCnFvJ8QDtf8YDjmtGah0Gg0CuE0lLEKAwMxlVj3Fmg0Yqlbw+30Va+vuh+vHynSHGlYhJ6+AAAAAElFTkSuQmCC")]
    [InlineData(3, "iVBORw0KGgoAAAANSUhEUgAAAAUAAAADEAYAAAALphm7AAAAa0lEQVQImU3LOxECUQyG0X9uyAKby4CElYCElYAEJCABCZ8EpCCFkldBnxR0DNWp"
        + "TpNsGma7t4OfVthjcVlex5s9h8+42+zttZ77cXu2dwuCRB4Uhbx+Jok8SQp5K4qOvAgCeRAU8v4XE/kXqyoxc2UhoVcAAAAASUVORK5CYII=")]
    public void AddTo_16BitPng_IsScaledByMaxValueOrRefusedAsDark(int channels, string base64)
    {
        var (png, image, pixels) = (Convert.FromBase64String(base64), new ImageSpec("p", 5, 3, channels), new List<byte>());

        ImageCodec.AddTo(pixels, png, image with { MaxValue = 4095 });

        Assert.Equal(Enumerable.Range(0, 15 * channels).Select(i => (byte)((i % 15 * 37) + (i / 15 * 50))), pixels);
        Assert.Contains(
            "maxValue", Assert.Throws<InvalidDataException>(() => ImageCodec.AddTo([], png, image)).Message, StringComparison.Ordinal);
        Assert.Throws<InvalidDataException>(() => ImageCodec.AddTo([], png.AsSpan(0, 60), image with { MaxValue = 4095 }));
    }

    [Theory]
    [InlineData("49492A000800000000000000000000", false)] // TIFF and camera RAW
    [InlineData("000001000100101000000100200000", false)] // ICO
    [InlineData("52494646000000005741564566746D", false)] // WAV
    [InlineData("474946383961010001000000000000", true)]
    [InlineData("424D3A000000000000003600000028", true)]
    public void IsSupported_FirstBytes_DecideWhatSkiaSees(string start, bool supported) =>
        Assert.Equal(supported, ImageCodec.IsSupported(Convert.FromHexString(start)));

    [Fact]
    public void AddTo_CutPng_IsRefused()
    {
        using var bitmap = new SKBitmap(3, 2, SKColorType.Rgba8888, SKAlphaType.Opaque);
        var png = bitmap.Encode(SKEncodedImageFormat.Png, 100).ToArray();

        Assert.Throws<InvalidDataException>(() => ImageCodec.AddTo([], png.AsSpan(0, 20), Colour));
    }
}
