using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Commands;
using Pipeline.NetCdf;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Parquet files on this machine that are, or are to become, one dataset.</summary>
/// <param name="Source">Where they are, as it is shown.</param>
/// <param name="Files">The files, in the order of their paths.</param>
internal sealed partial record LocalDataset(string Source, IReadOnlyList<LocalDataset.DataFile> Files)
{
    /// <summary>What became of each file at the source.</summary>
    public FileAccount Account { get; init; } = FileAccount.Empty;

    /// <summary>The photos that its one file was packed from; null if it has none.</summary>
    public PhotoTable? Photos { get; init; }

    /// <summary>Whether the files were selected by a glob.</summary>
    public bool IsGlob { get; init; }

    private static readonly string[] s_zarrMarkers = ["zarr.json", ".zgroup", ".zarray"];

    /// <summary>True for files that programs read by name: they are no table, so there is no upload to complete.</summary>
    public bool IsFileByName => Files.Count > 0 && Files.All(file => DatasetFolders.IsFileByName(file.Path));

    /// <summary>Bytes of all files.</summary>
    public long Bytes => Files.Sum(f => f.Length);

    /// <summary>The folder below which the files have their paths.</summary>
    public string RootIn(string workingFolder) => Photos is null && Files is [var first, ..]
        ? first.Path.Split('/').Aggregate(first.FullPath, (path, _) => Path.GetDirectoryName(path) ?? path)
        : Path.GetFullPath(Source, workingFolder);

    /// <summary>One file.</summary>
    /// <param name="FullPath">Where it is.</param>
    /// <param name="Path">Its path in the dataset, with <c>/</c> between folders: Hive folders are kept.</param>
    /// <param name="Length">Its bytes.</param>
    internal sealed record DataFile(string FullPath, string Path, long Length)
    {
        /// <summary>A file by its path from a folder.</summary>
        public static DataFile Of(string root, string full) => Named(full, PathOf(root, full));

        /// <summary>The path of a file or a folder from another folder, with <c>/</c> on every system.</summary>
        public static string PathOf(string root, string full) =>
            System.IO.Path.GetRelativePath(root, full).Replace(System.IO.Path.DirectorySeparatorChar, '/');

        /// <summary>A file under some path. It has the length of its target if it is a link.</summary>
        public static DataFile Named(string full, string path) =>
            new(full, path, LocalFiles.Resolve(full) is { Exists: true } file ? file.Length : 0);

        /// <summary>Whether its name, or that of a folder, starts with '_' or '.'.</summary>
        public bool IsHidden => DatasetFolders.IsHiddenFile($"dataset/{Path}");

        /// <summary>The path under which the app has its data.</summary>
        public string StoredPath => DatasetFolders.DataName(Path);

        /// <summary>The file with the path under which the app stores it unchanged.</summary>
        public DataFile AsIs() => this with { Path = AsIsFiles.StoredPath(Path) };

        /// <summary>Whether it belongs to the log of a Delta table.</summary>
        public bool IsLog => Path.StartsWith($"{DeltaPath.Log}/", StringComparison.Ordinal);

        /// <summary>Whether its name says no more than that it is text, which may be a table.</summary>
        public bool IsText => TxtFiles.Is(Path);
    }

    /// <summary>Reads a table file, a photo, a folder tree or a glob of them, or a file that programs read by name.</summary>
    /// <param name="path">A path that the user gave.</param>
    /// <param name="workingFolder">Where it starts from.</param>
    /// <param name="lines">Whether all files but Parquet are read as lines of text, and not only logs.</param>
    /// <exception cref="CliException">There is nothing, or no table file.</exception>
    public static LocalDataset Read(string path, string workingFolder, bool lines = false) =>
        Guard(path, () => Open(path, workingFolder, lines) with { IsGlob = LocalGlob.Is(path, workingFolder) });

    private static LocalDataset Guard(string path, Func<LocalDataset> open)
    {
        try
        {
            return open();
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
        if (File.Exists(full)) return OpenFile(path, full, lines);
        var all = List(path, full, workingFolder);
        if (lines && AsLines(path, all, file => !IsParquet(file.FullPath)) is { Files.Count: > 0 } text) return text;
        if (Select(path, all) is { Files.Count: > 0 } dataset) return dataset;
        var visible = all.Files.FindAll(file => !file.IsHidden);
        if (visible.FindAll(file => DatasetFolders.IsFileByName(file.Path)) is { Count: > 0 } named)
            return new LocalDataset(path, named) { Account = all.Account(named, WhyNoTable) };
        if (AsLines(path, all, file => LogName().IsMatch(file.Path)) is { Files.Count: > 0 } logs) return logs;
        var others = visible.Select(file => file.Path).Concat(all.Links).ToList();
        throw new CliException(CliFault.InvalidInput(
            $"There is no table file ({TableFile.Formats}) in {path}{(others.Count > 0 ? $", only {Named(others)}" : "")}.",
            others.Select(ConversionAdvice).Max() ?? all.Links.Select(_ => LocalListing.IsLink).FirstOrDefault()
            ?? "Save the data in one of these formats, or read it as text with --lines. Folders named key=value become columns. "
            + "To store files unchanged for a grid's module, use 'upload --raw'."));
    }

    private static LocalDataset OpenFile(string path, string full, bool lines)
    {
        var file = DataFile.Named(full, Path.GetFileName(full));
        var listing = new LocalListing([file], []);
        if ((lines && !IsParquet(full)) || LogName().IsMatch(full)) return AsLines(path, listing, _ => true);
        if (IsData(full) || DatasetFolders.IsFileByName(full)) return new LocalDataset(path, [file]) { Account = new([file.Path], []) };
        if (PhotoFiles.ConversionAdvice(full) is { } advice) throw new CliException(CliFault.InvalidInput($"Cannot read {path}.", advice));
        return PhotoFolder.TryRead(path, listing, []) ?? throw NoTable(path);
    }

    /// <summary>Reads a file, a folder tree or a glob of any files, to be stored unchanged.</summary>
    /// <inheritdoc cref="Read"/>
    public static LocalDataset ReadRaw(string path, string workingFolder) => Guard(path, () => OpenRaw(path, workingFolder));

    private static LocalDataset OpenRaw(string path, string workingFolder)
    {
        var full = Path.GetFullPath(path, workingFolder);
        if (File.Exists(full))
            return new LocalDataset(path, [DataFile.Named(full, Path.GetFileName(full)).AsIs()]);
        var all = List(path, full, workingFolder);
        var files = all.Files.FindAll(file => !file.IsHidden);
        return files.Count > 0
            ? new LocalDataset(path, files.ConvertAll(file => file.AsIs())) { Account = all.Account(files, _ => LocalListing.IsHidden) }
            : throw new CliException(CliFault.InvalidInput($"There is no file in {path}.", LocalListing.IsHidden));
    }

    private static LocalListing List(string path, string full, string workingFolder)
    {
        if (LocalGlob.Is(path, workingFolder)) return LocalGlob.Match(path, workingFolder);
        return Directory.Exists(full) ? LocalListing.Of(full, full) : throw MissingFile.Of($"There is no file or folder {path}.", full);
    }

    /// <summary>Reads a path where only tables are meant: there, a <c>.txt</c> file is text with separators, as Excel saves it.</summary>
    /// <inheritdoc cref="Read"/>
    public static LocalDataset ReadTable(string path, string workingFolder, bool lines = false)
    {
        var local = Read(path, workingFolder, lines);
        if (!local.IsFileByName) return local;
        // A README.txt beside NetCDF files is no table.
        var hasNetCdf = local.Files.Any(file => NetCdfFile.Is(file.Path));
        var tables = local.Files.ToLookup(file => hasNetCdf ? NetCdfFile.Is(file.Path) : file.IsText);
        var files = tables[true].Select(file => file with { Path = TableFile.AsTable(file.Path) }).ToList();
        var account = local.Account.With(tables[false].Select(file => FileAccount.Skip(file.Path, WhyNoTable(file))));
        return files.Count > 0 ? local with { Files = files, Account = account } : throw NoTable(path);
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
            ? new LocalDataset(Shown(full, workingFolder), [DataFile.Named(full, path[(path.IndexOf('/') + 1)..])])
            : null;

    /// <summary>Looks for a folder of such files, as <see cref="FindFile"/> does for one.</summary>
    /// <inheritdoc cref="FindFile"/>
    public static LocalDataset? FindFiles(string path, string folder, string workingFolder)
    {
        if (Nearby(path, ObjectName.CheckPath, folder).FirstOrDefault(Directory.Exists) is not { } full)
            return null;
        var inner = string.Concat(path.Split('/').Skip(1).Select(part => part + "/"));
        var all = LocalListing.Of(full, full);
        var files = all.Files.FindAll(file => !file.IsHidden);
        return new LocalDataset(Shown(full, workingFolder), files.ConvertAll(file => (file with { Path = inner + file.Path }).AsIs()))
        {
            Account = all.Account(files, _ => LocalListing.IsHidden),
        };
    }

    private static CliException NoTable(string path) =>
        new(CliFault.InvalidInput(
            $"{path} does not have a {TableFile.Formats} extension.",
            "Save it in one of these formats; tab-separated files end in .tsv. To read it as text, use --lines. "
            + "To store it unchanged for a grid's module, use 'upload --raw'."));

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
        var all = LocalListing.Of(folder, folder);
        return Select(shown, all) is { Files.Count: > 0 } tables ? tables
            : AsLines(shown, all, file => file.IsText || LogName().IsMatch(file.Path));
    }

    // The app recognizes a file of lines by its extension, which is added to the file's own.
    private static LocalDataset AsLines(string shown, LocalListing all, Func<DataFile, bool> isText)
    {
        var texts = all.Files.FindAll(file => (all.Files.Count == 1 || !file.IsHidden) && isText(file));
        var files = texts.ConvertAll(file => LineTable.Is(file.Path) ? file : file with { Path = file.Path + LineTable.Extension });
        return new LocalDataset(shown, files) { Account = all.Account(texts, _ => "The extension is not that of a text file or a log.") };
    }

    private static LocalDataset Select(string shown, LocalListing all)
    {
        var tables = all.Files.FindAll(file => !file.IsHidden
            && (IsData(file.FullPath)
                || (file.Path.EndsWith(".bin", StringComparison.Ordinal) && DeltaPath.IsOfLog($"dataset/{file.Path}"))));
        if (PhotoFolder.TryRead(shown, all, tables) is { } photos) return photos;
        RejectSkippedTables(shown, all, tables);
        RejectLinkedTables(shown, all, tables);
        // A Delta table comes with its log, which tells which files count.
        List<DataFile> files = [.. tables, .. all.Files.Where(file => file.IsLog && !Path.GetFileName(file.Path).StartsWith('.'))];
        return new LocalDataset(shown, files) { Account = all.Account(files, WhyNoTable) };
    }

    // A file is skipped, unless its header shows that its rows would be missing. Those in hidden folders are the leftovers of writers.
    private static void RejectSkippedTables(string shown, LocalListing all, List<DataFile> tables)
    {
        var skipped = all.Files.Except(tables)
            .Where(file => file.Path.Split('/') is [.. var folders, [not '.', ..]] && !folders.Any(IsHiddenName)).ToList();
        if (skipped.Count == 0) return;
        var headers = tables.Where(file => TableFile.IsPlainText(file.Path)).Select(FirstLine).Where(line => line.Length > 0).ToHashSet();
        if (headers.Count == 0 || skipped.Find(HasRowsOfTables) is not { } rows) return;
        throw new CliException(CliFault.InvalidInput(
            $"{rows.Path} in {shown} has the header of the tables beside it, but a file with such a name is not read as a table.",
            "Give it a name like theirs, or leave it out with a glob such as '*.csv'."));

        bool HasRowsOfTables(DataFile file) =>
            file.Length > 0 && FirstLine(file) is var line && headers.Contains(line) && file.Length > line.Length + 1;

        static bool IsHiddenName(string name) => name is ['.' or '_', ..];

        static string FirstLine(DataFile file)
        {
            using var text = PortableFile.OpenText(file.FullPath);
            var start = new char[1 << 12];
            return new string(start, 0, text.ReadBlock(start)).Split('\n', '\r')[0];
        }
    }

    private static void RejectLinkedTables(string shown, LocalListing all, List<DataFile> tables)
    {
        if (tables is not [var first, ..]) return;
        var root = first.FullPath[..^first.Path.Length];
        foreach (var link in all.Links.Where(link => !DatasetFolders.IsHiddenFile($"dataset/{link}file")))
        {
            var folder = Directory.ResolveLinkTarget(Path.Combine(root, link.TrimEnd('/')), returnFinalTarget: true)?.FullName;
            // A link within the folder leads to rows that are read anyway.
            if (!Directory.Exists(folder) || $"{folder}{Path.DirectorySeparatorChar}".StartsWith(root, StringComparison.Ordinal)) continue;
            if (!LocalListing.Of(folder, folder).Files.Exists(file => !file.IsHidden && IsData(file.FullPath))) continue;
            throw new CliException(CliFault.InvalidInput($"{link} in {shown} leads to a folder with tables.", LocalListing.IsLink));
        }
    }

    private static string? ConversionAdvice(string path) => NetCdfFile.ConversionAdvice(path) ?? PhotoFiles.ConversionAdvice(path);

    private static string WhyNoTable(DataFile file)
    {
        var glob = $"**/*{Path.GetExtension(file.Path)}";
        if (PhotoFiles.IsReadable(file.Path))
            return $"The folder has other data, and no column there names these photos. To read the photos alone, use a glob: '{glob}'.";
        if (NetCdfFile.Is(file.Path)) return $"The folder has other tables. To read its NetCDF files, use a glob: '{glob}'.";
        return ConversionAdvice(file.Path) ?? $"The extension is not that of a table ({TableFile.Formats}).";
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
