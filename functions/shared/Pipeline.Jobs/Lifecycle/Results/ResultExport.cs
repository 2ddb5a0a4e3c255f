using System.Runtime.CompilerServices;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A Parquet file whose rows are exported.</summary>
/// <param name="Slice">All of its row groups.</param>
/// <param name="Footer">Its footer.</param>
/// <param name="ToFile">Adds its partition values to a fetched part of it.</param>
internal sealed record ExportedFile(ParquetSlice Slice, ParquetFooter Footer, Func<LocalSlice, ParquetFile> ToFile);

/// <summary>
/// Turns Parquet files into one file of a format while that is being read. Only one part, of a few row groups, is on the disk at a time.
/// </summary>
/// <param name="fetcher">Fetches row groups.</param>
/// <param name="files">The files, in their order.</param>
/// <param name="open">Opens fetched files as a table, which owns the folder.</param>
internal sealed class ResultExport(
    ParquetFetcher fetcher, IEnumerable<ExportedFile> files, Func<TaskFolder, IReadOnlyList<ParquetFile>, OpenResult> open)
{
    // As text, Parquet takes about ten times the room. Eight requests share the 0.8 GB of an instance on Azure.
    private const long MaxPartBytes = 8L << 20;
    private const long MaxPartRows = 500_000;

    private readonly Queue<(ExportedFile File, int Index)> _rowGroups =
        new(files.SelectMany(file => file.Slice.RowGroups.Select(index => (file, index))));

    private long? _rowsLeft;

    public ExportLayout Layout { get; init; } = ExportLayout.Plain;

    private bool IsOver => _rowGroups.Count == 0 || _rowsLeft <= 0;

    /// <summary>Converts the first part, so that most errors are known before a response starts. A later one is thrown by a read.</summary>
    /// <param name="format">The format.</param>
    /// <param name="forExcel">For CSV: whether Excel is to open it.</param>
    /// <param name="top">The max number of rows; null for all.</param>
    /// <param name="ct">Cancels the work, also that of later reads.</param>
    /// <exception cref="ConflictException">The format cannot hold the rows.</exception>
    public async Task<Stream> OpenAsync(ResultFormat format, bool forExcel, long? top, CancellationToken ct)
    {
        _rowsLeft = top;
        if (format == ResultFormat.Xlsx)
        {
            var deleted = _rowGroups.Select(group => group.File.Slice).Distinct().Sum(slice => slice.Deletes?.Cardinality ?? 0);
            Spreadsheet.EnsureHolds(Math.Min(top ?? long.MaxValue, _rowGroups.Sum(group => Of(group).Rows) - deleted));
        }

        var first = await WriteNextAsync(format, forExcel, isFirst: true, ct);
        return IsOver ? first : new JoinedStream(PartJoiner.JoinAsync(format, PartsAsync(first, format, forExcel, ct), ct), first);
    }

    private async IAsyncEnumerable<ResultStream> PartsAsync(
        ResultStream first, ResultFormat format, bool forExcel, [EnumeratorCancellation] CancellationToken ct)
    {
        await using (first) yield return first;
        while (!IsOver)
        {
            await using var part = await WriteNextAsync(format, forExcel, isFirst: false, ct);
            yield return part;
        }
    }

    private async Task<ResultStream> WriteNextAsync(ResultFormat format, bool forExcel, bool isFirst, CancellationToken ct)
    {
        var folder = TaskFolder.Create();
        IDisposable owner = folder;
        try
        {
            var fetched = new List<(ExportedFile File, ParquetSlice Slice, LocalSlice Local)>();
            foreach (var groups in TakeRowGroups(isWhole: format == ResultFormat.Xlsx).GroupBy(group => group.File, group => group.Index))
            {
                var slice = groups.Key.Slice with { RowGroups = [.. groups] };
                fetched.Add((groups.Key, slice, await fetcher.FetchAsync(slice, folder, ct)));
            }

            var table = open(folder, fetched.ConvertAll(one => one.File.ToFile(one.Local)));
            owner = table;
            table.Layout = Layout;
            var top = _rowsLeft;
            if (top is not null && _rowGroups.Count > 0) _rowsLeft -= await table.CountAsync(ct);
            var place = IsOver ? PartPlace.Whole : PartPlace.First;
            var part = await table.WritePartAsync(format, forExcel, top, isFirst ? place : PartPlace.Later, ct);
            owner = part;
            foreach (var (_, slice, local) in fetched) await fetcher.EnsureUnchangedAsync(slice, local, ct);
            return part;
        }
        catch
        {
            owner.Dispose();
            throw;
        }
    }

    // A workbook is one part, as it has few rows.
    private List<(ExportedFile File, int Index)> TakeRowGroups(bool isWhole)
    {
        var taken = new List<(ExportedFile, int)>();
        long bytes = 0, rows = 0, certainRows = 0;
        while (certainRows < (_rowsLeft ?? long.MaxValue) && _rowGroups.TryPeek(out var next))
        {
            var group = Of(next);
            bytes += group.Chunks.SelectMany(chunk => chunk.Ranges).Sum(range => range.Length);
            rows += group.Rows;
            if (!isWhole && taken.Count > 0 && (bytes > MaxPartBytes || rows > MaxPartRows)) break;
            certainRows += Math.Max(0, group.Rows - (next.File.Slice.Deletes?.Cardinality ?? 0));
            taken.Add(_rowGroups.Dequeue());
        }

        return taken;
    }

    private static ParquetRowGroup Of((ExportedFile File, int Index) group) => group.File.Footer.RowGroups[group.Index];
}

/// <summary>Where the rows of a part are in a file.</summary>
internal enum PartPlace
{
    Whole,
    First,
    Later,
}
