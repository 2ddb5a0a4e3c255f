using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>The image input of a network, one image per row.</summary>
/// <param name="Column">The column: raw bytes (height × width × channels, row by row), or files such as PNG and JPEG, which are resized.</param>
/// <param name="Width">Width in pixels.</param>
/// <param name="Height">Height in pixels.</param>
/// <param name="Channels">1 for grey, 3 for colour.</param>
public sealed record ImageSpec(string Column, int Width, int Height, int Channels)
{
    /// <summary>The size of one image in bytes: one per pixel and channel.</summary>
    public int Bytes => Width * Height * Channels;

    /// <summary>The value of white in 16-bit PNG and TIFF files; null for 65535, with nearly black images refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MaxValue { get; init; }

    /// <summary>Null in models of version 1.4 and earlier, which ignore the orientation.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ImagePreprocessing? Preprocessing { get; init; }

    /// <summary>Whether a training leaves out the images that cannot be read.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool SkipsCorrupt { get; init; }

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "The column: raw bytes, or files such as PNG and JPEG of any size.", required: true);
        public static readonly SpecField<int?> Width = Table.Integer("width", 1, 1_024, "Width in pixels.", required: true);
        public static readonly SpecField<int?> Height = Table.Integer("height", 1, 1_024, "Height in pixels.", required: true);
        public static readonly SpecField<int> Channels = Table.Integer("channels", 1, 3, 1, "1 for grey, 3 for colour.");
        public static readonly SpecField<int?> MaxValue = Table.Integer("maxValue", 1, ushort.MaxValue,
            "The value of white in 16-bit PNG and TIFF files, such as 4095 for 12 bits.");
        public static readonly SpecField<bool> Exif = Table.Flag("exif", true, "Whether photos are turned as their EXIF orientation says.");
        public static readonly SpecField<int?> Resize = Table.Integer("resize", 1, 4_096,
            "Scales the shorter side to this many pixels, and crops the centre. By default, a file is stretched.");
        public static readonly SpecField<IReadOnlyList<double>?> Mean = Table.Numbers("mean", 0, 1, ImagePreprocessing.ImageNet,
            "What is subtracted from each channel, whose values run from 0 to 1.", maxCount: 3);
        public static readonly SpecField<IReadOnlyList<double>?> Std = Table.Numbers("std", 0.001, 1, ImagePreprocessing.ImageNet,
            "What each channel is then divided by.", maxCount: 3);
        public static readonly SpecField<bool> SkipCorrupt = Table.Flag("skipCorrupt", false,
            "Whether to leave out and count the images that cannot be read.");
    }

    internal static ImageSpec? Read(SpecReader reader)
    {
        var (column, width, height, channels) = (reader.Read(Fields.Column), reader.Read(Fields.Width), reader.Read(Fields.Height), reader.Read(Fields.Channels));
        if (channels == 2)
            reader.Fault("channels", "Must be 1 (grey) or 3 (colour).");
        var maxValue = reader.Read(Fields.MaxValue);
        var (preprocessing, skipsCorrupt) = (ImagePreprocessing.Read(reader), reader.Read(Fields.SkipCorrupt));
        reader.End();
        if (column is null || width is null || height is null)
            return null;
        var image = new ImageSpec(column, width.Value, height.Value, channels);
        foreach (var (field, detail) in preprocessing.FindFaults(image))
            reader.Fault(field, detail);
        return image with { MaxValue = maxValue, Preprocessing = preprocessing, SkipsCorrupt = skipsCorrupt };
    }
}
