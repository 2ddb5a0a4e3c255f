using System.Globalization;
using System.Runtime.CompilerServices;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Rows that are too many for an instance's disk, hash-partitioned on all their columns. Each batch is one object in the folder of their
/// dataset, so that its policies apply. A vacuum removes what a killed process leaves.
/// </summary>
internal sealed class SpilledRows(IObjectStore store, string dataset, IReadOnlyList<ColumnSchema> columns, int maxPartitions)
    : IAsyncDisposable
{
    // Each partition that is being written takes memory.
    private const int MaxPartitions = 1_000;

    private readonly string _prefix = $"{dataset}/{DatasetFolders.Parts}/spill-{Guid.NewGuid():N}/";
    private readonly List<Segment> _segments = [];
    private int _objects;

    /// <summary>The folder that a session must be allowed to write to for <see cref="AddAsync"/>.</summary>
    public static string FolderIn(TaskFolder folder) => folder.File("spill") + Path.DirectorySeparatorChar;

    /// <summary>Adds the rows of a table or a subquery.</summary>
    public async Task AddAsync(DuckDbSession session, string rows, TaskFolder folder, CancellationToken ct)
    {
        var names = string.Join(", ", columns.Select(column => SqlText.Name(column.Name)));
        var sql = $"SELECT {names}, hash({names}) % {SqlText.Number(Math.Min(maxPartitions, MaxPartitions))} FROM {rows}";
        var files = await session.WritePartitionsAsync(sql, columns, FolderIn(folder), ct, areSmall: true);
        var (path, offset) = (PathOf(_objects++), 0L);
        foreach (var file in files)
        {
            var partition = int.Parse(file.Partition[SplitNames.PartitionNumber]!, CultureInfo.InvariantCulture);
            _segments.Add(new Segment(partition, path, offset, (int)new FileInfo(file.Path).Length));
            offset += _segments[^1].Length;
        }

        await using var content = new JoinedFiles(default, [.. files.Select(file => file.Path)]);
        await store.WriteAsync(DatasetFolders.Container, path, content, WriteCondition.None, ct);
    }

    /// <summary>Gives sessions with some whole partitions as a table. Each is valid until the next one is asked for.</summary>
    public async IAsyncEnumerable<DuckDbSession> ReadAsync(string table, [EnumeratorCancellation] CancellationToken ct)
    {
        var bytes = 0L;
        var partitions = _segments.GroupBy(segment => segment.Partition).OrderBy(partition => partition.Key);
        foreach (var batch in partitions.GroupBy(partition => (bytes += partition.Sum(own => (long)own.Length)) / TaskFolder.FetchBytes))
        {
            using var folder = TaskFolder.Create();
            var files = await Concurrent.SelectAsync([.. batch.SelectMany(partition => partition)], own => FetchAsync(own, folder, ct), ct);
            using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
            session.AddDerived(new DerivedTable(table, "", columns, []), files);
            session.Confine();
            yield return session;
        }
    }

    public async ValueTask DisposeAsync() => await Concurrent.ForEachAsync(
        Enumerable.Range(0, _objects), number => store.DeleteAsync(DatasetFolders.Container, PathOf(number), default), default);

    private string PathOf(int number) => _prefix + SqlText.Number(number);

    private async Task<string> FetchAsync(Segment segment, TaskFolder folder, CancellationToken ct)
    {
        var (content, file) = (new byte[segment.Length], folder.File($"{Guid.NewGuid():N}.parquet"));
        await store.ReadRangeAsync(DatasetFolders.Container, segment.Path, segment.Offset, content, null, ct);
        await File.WriteAllBytesAsync(file, content, ct);
        return file;
    }

    private sealed record Segment(int Partition, string Path, long Offset, int Length);
}
