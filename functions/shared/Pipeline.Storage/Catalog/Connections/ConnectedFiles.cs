using System.Text.RegularExpressions;
using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>The files that a path behind a connection stands for. They are read as one table, all of them or none.</summary>
/// <param name="Files">The files.</param>
/// <param name="Format">The format that they all have.</param>
internal sealed record ConnectedFiles(IReadOnlyList<ObjectInfo> Files, FileFormat Format)
{
    private const int ParallelReads = 16;

    /// <summary>The visible, non-empty files in a folder, without those that their writer's manifests exclude.</summary>
    /// <param name="store">The store in which it is mounted.</param>
    /// <param name="folder">The folder.</param>
    /// <param name="glob">Chooses files by their paths in the folder; null for all.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">Some are files of tables, whose logs and policies this would bypass.</exception>
    public static async Task<List<ObjectInfo>> ListAsync(IObjectStore store, ConnectedName folder, Regex? glob, CancellationToken ct)
    {
        var prefix = $"{ConnectedStore.MountOf(folder)}/";
        var files = new List<ObjectInfo>();
        var manifests = new List<ObjectInfo>();
        var tables = new Dictionary<string, TableMarker>();
        await foreach (var file in store.ListSortedAsync(DatasetFolders.Container, prefix, ct))
        {
            if (TableMarker.Of(file.Path) is var (table, marker) && table != prefix) tables.TryAdd(table, marker);
            if (CommitManifests.Is(file.Path)) manifests.Add(file);
            if (HasContent(file) && glob?.IsMatch(file.Path[prefix.Length..]) != false) files.Add(file);
        }

        foreach (var (table, marker) in tables)
        {
            if (glob is not null && !files.Exists(file => file.Path.StartsWith(table, StringComparison.Ordinal))) continue;
            var inner = folder.Below(table[prefix.Length..^1]);
            throw marker.IsReadable ? new StorageException($"'{folder}' is a folder of tables. Name one of them, such as '{inner}'.")
                : marker.Unsupported($"{inner}");
        }

        var commits = await CommitManifests.ReadAsync(store, manifests, ct);
        if (files.FindAll(file => commits.StateOf(file) == CommitState.Uncommitted) is { Count: > 0 } uncommitted)
        {
            var names = FileNames.Some(uncommitted.ConvertAll(file => Path.GetFileName(file.Path)));
            ReadWarnings.Add([$"'{folder}' has files that their writer has not committed. They are not read: {names}."]);
        }

        return files.FindAll(commits.IsVisible);
    }

    /// <summary>Finds the format of files: by their extensions, or else by their first bytes, as Athena and Hive write none.</summary>
    /// <param name="store">The store in which they are mounted.</param>
    /// <param name="folder">The folder that they are in.</param>
    /// <param name="files">The files.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">Some of them would be left out.</exception>
    public static async Task<ConnectedFiles> ClassifyAsync(
        IObjectStore store, ConnectedName folder, IReadOnlyList<ObjectInfo> files, CancellationToken ct)
    {
        var formats = await Concurrent.SelectAsync(files, ParallelReads, (file, token) => FormatOfAsync(store, file, token), ct);
        var format = FileFormat.All.FirstOrDefault(one => formats.Contains(one), FileFormat.Parquet);
        var paths = files.Index().ToLookup(file => formats[file.Index] == format, file => file.Item.Path.Split('/', 2)[1]);
        if (!paths[false].Any()) return new ConnectedFiles(files, format);
        if (paths[true].Concat(paths[false]).Prepend(folder.Table).Select(NetCdfFile.ConversionAdvice).Max() is { } advice)
            throw new StorageException($"Cannot read '{folder}': {advice}");
        var others = FileNames.Some([.. paths[false]]);
        throw new StorageException(paths[true].Any()
            ? $"'{folder}' has {format.Name} files, and others that would be left out: {others}. "
                + $"Move those, or choose the files with a glob, such as '{folder.Below($"**/{PatternOf([.. paths[true]])}")}'."
            : $"'{folder}' has no Delta table, {FileFormat.Names} files, but {others}. Upload files of other formats as a dataset.");
    }

    /// <summary>The files as a table of a name.</summary>
    public async Task<DatasetSnapshot> DescribeAsync(
        DatasetCatalog catalog, string name, TextOptions? options, LoadTarget? target, CancellationToken ct)
    {
        if (Format == FileFormat.NetCdf && target is not null)
            return await NetCdfFiles.DescribeEachAsync(catalog.Store, name, Files, options ?? TextOptions.None, ct);
        if (Format == FileFormat.NetCdf)
            return await NetCdfFiles.DescribeAsync(catalog.Store, name, Files, options ?? TextOptions.None, ct);
        if (Format != FileFormat.Parquet)
            return await RowFiles.DescribeAsync(catalog.Store, name, Files, options ?? TextOptions.None, target, ct);
        return options is null ? await catalog.DescribeFolderAsync(name, Files, ct)
            : throw new StorageException($"'{name}' has Parquet files, which take no options.");
    }

    // Other programs mark folders with empty files. Pipeline's own data files count only in a log.
    private static bool HasContent(ObjectInfo file) => DatasetFolders.IsDataFile(file.Path)
        || (file.Length > 0 && !DatasetFolders.IsHiddenFile(file.Path) && !DatasetFolders.IsTableFile(file.Path));

    private static async Task<FileFormat?> FormatOfAsync(IObjectStore store, ObjectInfo file, CancellationToken ct)
    {
        if (FileFormat.Of(file.Path) is { } named) return named;
        var magic = new byte[4];
        await store.ReadRangeAsync(file.Container, file.Path, 0, magic, null, ct);
        return magic.AsSpan().SequenceEqual("PAR1"u8) ? FileFormat.Parquet : null;
    }

    // The extension that all files share, or else the characters that their names start with.
    private static string PatternOf(List<string> paths)
    {
        var names = paths.ConvertAll(path => path[(path.LastIndexOf('/') + 1)..]);
        return names.Select(Path.GetExtension).Distinct().ToList() is [{ Length: > 0 } extension] ? $"*{extension}"
            : $"[{string.Concat(names.Select(name => name[0]).Distinct().Order())}]*";
    }
}
