using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Copies input files to the local disk.</summary>
internal sealed class InputStager(IObjectStore store, FooterReader footers, ParquetFetcher fetcher)
{
    private const int BufferBytes = 4 << 20;

    // For files without a time of their own. Whatever a program writes is newer.
    private static readonly DateTime s_modified = new(2000, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public async Task StageAsync(CommandPlan plan, IReadOnlyList<InputFile> files, string folder, CancellationToken ct)
    {
        if (files.Count == 0)
            return;
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = ct };
        foreach (var file in files.Where(file => file.IsFolder || file.Link is not null))
        {
            var target = Path.Combine(folder, file.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            if (file.Link is not null)
                File.CreateSymbolicLink(target, file.Link);
        }
        await Parallel.ForEachAsync(files.Where(file => !file.IsFolder && file.Link is null), options, async (file, token) =>
        {
            var target = Path.Combine(folder, file.Path);
            if (file.Chunks is not null)
                await CopyChunksAsync(file, SnapshotStore.AreaOf(plan.Spec.Snapshot!), target, token);
            else if (file.Table is null || !await TryRewriteAsync(file, plan.Columns[file.Table], target, token))
                await CopyAsync(file, target, token);
            LocalFiles.SetMetadata(target, file.Mode, file.Modified ?? s_modified);
            ReadSet.MarkUnread(target);
            if (file.IsExecutable && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(target, File.GetUnixFileMode(target) | UnixFileMode.UserExecute);
        });
        if (files.Any(file => file.IsExecutable || file.Mode?.HasFlag(UnixFileMode.UserExecute) == true))
            LinuxSupervisor.WaitForStarts();
    }

    private async Task CopyChunksAsync(InputFile file, string area, string target, CancellationToken ct)
    {
        await using var output = LocalFiles.Create(target);
        var buffer = new byte[Math.Min(file.Length, Manifest.ChunkBytes)];
        try
        {
            foreach (var (index, chunk) in file.Chunks!.Index())
            {
                var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, file.Length - output.Position));
                var offset = index == 0 ? file.Offset : 0;
                var count = await store.ReadRangeAsync(JobFiles.Container, SnapshotStore.ChunkPath(area, chunk), offset, part, null, ct);
                await output.WriteAsync(part[..count], ct);
            }
        }
        catch (ObjectNotFoundException)
        {
            // Reported below, by the file's name.
        }
        if (output.Position != file.Length)
            throw new CommandException($"The app does not have all of '{file.Path}'.", SnapshotStore.Advice);
    }

    private async Task CopyAsync(InputFile file, string target, CancellationToken ct)
    {
        await using var output = LocalFiles.Create(target);
        var (source, buffer) = (file.Source!, new byte[Math.Min(file.Length, BufferBytes)]);
        for (var done = 0L; done < file.Length;)
        {
            var part = buffer.AsMemory(0, (int)Math.Min(buffer.Length, file.Length - done));
            try
            {
                var etag = FileVersion.ETagOf(source.ETag);
                if (await store.ReadRangeAsync(source.Container, source.Path, file.Offset + done, part, etag, ct) < part.Length)
                    throw ConditionFailedException.Changed(source.Container, source.Path);
            }
            catch (ConditionFailedException e)
            {
                throw ConditionFailedException.ChangedDuringJob(source.Container, source.Path, e);
            }
            await output.WriteAsync(part, ct);
            done += part.Length;
        }
    }

    // A program sees files, not the table's log: so they must have the table's current columns and types, and no deleted rows.
    private async Task<bool> TryRewriteAsync(InputFile file, IReadOnlyList<ColumnSchema> columns, string target, CancellationToken ct)
    {
        var footer = await footers.ReadAsync(file.Source!, ct);
        if (file.Deletes is null && columns.All(column => column.Source is null)
            && footer.Columns.Select(column => (column.Name, column.Type)).SequenceEqual(columns.Select(c => (c.Name, c.Type))))
            return false;
        using var folder = TaskFolder.Create();
        var slice = new DatasetFile(file.Source!, [], footer) { Deletes = file.Deletes }.Slice(columns);
        var (local, copy) = (await fetcher.FetchAsync(slice, folder, ct), folder.File("copy.parquet"));
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(new TableSchema("file", columns), [local.ToFile([], [])]);
        session.Confine(copy);
        await session.WriteTypedAsync("SELECT * FROM file", columns, copy, ct, "COMPRESSION snappy");
        await fetcher.EnsureUnchangedAsync(slice, local, ct);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        PortableFile.Move(copy, target);
        return true;
    }
}
