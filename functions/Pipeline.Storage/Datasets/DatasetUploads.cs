using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>
/// Files that were uploaded to a dataset with a log, and wait for the end of their upload: those that lie in its folder and that the log does not know. One whose
/// name is taken by a file that readers still have is named <c>NAME.upload~TWELVE-HEX-DIGITS.parquet</c>.
/// </summary>
internal static partial class DatasetUploads
{
    /// <summary>A new name for a file whose own is taken.</summary>
    public static string NameFor(string path) => $"{path[..^DatasetFolders.Extension.Length]}.upload~{Guid.NewGuid().ToString("n")[..12]}{DatasetFolders.Extension}";

    /// <summary>The name of a file whose columns were pseudonymised: the same for the same file, and one that nobody else gives.</summary>
    public static string PseudonymisedName(string path, string version) =>
        $"{ShownName(path)[..^DatasetFolders.Extension.Length]}.pseudonyms-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{path} {version}")))[..12]}{DatasetFolders.Extension}";

    /// <summary>The name under which a file was uploaded. A large text becomes several files: they share it.</summary>
    public static string ShownName(string path) => Imported().Replace(Renamed().Replace(path, DatasetFolders.Extension), DatasetFolders.Extension);

    /// <summary>The name of a file that a run of an import makes of an uploaded one.</summary>
    public static string ImportName(string path, string run, int number) => string.Create(CultureInfo.InvariantCulture, $"{path}.import~{run}-{number:D6}{DatasetFolders.Extension}");

    /// <summary>The files that wait.</summary>
    /// <param name="store">Where datasets are.</param>
    /// <param name="dataset">The dataset.</param>
    /// <param name="table">Its latest version; null where it has no log.</param>
    /// <param name="ct">Stops the search.</param>
    public static async Task<IReadOnlyList<ObjectInfo>> FindAsync(IObjectStore store, string dataset, DeltaSnapshot? table, CancellationToken ct)
    {
        // What other programs leave in the folders of their tables is nobody's upload.
        var files = await store.ListAsync(DatasetFolders.Container, $"{dataset}/", ct).ToListAsync(ct);
        var isOurs = table?.Metadata.Configuration.ContainsKey(TableRules.OfPipeline) ?? files.Exists(f => DatasetPseudonyms.IsSetting(f.Path));
        var live = table?.Files.Values.DistinctBy(f => f.Path).ToDictionary(f => DeltaPath.ToObject(dataset, f.Path), StringComparer.Ordinal) ?? [];
        var gone = table?.Removed.Values.Select(f => DeltaPath.ToObject(dataset, f.Path)).ToHashSet(StringComparer.Ordinal) ?? [];
        var waiting = new List<ObjectInfo>();
        foreach (var file in files)
        {
            var isRenamed = Renamed().IsMatch(file.Path);
            if (!isRenamed && !(isOurs && DatasetFolders.IsDataFile(file.Path))) continue;
            // A blob can also be overwritten where it lies.
            if (live.TryGetValue(file.Path, out var known) ? known.Size != file.Length || known.ModificationTime < file.LastModified.ToUnixTimeMilliseconds() : !gone.Contains(file.Path))
                waiting.Add(file);
        }

        return waiting;
    }

    [GeneratedRegex(@"\.(?:upload~|pseudonyms-)[0-9a-f]{12}\.parquet$")]
    private static partial Regex Renamed();

    [GeneratedRegex(@"\.import~[0-9a-f]{12}-[0-9]+\.parquet$")]
    private static partial Regex Imported();
}
