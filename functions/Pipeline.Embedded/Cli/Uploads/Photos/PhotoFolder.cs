using DataFile = Pipeline.Embedded.Cli.Uploads.LocalDataset.DataFile;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Makes a dataset of the photos in a folder, with the tables that describe them.</summary>
internal static class PhotoFolder
{
    // More tables are the data themselves, or describe one photo each.
    private const int MaxLabelTables = 10;

    /// <summary>Null if the folder's data are other files.</summary>
    /// <param name="source">The folder, as it is shown.</param>
    /// <param name="listing">What it has.</param>
    /// <param name="tables">Its table files.</param>
    public static LocalDataset? TryRead(string source, LocalListing listing, IReadOnlyList<DataFile> tables)
    {
        var photos = PhotoFiles.Among(listing.Files);
        if (!PhotoFiles.AreTheData(photos, listing.Files.FindAll(file => !file.IsHidden))) return null;
        if (tables.Count > MaxLabelTables || tables.Count >= photos.Count || listing.Files.Exists(file => file.IsLog)) return null;
        return Task.Run(() => TryReadAsync(source, listing, photos, tables)).GetAwaiter().GetResult();
    }

    // Roboflow's exports have their labels in _classes.csv. A table that names no photos stays hidden.
    private static List<DataFile> UnderscoredTables(LocalListing listing)
    {
        var tables = listing.Files.FindAll(file => file.Path.EndsWith(".csv", StringComparison.OrdinalIgnoreCase)
            && file.Path.Split('/') is [.. var folders, ['_', ..]] && !folders.Any(name => name is ['_' or '.', ..]));
        return tables.Count <= MaxLabelTables ? tables : [];
    }

    private static async Task<LocalDataset?> TryReadAsync(
        string source, LocalListing listing, List<DataFile> photos, IReadOnlyList<DataFile> tables)
    {
        var names = new Lazy<PhotoNames>(() => new PhotoNames(photos));
        var labels = new List<LabelTable>();
        foreach (var file in tables.Count > 0 ? tables : UnderscoredTables(listing))
        {
            if (await LabelTable.TryReadAsync(file, names.Value, photos.Count) is { } read) labels.Add(read);
        }

        if (tables.Count > 0 && labels.Count == 0) return null;
        var table = PhotoTable.OfFolders(photos, listing.Links);
        if (labels.Count > 0) table = LabelTable.Join(table, labels);
        List<DataFile> used = [.. photos.Where(photo => PhotoFiles.IsReadable(photo.Path)), .. labels.Select(label => label.File)];
        var (packed, unreadable) = await PhotoPacker.PackAsync(table, used);
        var account = listing.Account(used, WhySkipped).With(unreadable) with { Notes = [.. labels.SelectMany(label => label.Describe())] };
        return new LocalDataset(source, [packed]) { Photos = table, Account = account };

        string WhySkipped(DataFile file) => PhotoFiles.ConversionAdvice(file.Path)
            ?? (tables.Contains(file) ? "No column of the table names the photos." : "The extension is not that of a photo.");
    }
}
