using System.Globalization;
using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Pipeline.Storage;
using Pipeline.Storage.NetCdf;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Parquet files on this machine that are, or are to become, one dataset.</summary>
/// <param name="Source">Where they are, as it is shown.</param>
/// <param name="Files">The files, in the order of their paths.</param>
internal sealed partial record LocalDataset(string Source, IReadOnlyList<LocalDataset.DataFile> Files)
{
    /// <summary>Files of the folder that are no data, by their paths.</summary>
    public IReadOnlyList<string> Others { get; init; } = [];

    /// <summary>The images that its one file was packed from; empty if it is not an <see cref="ImageFolder"/>.</summary>
    public IReadOnlyList<DataFile> Images { get; init; } = [];

    /// <summary>Whether the files were selected by a glob.</summary>
    public bool IsGlob { get; init; }

    // Nobody nests partitions deeper; it bounds what a folder that was named by mistake costs.
    private const int MaxDepth = 16;

    private static readonly string[] s_zarrMarkers = ["zarr.json", ".zgroup", ".zarray"];

    /// <summary>True for files that programs read by name: they are no table, so there is no upload to complete.</summary>
    public bool IsFileByName => Files.Count > 0 && Files.All(file => DatasetFolders.IsFileByName(file.Path));

    /// <summary>Bytes of all files.</summary>
    public long Bytes => Files.Sum(f => f.Length);

    /// <summary>One file.</summary>
    /// <param name="FullPath">Where it is.</param>
    /// <param name="Path">Its path in the dataset, with <c>/</c> between folders: Hive folders are kept.</param>
    /// <param name="Length">Its bytes.</param>
    internal sealed record DataFile(string FullPath, string Path, long Length)
    {
        /// <summary>A file by its path from a folder.</summary>
        public static DataFile Of(string root, string full) =>
            new(full, System.IO.Path.GetRelativePath(root, full).Replace(System.IO.Path.DirectorySeparatorChar, '/'),
                new FileInfo(full).Length);

        /// <summary>Whether its name, or that of a folder, starts with '_' or '.'.</summary>
        public bool IsHidden => DatasetFolders.IsHiddenFile($"dataset/{Path}");

        /// <summary>The path under which the app has its data.</summary>
        public string StoredPath => DatasetFolders.DataName(Path);

        /// <summary>Whether it belongs to the log of a Delta table.</summary>
        public bool IsLog => Path.StartsWith($"{DeltaPath.Log}/", StringComparison.Ordinal);

        /// <summary>Whether its name says no more than that it is text, which may be a table.</summary>
        public bool IsText => TxtFiles.Is(Path);
    }

    /// <summary>Reads what is at a path: a table file, a folder tree of them, a glob, or a file that programs read by name.</summary>
    /// <param name="path">A path that the user gave.</param>
    /// <param name="workingFolder">Where it starts from.</param>
    /// <param name="lines">Whether all files but Parquet are read as lines of text, and not only logs.</param>
    /// <exception cref="CliException">There is nothing, or no table file.</exception>
    public static LocalDataset Read(string path, string workingFolder, bool lines = false)
    {
        try
        {
            return Open(path, workingFolder, lines) with { IsGlob = LocalGlob.Is(path, workingFolder) };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {path}: {e.Message}"), e);
        }
    }

    private static LocalDataset Open(string path, string workingFolder, bool lines)
    {
        var full = Path.GetFullPath(path, workingFolder);
        var marker = s_zarrMarkers.FirstOrDefault(name => File.Exists(Path.Combine(full, name)));
        if (NetCdfFile.ConversionAdvice(marker ?? Path.GetFileName(full)) is { } advice)
            throw new CliException(CliFault.InvalidInput($"Cannot read {path}.", advice));
        if (File.Exists(full))
        {
            var file = new DataFile(full, Path.GetFileName(full), new FileInfo(full).Length);
            return (lines && !IsParquet(full)) || LogName().IsMatch(full) ? AsLines(path, [file], _ => true)
                : IsData(full) || DatasetFolders.IsFileByName(full) ? new LocalDataset(path, [file])
                : throw NoTable(path);
        }
        var all = LocalGlob.Is(path, workingFolder) ? LocalGlob.Match(path, workingFolder)
            : Directory.Exists(full) ? List(full, full)
            : throw MissingFile.Of($"There is no file or folder {path}.", full);
        if (lines && AsLines(path, all, file => !IsParquet(file.FullPath)) is { Files.Count: > 0 } text) return text;
        var dataset = Select(path, all);
        if (dataset.Files.Count == 0 && dataset.Others.Where(DatasetFolders.IsFileByName).ToList() is { Count: > 0 } named)
        {
            return new LocalDataset(path, [.. all.IntersectBy(named, file => file.Path)]) { Others = [.. dataset.Others.Except(named)] };
        }
        if (dataset.Files.Count == 0 && AsLines(path, all, file => LogName().IsMatch(file.Path)) is { Files.Count: > 0 } logs) return logs;
        return dataset.Files.Count > 0
            ? dataset
            : throw new CliException(CliFault.InvalidInput(
                $"There is no table file ({TableFile.Formats}) in "
                + $"{path}{(dataset.Others.Count > 0 ? $", only {Named(dataset.Others)}" : "")}.",
                dataset.Others.Select(NetCdfFile.ConversionAdvice).Max()
                ?? "Save the data in one of these formats, or read it as text with --lines. Folders named key=value become columns."));
    }

    /// <summary>Reads a path where only tables are meant: there, a <c>.txt</c> file is text with separators, as Excel saves it.</summary>
    /// <inheritdoc cref="Read"/>
    public static LocalDataset ReadTable(string path, string workingFolder, bool lines = false)
    {
        var local = Read(path, workingFolder, lines);
        if (!local.IsFileByName) return local;
        var tables = local.Files.ToLookup(file => file.IsText || NetCdfFile.Is(file.Path));
        var files = tables[true].Select(file => file with { Path = TableFile.AsTable(file.Path) }).ToList();
        return files.Count > 0 ? local with { Files = files, Others = [.. local.Others, .. tables[false].Select(file => file.Path)] }
            : throw NoTable(path);
    }

    /// <summary>Looks for a dataset in the <c>data</c> folder beside a spec, or in one of the folders above it.</summary>
    /// <param name="name">The dataset's name, as the spec has it: it must not lead out of the folder.</param>
    /// <param name="folder">The spec's folder.</param>
    /// <param name="workingFolder">What the source is shown relative to.</param>
    /// <returns>The dataset, or null if there is none. A folder with only text files or logs is read as lines.</returns>
    public static LocalDataset? Find(string name, string folder, string workingFolder) =>
        Nearby(name, ObjectName.CheckSegment, folder).Where(Directory.Exists)
            .Select(full => ReadFolder(Shown(full, workingFolder), full)).FirstOrDefault(local => local.Files.Count > 0);

    /// <summary>Whether a folder of this name exists in the <c>data</c> folder beside a spec, or in one above it.</summary>
    public static bool IsNearby(string name, string folder) => Nearby(name, ObjectName.CheckSegment, folder).Any(Directory.Exists);

    /// <summary>Looks for a file that programs read by name in the <c>data</c> folder beside a spec, or in one of the folders above it.</summary>
    /// <param name="path">The file's path in the app, <c>folder/file</c>: it must not lead out of the folder.</param>
    /// <param name="folder">The spec's folder.</param>
    /// <param name="workingFolder">What the source is shown relative to.</param>
    /// <returns>The file, or null if there is none.</returns>
    public static LocalDataset? FindFile(string path, string folder, string workingFolder) =>
        Nearby(path, ObjectName.CheckPath, folder).FirstOrDefault(File.Exists) is { } full
            ? new LocalDataset(Shown(full, workingFolder), [new DataFile(full, path[(path.IndexOf('/') + 1)..], new FileInfo(full).Length)])
            : null;

    /// <summary>Looks for a folder of such files, as <see cref="FindFile"/> does for one.</summary>
    /// <inheritdoc cref="FindFile"/>
    public static LocalDataset? FindFiles(string path, string folder, string workingFolder)
    {
        if (Nearby(path, ObjectName.CheckPath, folder).FirstOrDefault(Directory.Exists) is not { } full)
            return null;
        var inner = string.Concat(path.Split('/').Skip(1).Select(part => part + "/"));
        var files = List(full, full).Where(file => !file.IsHidden).ToLookup(file => DatasetFolders.IsFileByName(file.Path));
        return new LocalDataset(Shown(full, workingFolder), [.. files[true].Select(file => file with { Path = inner + file.Path })])
        {
            Others = [.. files[false].Select(file => file.Path)],
        };
    }

    private static CliException NoTable(string path) =>
        new(CliFault.InvalidInput(
            $"{path} does not have a {TableFile.Formats} extension.",
            "Save it in one of these formats; tab-separated files end in .tsv. To read it as text, use --lines."));

    // Where it may be, nearest first; nowhere if the name is none: the app says what is wrong with it.
    private static IEnumerable<string> Nearby(string name, Action<string> check, string folder)
    {
        try
        {
            check(name);
        }
        catch (InvalidObjectNameException)
        {
            yield break;
        }
        for (var parent = new DirectoryInfo(folder); parent is not null; parent = parent.Parent)
            yield return Path.Combine(parent.FullName, "data", name);
    }

    private static LocalDataset ReadFolder(string shown, string folder)
    {
        var all = List(folder, folder);
        return Select(shown, all) is { Files.Count: > 0 } tables ? tables
            : AsLines(shown, all, file => file.IsText || LogName().IsMatch(file.Path));
    }

    // The app recognizes a file of lines by its extension, which is added to the file's own.
    private static LocalDataset AsLines(string shown, List<DataFile> all, Func<DataFile, bool> isText)
    {
        var visible = all.Where(file => all.Count == 1 || !file.IsHidden).ToLookup(isText);
        var files = visible[true].Select(file => LineTable.Is(file.Path) ? file : file with { Path = file.Path + LineTable.Extension });
        return new LocalDataset(shown, [.. files]) { Others = [.. visible[false].Select(file => file.Path)] };
    }

    /// <summary>The files in a folder and its subfolders, in the order of their paths from <paramref name="root"/>.</summary>
    public static List<DataFile> List(string root, string folder)
    {
        var files = new FileSystemEnumerable<DataFile>(
            folder,
            (ref FileSystemEntry entry) => DataFile.Of(root, entry.ToFullPath()),
            new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = MaxDepth, IgnoreInaccessible = false, AttributesToSkip = FileAttributes.Hidden | FileAttributes.System })
        {
            ShouldIncludePredicate = (ref FileSystemEntry entry) => !entry.IsDirectory,
            // A link to a folder may lead out of the tree, or round in a circle.
            ShouldRecursePredicate = (ref FileSystemEntry entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };
        return [.. files.OrderBy(f => f.Path, StringComparer.Ordinal)];
    }

    private static LocalDataset Select(string shown, List<DataFile> all)
    {
        var visible = all.Where(f => !f.IsHidden).ToLookup(
            f => IsData(f.FullPath) || (f.Path.EndsWith(".bin", StringComparison.Ordinal) && DeltaPath.IsOfLog($"dataset/{f.Path}")));
        if (!visible[true].Any() && ImageFolder.Among([.. visible[false]]) is { Count: > 0 } images)
        {
            return new LocalDataset(shown, [ImageFolder.Pack(images)])
            {
                Images = images,
                Others = [.. visible[false].Except(images).Select(f => f.Path)],
            };
        }
        // A Delta table comes with its log, which tells which files count.
        return new LocalDataset(shown, [.. visible[true], .. visible[true].Any() || all.Exists(f => f.IsLog) ? all.Where(f => f.IsLog && !Path.GetFileName(f.Path).StartsWith('.')) : []])
        {
            Others = [.. visible[false].Select(f => f.Path)],
        };
    }

    /// <summary>Names a few files, and counts the rest.</summary>
    public static string Named(IReadOnlyList<string> paths) =>
        string.Join(", ", paths.Take(5)) + (paths.Count > 5 ? string.Create(CultureInfo.InvariantCulture, $" and {paths.Count - 5} more") : "");

    private static bool IsData(string path) => TableFile.Is(path) || IsParquet(path);

    // By its first bytes where the name does not say it: Hive and Athena leave the extension out.
    private static bool IsParquet(string path)
    {
        if (path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)) return true;
        try
        {
            using var file = PortableFile.OpenRead(path);
            var magic = new byte[4];
            return file.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false) == magic.Length && magic.AsSpan().SequenceEqual("PAR1"u8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string Shown(string full, string workingFolder)
    {
        var relative = Path.GetRelativePath(workingFolder, full);
        return relative.StartsWith("..", StringComparison.Ordinal) ? full : relative;
    }

    // Also after rotation: app.log.1, app.log-20261201.gz.
    [GeneratedRegex(@"\.log([.-][0-9-]+)?(\.gz|\.zst)?$", RegexOptions.IgnoreCase)]
    private static partial Regex LogName();
}
