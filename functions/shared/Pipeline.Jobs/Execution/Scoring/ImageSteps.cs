using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>The preprocessing of photos for a model that a program writes. The fields are those of an import's <c>image</c>.</summary>
/// <param name="Exif">Whether a photo is turned upright.</param>
/// <param name="Resize">The length of its shorter side before the centre is cropped; null stretches the photo.</param>
/// <param name="Mean">What is subtracted from each channel; empty for ImageNet's means, and null for nothing.</param>
/// <param name="Std">What each channel is divided by; empty for ImageNet's deviations, and null for 1.</param>
internal sealed record ImageSteps(bool Exif, int? Resize, IReadOnlyList<double>? Mean, IReadOnlyList<double>? Std)
{
    public const string ImageNet = "imagenet";

    /// <summary>The steps as an import's request has them.</summary>
    public JsonObject ToJson()
    {
        var json = new JsonObject { ["exif"] = Exif };
        if (Resize is not null) json["resize"] = Resize;
        if (Mean is not null) json["mean"] = NumbersOrWord(Mean);
        if (Std is not null) json["std"] = NumbersOrWord(Std);
        return json;
    }

    private static JsonNode NumbersOrWord(IReadOnlyList<double> numbers) =>
        numbers.Count == 0 ? JsonValue.Create(ImageNet) : new JsonArray([.. numbers.Select(number => (JsonNode)number)]);
}
