using System.Globalization;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Reads the results of jobs: a page of rows, for which no more of their files is fetched than it needs, or all of them as a file.</summary>
public sealed class JobResultReader(IObjectStore store, FooterReader footers, ParquetFetcher fetcher)
{
    /// <summary>Some rows of a job's output.</summary>
    /// <param name="output">The output.</param>
    /// <param name="top">How many rows at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="continuationToken">That of the page before; null for the first one.</param>
    /// <exception cref="StorageException">A file of the result is gone or was changed.</exception>
    /// <exception cref="SpecException">There is no such page.</exception>
    public async Task<JobResult> ReadAsync(JobOutput output, int top, CancellationToken cancellationToken, string? continuationToken = null)
    {
        long first = 0;
        if (continuationToken is not null && (!long.TryParse(continuationToken, NumberStyles.None, CultureInfo.InvariantCulture, out first) || first > output.Rows))
            throw new SpecException("",
                "The continuationToken does not belong to this result. Use the token from the previous page, or omit it to start over.",
                ProblemTypes.InvalidRequest);
        using var folder = TaskFolder.Create();
        var (files, skipped) = await FetchAsync(output, first, top, folder, cancellationToken);
        var rows = await OpenResult.ReadAsync(output.Columns, files, first - skipped, top, cancellationToken);
        var next = first + rows.Count;
        return new JobResult(output.Columns, rows, output.Rows, [.. output.Files.Select(f => $"{output.Container}/{f}")], next < output.Rows && rows.Count > 0 ? next.ToString(CultureInfo.InvariantCulture) : null);
    }

    /// <summary>All rows of a job's output, as a file.</summary>
    /// <param name="output">The output.</param>
    /// <param name="format">The file's format.</param>
    /// <param name="forExcel">For CSV: whether Excel is to open it.</param>
    /// <param name="top">How many rows at most; null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StorageException">A file of the result is gone or was changed.</exception>
    /// <exception cref="ConflictException">The format cannot hold the result.</exception>
    public Task<Stream> ExportAsync(JobOutput output, ResultFormat format, bool forExcel, long? top, CancellationToken cancellationToken) =>
        ExportAsync(output, format, forExcel, top, ExportLayout.Plain, cancellationToken);

    /// <summary>The same with the layout of a <c>COPY … TO</c>.</summary>
    internal async Task<Stream> ExportAsync(
        JobOutput output, ResultFormat format, bool forExcel, long? top, ExportLayout layout, CancellationToken cancellationToken)
    {
        var (files, rows) = (new List<ExportedFile>(), 0L);
        foreach (var path in output.AllFiles().TakeWhile(_ => rows < (top ?? long.MaxValue)))
        {
            var (file, footer) = await OpenAsync(output, path, cancellationToken);
            var slice = SliceOf(file, footer, [.. Enumerable.Range(0, footer.RowGroups.Count)]);
            files.Add(new ExportedFile(slice, footer, local => local.ToFile([], [])));
            rows += footer.Rows;
        }

        EnsureHasColumns(output);
        return await new ResultExport(fetcher, files, (folder, own) => OpenResult.Open(folder, output.Columns, own)) { Layout = layout }
            .OpenAsync(format, forExcel, top, cancellationToken);
    }

    private static void EnsureHasColumns(JobOutput output)
    {
        if (output.Columns.Count == 0)
            throw new StorageException("The list of the result's columns no longer exists, or is damaged. Submit the job again.");
    }

    private static ParquetSlice SliceOf(ObjectInfo file, ParquetFooter footer, IReadOnlyList<int> groups) =>
        new(file.Container, file.Path, file.ETag, [.. footer.Columns.Select(c => c.Name)], groups);

    // As many files and row groups as hold the rows, or one file without rows, by which the columns are known; and how many rows come before them.
    private async Task<(List<ParquetFile> Files, long Skipped)> FetchAsync(JobOutput output, long first, long top, TaskFolder folder, CancellationToken cancellationToken)
    {
        var files = new List<ParquetFile>();
        var (at, skipped) = (0L, first);
        var end = top > long.MaxValue - first ? long.MaxValue : first + top;
        try
        {
            foreach (var path in output.AllFiles().TakeWhile(_ => at < end))
            {
                var (file, footer) = await OpenAsync(output, path, cancellationToken);
                var groups = footer.RowGroups.Index().Where(g => at + g.Item.FirstRow < end && at + g.Item.FirstRow + g.Item.Rows > first).Select(g => g.Index).ToList();
                if (groups.Count > 0)
                {
                    if (files.Count == 0)
                        skipped = at + footer.RowGroups[groups[0]].FirstRow;
                    files.Add(await FetchAsync(file, footer, groups, folder, cancellationToken));
                }
                at += footer.Rows;
            }
            if (files.Count == 0)
            {
                var (file, footer) = await OpenAsync(output, output.Files[0], cancellationToken);
                files.Add(await FetchAsync(file, footer, [], folder, cancellationToken));
            }
            EnsureHasColumns(output);
            return (files, skipped);
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    private async Task<(ObjectInfo File, ParquetFooter Footer)> OpenAsync(JobOutput output, string path, CancellationToken cancellationToken)
    {
        var file = await store.FindAsync(output.Container, path, cancellationToken)
            ?? throw new StorageException(await WasTemporaryAsync()
                ? "This result was temporary. It was deleted when the command job that read it completed."
                : $"{output.Container}/{path} no longer exists, though the job wrote it. Submit the job again.");
        return (file, await footers.ReadAsync(file, cancellationToken));

        async Task<bool> WasTemporaryAsync() => output.Container == JobFiles.Results
            && await DistributedResult.FindAsync(store, path.Split('/')[0], cancellationToken) is { IsTemporary: true };
    }

    private async Task<ParquetFile> FetchAsync(ObjectInfo file, ParquetFooter footer, IReadOnlyList<int> groups, TaskFolder folder, CancellationToken cancellationToken)
    {
        var slice = SliceOf(file, footer, groups);
        return (await fetcher.FetchAsync(slice, folder, cancellationToken)).ToFile([], []);
    }
}
