using System.Globalization;
using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Finds the photos that the values of a table name: by a path, the end of a path, or a name without its extension.</summary>
internal sealed class PhotoNames(IReadOnlyList<DataFile> photos)
{
    private readonly ILookup<string, DataFile> _byEnding = (
        from photo in photos
        from ending in EndingsOf(photo.Path)
        from name in new[] { ending, WithoutExtension(ending) }
        select (Name: name, Photo: photo)).ToLookup(one => one.Name, one => one.Photo);

    /// <summary>The photos that a value of a table may mean. Those near the table come before all others.</summary>
    public List<DataFile> Find(object? value, DataFile table)
    {
        if (value is not (string or long)) return [];
        var written = Convert.ToString(value, CultureInfo.InvariantCulture)!.Replace('\\', '/');
        var found = EndingsOf(written).Select(ending => _byEnding[ending].ToList()).FirstOrDefault(files => files.Count > 0) ?? [];
        // train.csv describes the folder train, and train/labels.csv the folder that it is in.
        string[] folders = [$"{WithoutExtension(table.Path)}/", table.Path[..(table.Path.LastIndexOf('/') + 1)]];
        found = folders.Select(folder => found.FindAll(photo => photo.Path.StartsWith(folder, StringComparison.Ordinal)))
            .FirstOrDefault(near => near.Count > 0) ?? found;
        // A converted photo lies beside its original.
        return found.FindAll(photo => PhotoFiles.IsReadable(photo.Path)) is { Count: > 0 } readable ? readable : found;
    }

    // The longest first.
    private static IEnumerable<string> EndingsOf(string path)
    {
        var names = path.Split('/');
        return names.Select((_, first) => string.Join('/', names[first..]));
    }

    private static string WithoutExtension(string path) => path[..^Path.GetExtension(path).Length];
}
