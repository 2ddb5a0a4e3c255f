using Pipeline.Sql;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>A row of a <see cref="PhotoTable"/>.</summary>
/// <param name="Photo">Its photo; null if that is missing, or of a format that cannot be read.</param>
/// <param name="Values">The values of the table's columns.</param>
internal sealed record PhotoRow(DataFile? Photo, IReadOnlyList<object?> Values);

/// <summary>The table that photos become, before their bytes are read.</summary>
/// <param name="Columns">Its columns, which follow <see cref="Image"/>.</param>
/// <param name="Rows">Its rows.</param>
internal sealed record PhotoTable(IReadOnlyList<ColumnSchema> Columns, IReadOnlyList<PhotoRow> Rows)
{
    public const string Image = "image";
    public const string Label = "label";
    public const string File = "file";
    public const string Split = "split";

    private static readonly string[] s_splits = ["train", "training", "test", "testing", "val", "valid", "validation", "dev", "eval"];

    /// <summary>The rows that skipped photos and folders would have had. They tell which classes there are.</summary>
    public IReadOnlyList<PhotoRow> LeftOut { get; init; } = [];

    /// <summary>
    /// A folder of photos for each class, as PyTorch's <c>ImageFolder</c> takes it. Class folders may lie in split folders, as in
    /// <c>train/cats</c>. A photo outside of a class folder has no label.
    /// </summary>
    /// <param name="photos">The photos of any format.</param>
    /// <param name="links">The paths of the folders that were not entered, with a slash at their ends.</param>
    public static PhotoTable OfFolders(IReadOnlyList<DataFile> photos, IReadOnlyList<string> links)
    {
        var hasSplits = HasSplits([.. photos.Select(photo => photo.Path).Concat(links).Select(path => path.Split('/'))]);
        string[] names = hasSplits ? [Label, File, Split] : [Label, File];
        var isReadable = photos.ToLookup(photo => PhotoFiles.IsReadable(photo.Path));
        return new PhotoTable(
            Array.ConvertAll(names, name => new ColumnSchema(name, "VARCHAR")),
                [.. isReadable[true].Select(photo => RowOf(photo, photo.Path))])
        {
            LeftOut = [.. isReadable[false].Select(photo => photo.Path).Concat(links).Select(path => RowOf(null, path))],
        };

        PhotoRow RowOf(DataFile? photo, string path)
        {
            var folders = path.Split('/')[..^1];
            return new PhotoRow(
                photo, hasSplits ? [folders.ElementAtOrDefault(1), path, folders.FirstOrDefault()] : [folders.FirstOrDefault(), path]);
        }
    }

    /// <summary>The position of a column among a row's values; null if there is none of that name.</summary>
    public int? IndexOf(string column) =>
        Columns.Index().Where(one => SqlNames.Same(one.Item.Name, column)).Select(one => (int?)one.Index).FirstOrDefault();

    /// <summary>The values of the column <see cref="Split"/>; empty if there is none.</summary>
    public List<string> Splits() => IndexOf(Split) is { } at ? [.. Rows.Select(row => row.Values[at]).OfType<string>().Distinct()] : [];

    // 'train' alone may be a class, beside 'car'.
    private static bool HasSplits(List<string[]> paths)
    {
        var isSplit = paths.Where(parts => parts.Length > 1).Select(parts => parts[0]).Distinct()
            .Select(top => s_splits.Contains(top, StringComparer.OrdinalIgnoreCase)).ToList();
        return isSplit.Count(split => split) > 1 || (!isSplit.Contains(false) && paths.Exists(parts => parts.Length > 2));
    }
}
