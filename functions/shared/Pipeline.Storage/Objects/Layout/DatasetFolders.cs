using System.Text.RegularExpressions;

namespace Pipeline.Storage;

/// <summary>Where datasets are: <c>datasets/{name}/…/*.parquet</c>, and which of the objects there are their files.</summary>
internal static partial class DatasetFolders
{
    /// <summary>The container of all datasets.</summary>
    public const string Container = "datasets";

    /// <summary>The object that ends an upload: when it is written, all files are there.</summary>
    public const string SuccessMarker = "_SUCCESS";

    /// <summary>What the names of data files end with.</summary>
    public const string Extension = ".parquet";

    // Files that applications and programs read by name.
    private static readonly string[] s_filesByName =
    [
        ".cdf", ".dat", ".fasta", ".fa", ".fna", ".faa", ".fastq", ".fq", ".mtx", ".nc", ".nc4", ".npy", ".pt", ".pth", ".safetensors",
        ".txt", ".wasm", ".wav", AsIsFiles.Suffix,
    ];

    /// <summary>The name under which a file's data is kept: that of Parquet.</summary>
    /// <param name="path">The path or name under which it was uploaded, which may be that of a text file or have no extension.</param>
    public static string DataName(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase) ? path : (path.EndsWith(".parq", StringComparison.OrdinalIgnoreCase) ? path[..^".parq".Length] : path) + Extension;
    }

    /// <summary>Whether a file may lie beside the data of a dataset, for programs that read it by name: <c>.fasta</c>, <c>.mtx</c>, <c>.wav</c>; also in gzip.</summary>
    /// <param name="path">The file's path or name.</param>
    public static bool IsFileByName(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        var name = path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) && !path.EndsWith(".wav.gz", StringComparison.OrdinalIgnoreCase) ? path[..^3] : path;
        return s_filesByName.Any(extension => name.EndsWith(extension, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Whether an object is a data file of its dataset: files and folders that start with '_' or '.' are not, unless they
    /// are partition folders.</summary>
    /// <param name="path">The object's path in the container.</param>
    public static bool IsDataFile(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return path.Contains('/', StringComparison.Ordinal) && !IsTableFile(path) && path.EndsWith(Extension, StringComparison.OrdinalIgnoreCase) && !IsHiddenFile(path);
    }

    /// <summary>Whether a file or one of its folders is hidden, and not a partition. So is the lock file of an open workbook.</summary>
    internal static bool IsHiddenFile(string path)
    {
        var segments = path.Split('/');
        return IsHidden(segments[^1]) || IsExcelLock(segments[^1])
            || segments[1..^1].Any(folder => IsHidden(folder) && !HivePartition.IsPartition(folder));
    }

    private static bool IsExcelLock(string name) => name.StartsWith("~$", StringComparison.Ordinal)
        && Path.GetExtension(name).StartsWith(".xls", StringComparison.OrdinalIgnoreCase);

    /// <summary>The folder of a dataset for files that come in parts.</summary>
    internal const string Parts = "_parts";

    /// <summary>The file of a dataset that says which columns are pseudonymised.</summary>
    internal const string Pseudonyms = "_pseudonyms.json";

    /// <summary>The folder of a dataset for the lists that say where the rows of its data files come from.</summary>
    internal const string Origins = "_windows";

    /// <summary>That list for a data file.</summary>
    internal static string OriginsOf(string dataset, string path) => $"{dataset}/{Origins}/{path[(path.LastIndexOf('/') + 1)..]}.json";

    /// <summary>The file of a plain view, a source or a sink.</summary>
    internal static string ViewOf(string name) => $"{name}/_view.json";

    /// <summary>Whether an object is a part of a file that is uploaded.</summary>
    internal static bool IsPart(string path) => path.Split('/') is [_, Parts, _, ..];

    /// <summary>Whether a file was written for a dataset's log, <c>WRITER~TWELVE-HEX-DIGITS-NUMBER.parquet</c>: it counts only once the log has it.</summary>
    /// <param name="path">The object's path in the container.</param>
    public static bool IsTableFile(string path) => TableFile().IsMatch(path);

    /// <summary>Whether an object is part of an upload: a data file or the marker that ends one. What streams write is none, as it never ends, and
    /// neither is what compaction makes of that.</summary>
    /// <param name="path">The object's path in the container.</param>
    public static bool IsUploaded(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return path.EndsWith($"/{SuccessMarker}", StringComparison.Ordinal) || (IsDataFile(path) && !IsOfOldStream(path));
    }

    /// <summary>Whether a file has a name that streams gave before datasets had logs: it says what the file holds.</summary>
    internal static bool IsOfOldStream(string path) =>
        DatasetUploads.ShownName(path) is var name && (Streamed().IsMatch(name) || CompactionFiles.IsCompacted(name));

    [GeneratedRegex(@"~[0-9a-f]{12}(?:-[0-9]+)?\.parquet$")]
    private static partial Regex TableFile();

    [GeneratedRegex(@"\.(?:input|shuffle)-[0-9]{1,5}\.[0-9]{8}T[0-9]{6,12}Z-[0-9]{8}T[0-9]{6,12}Z(?:\.[0-9]{1,9}-[0-9]{12,18})?\.parquet$")]
    private static partial Regex Streamed();

    internal static bool IsHidden(string name) => name is ['_' or '.', ..];
}
