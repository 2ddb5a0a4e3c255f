using System.Globalization;
using SkiaSharp;

namespace Pipeline.Simulation.Imaging;

/// <summary>Draws the ticks, numbers and caption below a frame's colour bar.</summary>
internal static class ScaleLabels
{
    /// <summary>The pixels that they take at the bottom of a frame.</summary>
    public const int Height = 42;

    private const int Intervals = 4;

    private static readonly Lazy<SKTypeface> s_typeface = new(() =>
    {
        using var resource = typeof(ScaleLabels).Assembly.GetManifestResourceStream("DejaVuSans-latin.ttf")!;
        return SKTypeface.FromStream(resource);
    });

    /// <summary>The letters of a frame, which it brings along: a server has none.</summary>
    public static SKFont Font(float size) => new(s_typeface.Value, size);

    /// <summary>The numbers at the ticks, with enough digits to differ.</summary>
    public static string[] Numbers(ColourRange range)
    {
        var (step, largest) = (range.High / Intervals - range.Low / Intervals, Math.Max(Math.Abs(range.Low), Math.Abs(range.High)));
        var format = $"g{Math.Clamp((int)Math.Log10(largest / step) + 3, 4, 15)}";
        return [.. Enumerable.Range(0, Intervals + 1).Select(i => range.Low + i * step)
            .Select(value => (Math.Abs(value) < 1e-3 * step ? 0 : value).ToString(format, CultureInfo.InvariantCulture))];
    }

    public static void Draw(SKBitmap frame, ColourRange range, string caption)
    {
        using var canvas = new SKCanvas(frame);
        using var font = Font(13);
        using var paint = new SKPaint { Color = new SKColor(0x22, 0x2b, 0x36), IsAntialias = true };
        var top = frame.Height - Height;
        foreach (var (index, number) in Numbers(range).Index())
        {
            var x = index * (frame.Width - 1) / Intervals;
            canvas.DrawRect(x, top, 1, 5, paint);
            Text(number, x, top + 18);
        }
        Text(caption, frame.Width / 2f, top + 36);

        void Text(string text, float center, float baseline)
        {
            using var blob = SKTextBlob.Create(text, font);
            if (blob is null)
                return;
            var glyphs = new ushort[font.CountGlyphs(text)];
            font.GetGlyphs(text, glyphs);
            var width = font.MeasureText(glyphs);
            canvas.DrawText(blob, Math.Max(1, Math.Min(center - width / 2, frame.Width - width - 1)), baseline, paint);
        }
    }
}
