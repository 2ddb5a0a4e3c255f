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

    /// <summary>The value of white in 16-bit PNG files; null for 65535, with nearly black images refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? MaxValue { get; init; }

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "The column: raw bytes, or files such as PNG and JPEG of any size.", required: true);
        public static readonly SpecField<int?> Width = Table.Integer("width", 1, 1_024, "Width in pixels.", required: true);
        public static readonly SpecField<int?> Height = Table.Integer("height", 1, 1_024, "Height in pixels.", required: true);
        public static readonly SpecField<int> Channels = Table.Integer("channels", 1, 3, 1, "1 for grey, 3 for colour.");
        public static readonly SpecField<int?> MaxValue = Table.Integer("maxValue", 1, ushort.MaxValue,
            "The value of white in 16-bit PNG files, such as 4095 for 12 bits.");
    }

    internal static ImageSpec? Read(SpecReader reader)
    {
        var (column, width, height, channels) = (reader.Read(Fields.Column), reader.Read(Fields.Width), reader.Read(Fields.Height), reader.Read(Fields.Channels));
        if (channels == 2)
            reader.Fault("channels", "Must be 1 (grey) or 3 (colour).");
        var maxValue = reader.Read(Fields.MaxValue);
        reader.End();
        return column is null || width is null || height is null
            ? null
            : new ImageSpec(column, width.Value, height.Value, channels) { MaxValue = maxValue };
    }
}
