using Pipeline.NetCdf;
using Pipeline.Storage;
using Pipeline.Training;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Tells photos from other files, by their names.</summary>
internal static class PhotoFiles
{
    private static readonly string[] s_readable = [".png", ".jpg", ".jpeg", ".jpe", ".jfif", ".webp", ".gif", ".bmp", ".tif", ".tiff"];

    private static readonly string[] s_convertible =
    [
        ".heic", ".heif", ".hif", ".avif", ".jxl", ".jp2", ".psd", ".ppm", ".pgm", ".tga", ".dcm",
        ".dng", ".cr2", ".cr3", ".nef", ".arw", ".orf", ".raf", ".rw2",
    ];

    public static bool IsReadable(string path) => Has(s_readable, path);

    /// <summary>The photos of any format. Cameras start names with '_', so only a dot or __MACOSX hides one.</summary>
    public static List<DataFile> Among(IEnumerable<DataFile> files) =>
    [
        .. files.Where(file => IsReadable(file.Path) || Has(s_convertible, file.Path))
            .Where(file => !file.Path.Split('/').Any(name => name is ['.', ..] or "__MACOSX")),
    ];

    /// <summary>Whether the photos of a folder without tables are its data, and not a logo or plots beside files for programs.</summary>
    public static bool AreTheData(IReadOnlyList<DataFile> photos, IReadOnlyList<DataFile> visible)
    {
        if (!photos.Any(photo => IsReadable(photo.Path))) return false;
        var areNested = photos.Any(photo => photo.Path.Contains('/', StringComparison.Ordinal));
        return photos.Count > visible.Count(file => areNested ? NetCdfFile.Is(file.Path) : DatasetFolders.IsFileByName(file.Path));
    }

    /// <summary>How to convert a photo of a format that cannot be read; null for any other file.</summary>
    public static string? ConversionAdvice(string path) => !Has(s_convertible, path) ? null
        : $"The format {Path.GetExtension(path)[1..].ToUpperInvariant()} is not supported. "
            + ImageCodec.AdviseConversion($"*{Path.GetExtension(path)}");

    private static bool Has(string[] extensions, string path) =>
        extensions.Contains(Path.GetExtension(path), StringComparer.OrdinalIgnoreCase);
}
