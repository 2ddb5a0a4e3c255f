using SkiaSharp;

namespace Pipeline.Simulation.Imaging;

/// <summary>Draws the parallels and meridians of a map in Mollweide's projection, every 30 and 60 degrees.</summary>
internal static class Graticule
{
    private const int ParallelStep = 30;
    private const int MeridianStep = 60;
    private const int LastParallel = 60;
    private const int LastMeridian = 120;

    /// <param name="canvas">A frame whose map fills its width, from the top.</param>
    /// <param name="width">The map's width, which is twice its height.</param>
    /// <param name="font">The letters of the labels.</param>
    public static void Draw(SKCanvas canvas, int width, SKFont font)
    {
        var (middle, equator) = (width / 2f, width / 4f);
        using var line = new SKPaint { Color = new SKColor(0x22, 0x2b, 0x36, 90), IsAntialias = true, IsStroke = true, StrokeWidth = 1 };
        for (var latitude = -LastParallel; latitude <= LastParallel; latitude += ParallelStep)
        {
            var angle = AuxiliaryAngle(latitude * Math.PI / 180);
            var (half, y) = (middle * (float)Math.Cos(angle), equator * (1 - (float)Math.Sin(angle)));
            canvas.DrawLine(middle - half, y, middle + half, y, line);
            if (latitude != 0)
                Label(canvas, font, $"{Math.Abs(latitude)}°{(latitude > 0 ? 'N' : 'S')}", middle + 4, y - 3);
        }
        // A meridian east of Greenwich and its twin in the west form an ellipse.
        canvas.DrawLine(middle, 0, middle, 2 * equator, line);
        Label(canvas, font, "0°", middle + 4, equator - 3);
        for (var longitude = MeridianStep; longitude <= LastMeridian; longitude += MeridianStep)
        {
            var half = middle * longitude / 180;
            canvas.DrawOval(middle, equator, half, equator, line);
            Label(canvas, font, $"{longitude}°E", middle + half + 4, equator - 3);
            Label(canvas, font, $"{longitude}°W", middle - half + 4, equator - 3);
        }
    }

    // Solves 2θ + sin 2θ = π sin φ by Newton's method.
    private static double AuxiliaryAngle(double latitude)
    {
        var angle = latitude;
        for (var step = 0; step < 10; step++)
            angle -= ((2 * angle) + Math.Sin(2 * angle) - (Math.PI * Math.Sin(latitude))) / (2 + (2 * Math.Cos(2 * angle)));
        return angle;
    }

    // A pale outline keeps the text readable on every colour.
    private static void Label(SKCanvas canvas, SKFont font, string text, float x, float y)
    {
        using var outline = new SKPaint { Color = SKColors.White.WithAlpha(190), IsAntialias = true, IsStroke = true, StrokeWidth = 2.5f };
        using var ink = new SKPaint { Color = new SKColor(0x22, 0x2b, 0x36), IsAntialias = true };
        using var blob = SKTextBlob.Create(text, font);
        canvas.DrawText(blob, x, y, outline);
        canvas.DrawText(blob, x, y, ink);
    }
}
