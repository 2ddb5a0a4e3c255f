using System.Globalization;
using Microsoft.Extensions.Configuration;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>
/// Writes outputs to a dataset: those of some seconds in one commit, which also says how far the partition has come. Whoever sends them again finds
/// that there. A window that is corrected or replayed takes the place of what was written of it before, in the same commit.
/// </summary>
/// <param name="spec">What the spec says.</param>
/// <param name="context">The stream.</param>
/// <param name="services">What all such sinks share.</param>
internal sealed class DatasetSink(DatasetSinkSpec spec, StreamSinkContext context, DatasetSinkServices services) : IStreamSink
{
    private const string Table = "output";
    private const string FolderColumn = "pipeline folder";
    private const int Attempts = 50;

    public string? Dataset => spec.Dataset;

    public DatasetSinkSpec Spec => spec;

    public TimeSpan Gathers => services.Interval;

    public Task PublishAsync(StreamOutput output, IStreamFence fence, CancellationToken cancellationToken) => PublishAsync([output], null, fence, cancellationToken);

    public async Task PublishAsync(IReadOnlyList<StreamOutput> outputs, StreamReplay? replay, IStreamFence fence, CancellationToken cancellationToken)
    {
        var last = outputs[^1].Origin;
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            var table = await services.Tables.FindAsync(spec.Dataset, cancellationToken);
            EnsurePartitions(table);
            var known = table?.Transactions.GetValueOrDefault(IdOf(last))?.Version;
            if (known >= last.Commit) return;
            var fresh = outputs.Where(o => o.Origin.Commit > (known ?? 0)).ToList();
            var stale = known is null && replay is not null ? await FindAsync(table, last, replay, cancellationToken) : [];
            stale = [.. stale, .. await FindCorrectedAsync(table, fresh, cancellationToken)];
            if (fresh.TrueForAll(o => o.Rows == 0) && stale.Count == 0 && (replay is null || known is not null)) return;
            await fence.EnsureOwnedAsync(cancellationToken);
            using var folder = TaskFolder.Create();
            var added = await WriteAsync(fresh, folder, cancellationToken);
            added.AddRange(await CutAsync(stale, folder, cancellationToken));
            if (await CommitAsync(added, stale, last, known, outputs[0].Columns, replay, cancellationToken)) return;
            foreach (var file in added) await services.Store.DeleteAsync(DatasetFolders.Container, DeltaPath.ToObject(spec.Dataset, file.Path), cancellationToken);
        }

        throw new StorageException(
            $"Could not write to dataset '{spec.Dataset}': all {Attempts} attempts conflicted with concurrent writes.")
        { IsTransient = true };
    }

    public Task ResetAsync(StreamOrigin origin, long? from, IStreamFence fence, CancellationToken cancellationToken) =>
        ResetAsync(origin, new StreamReplay(from), fence, cancellationToken);

    public async Task ResetAsync(StreamOrigin origin, StreamReplay replay, IStreamFence fence, CancellationToken cancellationToken)
    {
        if (await services.Tables.FindAsync(spec.Dataset, cancellationToken) is not null)
            await PublishAsync([new StreamOutput(origin, context.Result!, null, 0, "")], replay, fence, cancellationToken);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>The Delta transaction with a partition's last commit. Each generation counts its commits anew.</summary>
    public static string IdOf(StreamOrigin origin, int sink) =>
        string.Create(CultureInfo.InvariantCulture, $"{origin.Stream}/{sink}/{origin.Place}/{origin.Generation}");

    private string IdOf(StreamOrigin origin) => IdOf(origin, context.Index);

    // A host that has not heard of a replay yet must not add to what the replay makes again.
    private List<DeltaTransaction> Transactions(StreamOrigin last, bool isReplay) =>
    [
        new() { AppId = IdOf(last), Version = last.Commit },
        .. isReplay ? Enumerable.Range(Math.Max(1, last.Generation - 3), Math.Min(3, last.Generation - 1))
            .Select(g => new DeltaTransaction { AppId = IdOf(last with { Generation = g }), Version = long.MaxValue }) : [],
    ];

    private void EnsurePartitions(DeltaSnapshot? table)
    {
        if (table is not null && (table.Files.Count > 0 || DeclaredTypes.AreOf(table))
            && !table.Metadata.PartitionColumns.SequenceEqual(PartitionBy))
        {
            throw new StorageException($"Dataset '{spec.Dataset}' is {(table.Metadata.PartitionColumns.Count == 0 ? "not partitioned" : $"partitioned by {string.Join(", ", table.Metadata.PartitionColumns)}")}, "
                + $"but the stream writes it {(PartitionBy.Count == 0 ? "without partitions" : $"by {PartitionBy[0]}")}. Give the sink the same partitionBy, or another dataset.");
        }
    }

    private async Task<bool> CommitAsync(
        List<DeltaAdd> added, IReadOnlyList<StalePart> stale, StreamOrigin last, long? known, IReadOnlyList<ColumnSchema> columns, StreamReplay? replay, CancellationToken cancellationToken)
    {
        var isOurs = false;
        await services.Tables.CommitAsync(spec.Dataset, table =>
        {
            isOurs = table?.Transactions.GetValueOrDefault(IdOf(last))?.Version == known && stale.All(s => table?.Files.ContainsKey(s.File.Key) == true);
            return !isOurs ? null : new TableChange(replay is null ? "STREAMING UPDATE" : "REPLAY")
            {
                Added = added,
                Removed = [.. stale.Select(s => s.File).DistinctBy(f => f.Key)],
                Columns = added.Count == 0 ? null : Columns(columns),
                PartitionBy = table is null || table.Files.Count == 0 ? PartitionBy : null,
                Transactions = Transactions(last, isReplay: known is null && replay is not null),
            };
        }, cancellationToken);
        return isOurs;
    }

    private IReadOnlyList<string> PartitionBy => spec.By is { } by ? [by.Column] : [];

    private List<ColumnSchema> Columns(IReadOnlyList<ColumnSchema> columns) =>
        [.. ParquetCarrier.WithStoredNames(columns), .. spec.By is { } by ? [new ColumnSchema(by.Column, by.Word == "day" ? "DATE" : "VARCHAR")] : Array.Empty<ColumnSchema>()];

    // What earlier generations wrote of this partition, and the replay makes again.
    private async Task<IReadOnlyList<StalePart>> FindAsync(
        DeltaSnapshot? table, StreamOrigin origin, StreamReplay replay, CancellationToken cancellationToken)
    {
        var (since, found) = (replay.Since, new List<StalePart>());
        foreach (var file in table?.Files.Values.Where(f => SinkParts.MayHold(f, origin.Stream, since ?? long.MinValue, long.MaxValue)) ?? [])
        {
            foreach (var (index, part) in (await SinkParts.ReadAsync(services.Store, spec.Dataset, file, cancellationToken)).Index())
            {
                if (part.Place == origin.Place && part.Generation < origin.Generation && (since is null || part.Start >= since)
                    && (part.Generation >= replay.FirstGeneration || IsTotal(part.Start, part.End)))
                    found.Add(new StalePart(file, index, part));
            }
        }

        // A commit of rows without windows may hold some from before that time, which do not come again: it stays, as nothing may be lost.
        var reached = since is null || replay.IsExact
            ? null : found.Where(f => f.Part.Commit is not null).MinBy(f => f.Part.Commit)?.Part.Commit;
        return [.. found.Where(f => f.Part.Commit is null || f.Part.Commit != reached)];
    }

    // Windows that are given again with a higher revision, and the totals of a stream that had this name before: they are of one window without a start.
    private async Task<IReadOnlyList<StalePart>> FindCorrectedAsync(DeltaSnapshot? table, List<StreamOutput> outputs, CancellationToken cancellationToken)
    {
        var corrected = outputs.SelectMany(o => o.Windows ?? []).Where(w => w.Revision > 0 || IsTotal(w.Start, w.End)).Select(w => (w.Start, w.End)).ToHashSet();
        if (corrected.Count == 0 || table is null) return [];
        var (origin, found) = (outputs[0].Origin, new List<StalePart>());
        foreach (var file in table.Files.Values.Where(f => SinkParts.MayHold(f, origin.Stream, corrected.Min(c => c.Start), corrected.Max(c => c.Start))))
        {
            foreach (var (index, part) in (await SinkParts.ReadAsync(services.Store, spec.Dataset, file, cancellationToken)).Index())
            {
                var isOurs = part.Place == origin.Place || IsTotal(part.Start, part.End) && part.Generation < origin.Generation;
                if (isOurs && part.Commit is null && corrected.Contains((part.Start, part.End))) found.Add(new StalePart(file, index, part));
            }
        }

        return found;
    }

    private static bool IsTotal(long start, long end) => (start, end) == (0, 0);

    private async Task<List<DeltaAdd>> WriteAsync(IReadOnlyList<StreamOutput> outputs, TaskFolder folder, CancellationToken cancellationToken)
    {
        var rows = Rows(outputs);
        var added = new List<DeltaAdd>();
        // Windows go by their start, so that the rows of a folder are known before they are read; other rows go by a column.
        foreach (var group in rows.GroupBy(r => spec.By is { } by && context.IsWindowed ? by.Value(r.Part.Start) : null))
        {
            IReadOnlyList<OutputRows> all = [.. group];
            added.AddRange(await WriteAsync(all[0].Output.Columns, [.. all.GroupBy(r => r.Output).Select(FileOf)],
                group.Key, [.. all.Select(r => r.Part)], folder, cancellationToken));
        }

        return added;
    }

    private static ParquetFile FileOf(IGrouping<StreamOutput, OutputRows> rows)
    {
        var ranges = new List<(long First, long Last)>();
        foreach (var (_, first, part) in rows)
        {
            if (ranges.Count > 0 && ranges[^1].Last + 1 == first) ranges[^1] = (ranges[^1].First, first + part.Rows - 1);
            else ranges.Add((first, first + part.Rows - 1));
        }

        return new ParquetFile(rows.Key.File, Rows: ranges is [(0, var last)] && last == rows.Key.Rows - 1 ? null : ranges);
    }

    // Of a window that comes several times, the last revision alone.
    private static List<OutputRows> Rows(IReadOnlyList<StreamOutput> outputs)
    {
        var rows = new List<OutputRows>();
        var latest = new Dictionary<(long, long), int>();
        foreach (var output in outputs)
        {
            if (output.Windows is null)
            {
                if (output.Rows > 0) rows.Add(new OutputRows(output, 0, new SinkPart(output.Origin.Place, output.Origin.Generation, output.Enqueued, output.Enqueued, output.Rows, output.Origin.Commit)));
                continue;
            }

            foreach (var window in output.Windows)
            {
                if (latest.Remove((window.Start, window.End), out var before)) rows[before] = rows[before] with { Part = rows[before].Part with { Rows = 0 } };
                if (window.Rows == 0) continue;
                latest[(window.Start, window.End)] = rows.Count;
                rows.Add(new OutputRows(output, window.FirstRow, new SinkPart(output.Origin.Place, output.Origin.Generation, window.Start, window.End, window.Rows)));
            }
        }

        return [.. rows.Where(r => r.Part.Rows > 0)];
    }

    // Of files of which some parts go, the others are written anew.
    private async Task<List<DeltaAdd>> CutAsync(IReadOnlyList<StalePart> stale, TaskFolder folder, CancellationToken cancellationToken)
    {
        var added = new List<DeltaAdd>();
        foreach (var file in stale.GroupBy(s => s.File.Key).Select(g => (g.First().File, Gone: g.Select(s => s.Index).ToHashSet())))
        {
            var parts = await SinkParts.ReadAsync(services.Store, spec.Dataset, file.File, cancellationToken);
            var (ranges, kept, first) = (new List<(long First, long Last)>(), new List<SinkPart>(), 0L);
            foreach (var (index, part) in parts.Index())
            {
                if (!file.Gone.Contains(index) && part.Rows > 0)
                {
                    ranges.Add((first, first + part.Rows - 1));
                    kept.Add(part);
                }

                first += part.Rows;
            }

            if (kept.Count == 0) continue;
            var info = DatasetListing.ObjectOf(spec.Dataset, file.File);
            var footer = await services.Footers.ReadAsync(info, cancellationToken);
            var columns = footer.Columns.Select(c => new ColumnSchema(c.Name, c.Type)).ToList();
            var slice = new ParquetSlice(info.Container, info.Path, info.ETag, [.. columns.Select(c => c.Name)], [.. Enumerable.Range(0, footer.RowGroups.Count)]) { Deletes = file.File.DeletionVector };
            var local = await services.Fetcher.FetchAsync(slice, folder, cancellationToken);
            var rest = await WriteAsync(columns, [new ParquetFile(local.Path, Rows: ranges) { Deleted = local.Deleted }],
                file.File.PartitionValues, kept, folder, cancellationToken);
            added.AddRange(rest.Select(add => AddedRows.AsRewrite(add, file.File)));
        }

        return added;
    }

    private Task<IReadOnlyList<DeltaAdd>> WriteAsync(
        IReadOnlyList<ColumnSchema> columns, IReadOnlyList<ParquetFile> files, string? time, IReadOnlyList<SinkPart> parts, TaskFolder folder, CancellationToken cancellationToken) =>
        WriteAsync(columns, files, spec.By is { } by && context.IsWindowed ? new Dictionary<string, string?> { [by.Column] = time } : null, parts, folder, cancellationToken);

    private async Task<IReadOnlyList<DeltaAdd>> WriteAsync(
        IReadOnlyList<ColumnSchema> columns, IReadOnlyList<ParquetFile> files, IReadOnlyDictionary<string, string?>? partition, IReadOnlyList<SinkPart> parts, TaskFolder folder, CancellationToken cancellationToken)
    {
        // In the order of their writing, and never that of another host.
        var id = string.Create(CultureInfo.InvariantCulture, $"{(services.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks >> 7 & 0xFFFFFFFFFFFF:x12}-{Random.Shared.Next(100_000_000, int.MaxValue)}");
        var stored = DeltaTypes.StoredColumns(columns);
        var byColumn = partition is null && spec.By is not null;
        var target = folder.File(id);
        IReadOnlyList<WrittenFile> written;
        using (var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path }, services.Time))
        {
            session.AddTable(new TableSchema(Table, ParquetCarrier.WithStoredNames(columns)), files);
            session.Confine(byColumn ? target + Path.DirectorySeparatorChar : target);
            var values = string.Join(", ", ParquetCarrier.WithStoredNames(columns).Select(ValueOf));
            written = byColumn
                ? await session.WriteAsync(
                    $"SELECT {values}, {spec.PartitionSql} FROM {Table}",
                    [.. stored, new ColumnSchema(FolderColumn, "VARCHAR")], target, Compression, [FolderColumn], cancellationToken,
                        favorsSpeed: true)
                : await session.WriteAsync($"SELECT {values} FROM {Table}", stored, target, Compression, [], cancellationToken,
                    favorsSpeed: true);
        }

        var added = new List<DeltaAdd>();
        foreach (var (index, file) in written.Index())
        {
            var values = byColumn ? new Dictionary<string, string?> { [spec.By!.Column] = file.Partition[FolderColumn] } : partition ?? new Dictionary<string, string?>();
            var folders = PartitionFolders.Of(services.Store, spec.Dataset, values);
            // On Azure, Event Grid drops the upload notifications of paths with '.stream~'.
            var path = string.Create(CultureInfo.InvariantCulture,
                $"{spec.Dataset}/{folders}{context.Stream}.{parts[0].Place}.stream~{id}{index:D4}.parquet");
            await using var content = PortableFile.OpenRead(file.Path);
            var info = await services.Store.WriteAsync(DatasetFolders.Container, path, content, WriteCondition.None, cancellationToken);
            var add = DeltaFiles.Describe(
                spec.Dataset, info, await services.Footers.ReadAsync(info, cancellationToken), values.Select(v => (v.Key, v.Value)));
            var held = PartsOf(file, written.Count, parts);
            added.Add(await FileOrigin.TagAsync(services.Store, spec.Dataset, add, context.Stream, held.Min(p => p.Start), held.Max(p => p.Start), held, cancellationToken));
        }

        return added;
    }

    // A table stores timestamps with a time zone. The plain cast goes through ICU's calendar, even for UTC.
    private static string ValueOf(ColumnSchema column) => SqlText.Name(column.Name) is var name && column.Type == "TIMESTAMP"
        ? $"CASE WHEN isfinite({name}) THEN make_timestamptz(epoch_us({name})) ELSE CAST({name} AS TIMESTAMPTZ) END"
        : name;

    private string Compression => spec.Compression ?? DatasetSinkSpec.UsualCompression;

    // Rows that a column spreads over folders: each has some of every commit, and a replay that makes any of them again makes all.
    private static IReadOnlyList<SinkPart> PartsOf(WrittenFile file, int files, IReadOnlyList<SinkPart> parts) =>
        files == 1 ? parts : [parts[0] with { Start = parts.Min(p => p.Start), End = parts.Max(p => p.End), Rows = file.Rows, Commit = parts.Min(p => p.Commit) }];

    /// <summary>Some rows of an output.</summary>
    private sealed record OutputRows(StreamOutput Output, long First, SinkPart Part);

    /// <summary>A part of a file that goes.</summary>
    private sealed record StalePart(DeltaAdd File, int Index, SinkPart Part);
}

/// <summary>What sinks into datasets share.</summary>
/// <param name="Store">Where datasets are.</param>
/// <param name="Tables">Commits to them.</param>
/// <param name="Footers">Reads their files' footers.</param>
/// <param name="Fetcher">Reads their files.</param>
/// <param name="Time">The clock.</param>
/// <param name="Interval">How long outputs are gathered before they are committed together.</param>
internal sealed record DatasetSinkServices(
    IObjectStore Store, TableCommitter Tables, FooterReader Footers, ParquetFetcher Fetcher, TimeProvider Time, TimeSpan Interval)
{
    /// <summary>The setting of the interval; zero commits each output at once.</summary>
    public const string Setting = "PipelineStreamCommitInterval";

    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(10);

    /// <summary>The partitions whose upserts are worth waiting for.</summary>
    public WorkingPartitions Working { get; init; } = new(Time);

    /// <summary>The interval that is configured.</summary>
    /// <exception cref="StorageException">It makes no sense.</exception>
    public static TimeSpan IntervalOf(IConfiguration configuration) => configuration[Setting] is not { Length: > 0 } text ? Usual
        : text == "0" ? TimeSpan.Zero
        : Duration.TryParse(text, out var interval) && interval >= TimeSpan.Zero ? interval
        : throw new StorageException($"The setting {Setting} is '{text}'; it must be a duration such as 10s, or 0.");
}
