using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>How a photo becomes a network's input. A model stores it, so that training, scoring and the export agree.</summary>
/// <param name="Exif">Whether it is turned as its EXIF orientation says.</param>
/// <param name="Resize">The length to which its shorter side is scaled before the centre is cropped; null stretches it.</param>
/// <param name="Mean">What is subtracted from the values of each channel, which run from 0 to 1; null for nothing.</param>
/// <param name="Std">What they are then divided by; null for 1.</param>
internal sealed record ImagePreprocessing(
    bool Exif, int? Resize = null, IReadOnlyList<double>? Mean = null, IReadOnlyList<double>? Std = null)
{
    /// <summary>The word for the statistics that torchvision's models expect.</summary>
    public const string ImageNet = "imagenet";

    private static readonly double[] s_imageNetMean = [0.485, 0.456, 0.406];
    private static readonly double[] s_imageNetStd = [0.229, 0.224, 0.225];

    public static ImagePreprocessing OfImageNet(int resize) => new(Exif: true, resize, s_imageNetMean, s_imageNetStd);

    public static ImagePreprocessing Read(SpecReader reader)
    {
        var (mean, std) = (reader.Read(ImageSpec.Fields.Mean), reader.Read(ImageSpec.Fields.Std));
        return new ImagePreprocessing(
            reader.Read(ImageSpec.Fields.Exif), reader.Read(ImageSpec.Fields.Resize),
            mean is [] ? s_imageNetMean : mean, std is [] ? s_imageNetStd : std);
    }

    /// <summary>The fields that do not fit an input, each with its reason.</summary>
    public IEnumerable<(string Field, string Detail)> FindFaults(ImageSpec image)
    {
        if (Math.Max(image.Width, image.Height) is var side && Resize < side)
            yield return ("resize",
                $"Must be at least {side}, so that {image.Width} × {image.Height} pixels can be cropped; got {Resize}.");
        foreach (var (field, values) in new[] { ("mean", Mean), ("std", Std) })
        {
            if (values is not null && values.Count != image.Channels)
                yield return (field, $"Must have one number for each channel. The image has {image.Channels}; got {values.Count}.");
        }
    }

    /// <summary>Takes what is not set from the model that is fine-tuned.</summary>
    public ImagePreprocessing Inherit(ImagePreprocessing? parent) =>
        this with { Resize = Resize ?? parent?.Resize, Mean = Mean ?? parent?.Mean, Std = Std ?? parent?.Std };

    public bool Normalizes() => Mean is not null || Std is not null;

    public float MeanOf(int channel) => (float)(Mean?[channel] ?? 0);

    public float StdOf(int channel) => (float)(Std?[channel] ?? 1);

    /// <summary>Normalizes one image, whose channels follow each other.</summary>
    public void Normalize(Span<float> planes, int channels)
    {
        if (!Normalizes()) return;
        for (int channel = 0, length = planes.Length / channels; channel < channels; channel++)
        {
            var plane = planes.Slice(channel * length, length);
            TensorPrimitives.Subtract(plane, MeanOf(channel), plane);
            TensorPrimitives.Divide(plane, StdOf(channel), plane);
        }
    }
}
