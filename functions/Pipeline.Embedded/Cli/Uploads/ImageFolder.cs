using Parquet;
using Parquet.Schema;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>A folder that has a folder of images for each class, as PyTorch's <c>ImageFolder</c> takes it. It becomes a table with a row for each
/// image: its bytes, the name of the class, and its path. Class folders may lie in split folders, as in <c>train/cats</c>. Images
/// outside of a class folder have no label.</summary>
internal static class ImageFolder
{
    // A row group is read as a whole.
    private const long GroupBytes = 32 << 20;

    // A task of a network scores at least one row group.
    private const int GroupRows = 200;

    private static readonly string[] s_extensions = [".png", ".jpg", ".jpeg", ".webp", ".gif", ".bmp"];
    private static readonly DataField s_image = new("image", typeof(byte[]), isNullable: false);
    private static readonly DataField s_label = new("label", typeof(string), isNullable: true);
    private static readonly DataField s_file = new("file", typeof(string), isNullable: false);
    private static readonly DataField s_split = new("split", typeof(string), isNullable: false);
    private static readonly string[] s_splits = ["train", "training", "test", "testing", "val", "valid", "validation", "dev", "eval"];

    /// <summary>The images of a folder: those in subfolders, or else those at its top if they are most of its files.</summary>
    public static List<LocalDataset.DataFile> Among(IReadOnlyList<LocalDataset.DataFile> files)
    {
        var images = files.Where(file => s_extensions.Contains(Path.GetExtension(file.Path), StringComparer.OrdinalIgnoreCase)).ToList();
        var nested = images.FindAll(image => image.Path.Contains('/'));
        return nested.Count > 0 || 2 * images.Count <= files.Count ? nested : images;
    }

    /// <summary>Makes the table, in a folder that lasts as long as the process.</summary>
    /// <param name="images">The images, in the order of their paths.</param>
    /// <exception cref="CliException">An image cannot be read.</exception>
    public static LocalDataset.DataFile Pack(IReadOnlyList<LocalDataset.DataFile> images)
    {
        var path = TaskFolder.Create().File("images.parquet");
        try
        {
            Task.Run(() => WriteAsync(images, path)).GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read the images: {e.Message}"), e);
        }
        // Without a receipt, an upload looks outdated when an image is newer.
        File.SetLastWriteTimeUtc(path, images.Max(i => File.GetLastWriteTimeUtc(i.FullPath)));
        return new LocalDataset.DataFile(path, Path.GetFileName(path), new FileInfo(path).Length);
    }

    /// <summary>The split folders of some images; empty if they have none.</summary>
    public static List<string> SplitsOf(IReadOnlyList<LocalDataset.DataFile> images) =>
        HasSplits(images) ? [.. images.Select(image => image.Path.Split('/')[0]).Distinct()] : [];

    // 'train' alone may be a class, beside 'car'.
    private static bool HasSplits(IReadOnlyList<LocalDataset.DataFile> images)
    {
        var paths = images.Select(image => image.Path.Split('/')).ToList();
        var isSplit = paths.Select(parts => parts[0]).Distinct()
            .Select(top => s_splits.Contains(top, StringComparer.OrdinalIgnoreCase)).ToList();
        return (!isSplit.Contains(false) || isSplit.Count(split => split) > 1) && paths.Exists(parts => parts.Length > 2);
    }

    private static async Task WriteAsync(IReadOnlyList<LocalDataset.DataFile> images, string path)
    {
        var hasSplits = HasSplits(images);
        Field[] fields = hasSplits ? [s_image, s_label, s_file, s_split] : [s_image, s_label, s_file];
        await using var content = File.Create(path);
        // Images are compressed already.
        await using var writer = await ParquetWriter.CreateAsync(new global::Parquet.Schema.ParquetSchema(fields), content,
            new ParquetOptions { CompressionMethod = CompressionMethod.None });
        for (var first = 0; first < images.Count;)
        {
            var (group, bytes) = (new List<byte[]>(), 0L);
            var end = Math.Min(images.Count, first + GroupRows);
            for (; first + group.Count < end && (group.Count == 0 || bytes + images[first + group.Count].Length <= GroupBytes);
                bytes += group[^1].Length)
                group.Add(await PortableFile.ReadAllBytesAsync(images[first + group.Count].FullPath));
            using var rows = writer.CreateRowGroup();
            var paths = images.Skip(first).Take(group.Count).Select(i => i.Path).ToList();
            await rows.WriteAsync(s_image, group);
            await rows.WriteAsync(s_label, paths.ConvertAll(p => p.Split('/')[..^1].ElementAtOrDefault(hasSplits ? 1 : 0)!));
            await rows.WriteAsync(s_file, paths);
            if (hasSplits)
                await rows.WriteAsync(s_split, paths.ConvertAll(p => p.Split('/')[0]));
            rows.CompleteValidate();
            first += group.Count;
        }
    }
}
