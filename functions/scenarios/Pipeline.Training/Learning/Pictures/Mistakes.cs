using System.Runtime.InteropServices;
using System.Text.Json;
using SkiaSharp;

namespace Pipeline.Training;

/// <summary>The validation images that a network has misclassified. The surest mistakes come first, as they tell most about the network,
/// or about the labels.</summary>
internal sealed class Mistakes(ImageSpec image, IReadOnlyList<Mistakes.Mistake> all)
{
    /// <summary>The name of the sheet of images.</summary>
    public const string SheetFile = "misread.png";

    /// <summary>The name of the list for programs, such as the dashboard.</summary>
    public const string ListFile = "misread.json";

    private const int MaxMistakes = 40;
    private const int MaxListedPixels = 160;
    private const int MaxNameLength = 24;

    /// <summary>The mistakes of a training; null if it does not classify images, or has made none.</summary>
    public static async Task<Mistakes?> FindAsync(TrainingJob job, Predictions predictions, SampleStore samples, CancellationToken ct)
    {
        if (!job.Spec.Classifies() || job.Spec.Data.Image is not { } image)
            return null;
        var wrong = Enumerable.Range(0, predictions.Count).Where(i => predictions.ClassOf(i) != (int)predictions.Labels[i])
            .OrderByDescending(i => predictions.Of(i)[predictions.ClassOf(i)] - predictions.Of(i)[(int)predictions.Labels[i]])
            .Take(MaxMistakes).ToList();
        var (found, classes, first) = (new Dictionary<int, Mistake>(), job.Spec.Data.Label.Classes, 0);
        foreach (var piece in job.Index.Validation.SelectMany(shard => shard.Pieces))
        {
            if (wrong.FindAll(sample => sample >= first && sample < first + piece.Count) is { Count: > 0 } own)
            {
                var loaded = await samples.LoadAsync(job, piece, ct);
                foreach (var sample in own)
                {
                    found[sample] = new Mistake(
                        loaded.Strings?.GetValueOrDefault(sample - first), classes[(int)predictions.Labels[sample]],
                        classes[predictions.ClassOf(sample)],
                        CollectionsMarshal.AsSpan(loaded.Pixels).Slice((sample - first) * loaded.Width, loaded.Width).ToArray());
                }
            }
            first += piece.Count;
        }
        return wrong.Count == 0 ? null : new Mistakes(image, wrong.ConvertAll(sample => found[sample]));
    }

    /// <summary>A sheet of the images, with their classes.</summary>
    /// <param name="namesFiles">Whether it has the files' names. Those are values of the table, which a model's readers may not
    /// see.</param>
    public byte[] DrawSheet(bool namesFiles)
    {
        const int Columns = 6, Cell = 160, Side = Cell - 12;
        var rowHeight = Cell + (namesFiles && all.Any(mistake => mistake.File is not null) ? 34 : 18);
        using var canvas = new PictureCanvas((Columns * Cell) + 20, 50 + ((all.Count + Columns - 1) / Columns * rowHeight));
        canvas.Text("Misclassified: actual → predicted", 16, 28, 15);
        foreach (var (index, mistake) in all.Index())
        {
            var (x, y) = (16 + (index % Columns * Cell), 44 + (index / Columns * rowHeight));
            canvas.Image(mistake.Pixels, image, x, y, Side, Side);
            var classes = $"{ResultPictures.Short(mistake.Actual)} → {ResultPictures.Short(mistake.Predicted)}";
            canvas.Text(classes, x + (Side / 2), y + Side + 16, 12, SKTextAlign.Center);
            if (namesFiles && mistake.File is { } file)
                canvas.Text(file.Length > MaxNameLength ? $"…{file[^(MaxNameLength - 1)..]}" : file, x + (Side / 2), y + Side + 32, 11,
                    SKTextAlign.Center);
        }
        return canvas.ToPng();
    }

    /// <summary>The mistakes as a JSON array, each with its file's name and a small PNG in base64.</summary>
    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(
        all.Select(mistake => new { mistake.File, mistake.Actual, mistake.Predicted, Image = Thumbnail(mistake.Pixels) }),
            StoredJson.Options);

    private byte[] Thumbnail(byte[] pixels)
    {
        var scale = Math.Min(1, (double)MaxListedPixels / Math.Max(image.Width, image.Height));
        var (width, height) = (Math.Max(1, (int)(image.Width * scale)), Math.Max(1, (int)(image.Height * scale)));
        using var canvas = new PictureCanvas(width, height);
        canvas.Image(pixels, image, 0, 0, width, height);
        return canvas.ToPng();
    }

    /// <summary>One image.</summary>
    /// <param name="File">The value of its row's column <c>file</c>; null if there is none.</param>
    /// <param name="Actual">Its label.</param>
    /// <param name="Predicted">The class that the network chose.</param>
    /// <param name="Pixels">The image as the network saw it.</param>
    internal sealed record Mistake(string? File, string Actual, string Predicted, byte[] Pixels);
}
