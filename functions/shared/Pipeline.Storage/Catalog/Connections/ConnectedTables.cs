using System.Text.RegularExpressions;
using Pipeline.NetCdf;

namespace Pipeline.Storage;

/// <summary>Opens the tables that queries name as <c>CONNECTION:TABLE</c>.</summary>
internal sealed partial class ConnectedTables(DatasetCatalog catalog, DeltaLog log)
{
    /// <summary>Opens a database table, a Delta table, or plain files.</summary>
    /// <exception cref="StorageException">There is no such table, or it cannot be read.</exception>
    public async Task<DatasetSnapshot> FindAsync(ConnectedName name, DatasetVersion wanted, CancellationToken ct)
    {
        if (catalog.Databases is { } databases && databases.Has(name.Connection))
        {
            return wanted == new DatasetVersion(wanted.Name) ? await databases.FindAsync(name, ct)
                : throw new StorageException($"'{wanted.Name}' is a database table, which has no versions. Give only its name.");
        }

        (name, var options) = SplitOptions(name);
        if (await IsGlobAsync(name, ct)) return await DescribeAsync(await MatchAsync(name, ct), wanted, options, ct);

        await CheckParentsAsync(name, ct);
        // A policy is found by the table's name, which options would change.
        if (options is not null && await MarkerOfAsync(name, ct) is { IsReadable: true })
            throw new StorageException($"'{name}' is a Delta table or has a policy, so it takes no options.");
        var mount = ConnectedStore.MountOf(name);
        // Spark gives the names of files to folders, too.
        var hasExtension = FileFormat.Of(name.Table) is not null || NetCdfFile.ConversionAdvice(name.Table) is not null;
        var file = hasExtension ? await FindFileAsync(name, ct) : null;
        if (file is null && await log.FindAsync(mount, ct) is not null) return await FindMountedAsync();

        var folder = file is null ? await ListFolderAsync(name, ct) : null;
        var files = folder ?? file ?? await FindFileAsync(name, ct) ?? throw NotFound(name);
        // It may be a dataset of another app, whose compaction and settings decide which files count.
        var mayBeDataset = folder?.Files.All(found => DatasetFolders.IsDataFile(found.Path)) == true;
        return mayBeDataset && options is null && wanted == new DatasetVersion(wanted.Name) ? await FindMountedAsync()
            : await DescribeAsync(files, wanted, options, ct);

        async Task<DatasetSnapshot> FindMountedAsync() =>
            await catalog.FindMountedAsync(wanted with { Name = mount }, ct) with { Name = wanted.Name };
    }

    /// <summary>Lists the files of a folder, a glob or a file's name. There may be none.</summary>
    /// <exception cref="StorageException">The name is that of a table, whose files are not its rows.</exception>
    public async Task<FileListing> ListFilesAsync(ConnectedName name, CancellationToken ct)
    {
        if (catalog.Databases?.Has(name.Connection) == true)
            throw new StorageException($"'{name}' is a database table, which has no files. Use INSERT INTO or MERGE INTO.");
        (name, var options) = SplitOptions(name);
        if (await IsGlobAsync(name, ct)) return await ListMatchesAsync(name, ct) with { Options = options };
        await CheckParentsAsync(name, ct);
        if (await MarkerOfAsync(name, ct) is { } marker)
        {
            if (!marker.IsReadable) throw marker.Unsupported($"{name}");
            if (marker.Name != DataUse.PolicyFile)
                throw new StorageException($"'{name}' is {marker.Kind}. To follow its changes, create a materialized view over it.");
            if (options is not null) throw new StorageException($"'{name}' has a policy, so it takes no options.");
        }

        var files = await ConnectedFiles.ListAsync(catalog.Store, name, null, ct);
        return new FileListing(name, files.Count > 0 ? files : (await FindFileAsync(name, ct))?.Files ?? [], options);
    }

    /// <summary>The table or the folder with a policy that a path lies in; null if there is none.</summary>
    public async Task<(ConnectedName Table, TableMarker Marker)?> FindEnclosingAsync(ConnectedName name, CancellationToken ct)
    {
        var segments = name.Table.Split('/');
        for (var count = 0; count < segments.Length; count++)
        {
            var parent = name with { Table = string.Join('/', segments[..count]) };
            if (await MarkerOfAsync(parent, ct) is { } marker) return (parent, marker);
        }

        return null;
    }

    private static (ConnectedName Path, TextOptions? Options) SplitOptions(ConnectedName name)
    {
        var parts = OptionsMark().Split(name.Table, 2);
        var options = parts is [_, var text] ? RowFileOptions.Parse(text) : null;
        var path = name with { Table = parts[0] };
        CheckPath(path);
        return (path, options);
    }

    /// <summary>Checks a path that may have wildcards. Policies take a colon in its first name for a slash, as in a mount.</summary>
    /// <exception cref="StorageException">It is not valid.</exception>
    private static void CheckPath(ConnectedName name)
    {
        if (name.Table.Length == 0) throw new StorageException($"Name a table of the connection: '{name.Connection}:FOLDER'.");
        ObjectName.CheckPath(name.Table.Replace('*', '-').Replace('?', '-'), allowsColons: true);
        if (!name.Table.Split('/')[0].Contains(':', StringComparison.Ordinal)) return;
        throw new InvalidObjectNameException($"'{name}' cannot be read: it contains ':' in its first name. Write * in that place.");
    }

    // A file or folder that really has brackets in its name is no glob.
    private async Task<bool> IsGlobAsync(ConnectedName name, CancellationToken ct)
    {
        if (Glob.IndexOfWildcard(name.Table) < 0) return false;
        if (name.Table.AsSpan().ContainsAny('*', '?')) return true;
        return await catalog.Store.FindAsync(DatasetFolders.Container, PathOfFile(name), ct) is null
            && !await catalog.Store.ListAsync(DatasetFolders.Container, $"{ConnectedStore.MountOf(name)}/", ct).AnyAsync(ct);
    }

    private async Task<ConnectedFiles> MatchAsync(ConnectedName glob, CancellationToken ct)
    {
        var (folder, files, _) = await ListMatchesAsync(glob, ct);
        return files.Count > 0 ? await ConnectedFiles.ClassifyAsync(catalog.Store, folder, files, ct)
            : throw new DatasetNotFoundException($"No file matches '{glob}'. Check the path, which is case-sensitive.");
    }

    private async Task<FileListing> ListMatchesAsync(ConnectedName glob, CancellationToken ct)
    {
        var folder = glob.FolderAt(Glob.IndexOfWildcard(glob.Table));
        var pattern = glob.Table[folder.Table.Length..].TrimStart('/');
        await CheckParentsAsync(folder.Below(pattern.Split('/')[0]), ct);
        try
        {
            return new FileListing(folder, await ConnectedFiles.ListAsync(catalog.Store, folder, Glob.ForPaths(pattern), ct));
        }
        catch (FormatException e)
        {
            throw new StorageException($"'{glob}' is not a valid glob. {e.Message}", e);
        }
    }

    private async Task<DatasetSnapshot> DescribeAsync(
        ConnectedFiles found, DatasetVersion wanted, TextOptions? options, CancellationToken ct)
    {
        if (wanted != new DatasetVersion(wanted.Name))
            throw new StorageException($"'{wanted.Name}' is a file or a folder of files, which has no versions. Give only its name.");
        return await found.DescribeAsync(catalog, wanted.Name, options, target: null, ct);
    }

    private Task<TableMarker?> MarkerOfAsync(ConnectedName folder, CancellationToken ct) =>
        TableMarker.FindAsync(catalog.Store, ConnectedStore.MountOf(folder), ct);

    // Reading a part of a table as a folder would bypass its log and its policy.
    private async Task CheckParentsAsync(ConnectedName name, CancellationToken ct)
    {
        if (await FindEnclosingAsync(name, ct) is not var (parent, marker)) return;
        if (!marker.IsReadable) throw marker.Unsupported($"{parent}");
        throw new StorageException(parent.Table.Length == 0
            ? $"Connection '{name.Connection}' points at a table. Point it at the folder that contains the table."
            : $"'{name}' is inside the table '{parent}'. Name that table, and filter it with WHERE.");
    }

    private static string PathOfFile(ConnectedName name) =>
        $"{ConnectedStore.MountOf(name.FolderAt(name.Table.Length - 1))}/{name.Table[(name.Table.LastIndexOf('/') + 1)..]}";

    private async Task<ConnectedFiles?> FindFileAsync(ConnectedName name, CancellationToken ct)
    {
        var file = await catalog.Store.FindAsync(DatasetFolders.Container, PathOfFile(name), ct);
        // An account with a hierarchical namespace shows a folder as an empty blob.
        return file is not { Length: > 0 } || DatasetFolders.IsHiddenFile(file.Path) ? null
            : await ConnectedFiles.ClassifyAsync(catalog.Store, name.FolderAt(name.Table.Length - 1), [file], ct);
    }

    private async Task<ConnectedFiles?> ListFolderAsync(ConnectedName name, CancellationToken ct)
    {
        if (await MarkerOfAsync(name, ct) is { IsReadable: false } marker) throw marker.Unsupported($"{name}");
        var files = await ConnectedFiles.ListAsync(catalog.Store, name, null, ct);
        return files.Count == 0 ? null : await ConnectedFiles.ClassifyAsync(catalog.Store, name, files, ct);
    }

    private static DatasetNotFoundException NotFound(ConnectedName name) => new(
        $"Connection '{name.Connection}' has no Delta table, {FileFormat.Names} files in '{name.Table}'. "
        + "Check the folder's name, which is case-sensitive, and the connection's container.");

    // Any other question mark is a wildcard.
    [GeneratedRegex(@"\?(?=[A-Za-z]+=[^/]*$)")]
    private static partial Regex OptionsMark();
}
