namespace Pipeline.Training;

/// <summary>The presets that are torchvision's networks, and the defaults that suit them.</summary>
internal static class VisionModels
{
    /// <summary>The width and height that their pretrained weights expect.</summary>
    public const int ImageSize = 224;

    private const int BatchSize = 32;

    // Batch norm sees one slice at a time. With fewer samples its statistics are noisy, and more would not fit a small instance.
    private const int SliceSize = 8;
    private const int ResizeForImageSize = 256;

    public static IReadOnlyList<string> Names { get; } = ["resnet18", "resnet34", "resnet50", "mobilenet_v2"];

    /// <summary>A spec with the layers of such a network, and with a batch size and slices if it leaves them open.</summary>
    public static TrainingSpec Complete(TrainingSpec spec)
    {
        if (spec.Model.Architecture is null) return spec;
        var batchSize = spec.Open.HasFlag(OpenFields.BatchSize) ? Math.Max(BatchSize, spec.Slices) : spec.BatchSize;
        var slices = Math.Clamp((batchSize + SliceSize - 1) / SliceSize, spec.Workers, TrainingSpec.MostWorkers);
        return spec with
        {
            Model = spec.Model.WithLayers(),
            BatchSize = batchSize,
            Slices = spec.Open.HasFlag(OpenFields.Slices) ? slices : spec.Slices,
            Open = spec.Open & ~OpenFields.BatchSize,
        };
    }

    /// <summary>An image with torchvision's preprocessing, as far as it has none of its own.</summary>
    public static ImageSpec WithDefaults(ImageSpec image)
    {
        var resize = Math.Max(image.Width, image.Height) * ResizeForImageSize / ImageSize;
        return image with { Preprocessing = image.Preprocessing!.Inherit(ImagePreprocessing.OfImageNet(resize)) };
    }
}
