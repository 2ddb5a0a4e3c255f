using System.Collections.Concurrent;
using System.Globalization;
using Pipeline.Client;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Sends local files to an app: Parquet files as a dataset, whose upload it closes when all of them are there, or a file that programs read by
/// name.</summary>
internal sealed class DatasetUploader(PipelineClient client, TextOptions? text = null)
{
    // A few at once hide the latency of each request; more would only compete for the same line.
    private const int FilesAtOnce = 4;

    private const int MostHints = 20;

    /// <summary>The columns of the files that a glob matched before; null if there are none.</summary>
    public IReadOnlyList<string>? EarlierColumns { get; init; }

    /// <inheritdoc cref="DatasetUpload.Appends"/>
    public bool Appends { get; init; }

    /// <summary>What the user has decided. The files' folder is added to it.</summary>
    public UploadTerms Terms { get; init; } = UploadTerms.None;

    /// <summary>Gives <see cref="DatasetUpload.Overwrites"/> for a raw file.</summary>
    public Func<LocalDataset.DataFile, string?>? Overwrites { get; init; }

    /// <summary>Receives each file that the app has accepted.</summary>
    public Action<LocalDataset.DataFile, UploadedFile>? OnSent { get; init; }

    /// <summary>Uploads the files, shows how far it is, writes the marker that makes them usable, and tells what in them may not be meant so.</summary>
    /// <exception cref="CliException">A file is too large, cannot be read, or was refused.</exception>
    public Task<DatasetView> UploadAsync(LocalDataset local, string dataset, CliContext context, bool replace = false)
    {
        NetCdfSync.EnsureStackable(local, text ?? TextOptions.None);
        var upload = new DatasetUpload(dataset, text ?? TextOptions.None, replace)
        {
            Appends = Appends,
            Terms = Terms with { Folder = UploadTerms.IdOf(local.RootIn(context.Environment.WorkingFolder)) },
        };
        if (local.Files.Any(file => file.IsLog))
        {
            upload = !Appends ? upload with { Id = null, HasLog = true, Terms = UploadTerms.None }
                : throw new CliException(CliFault.InvalidInput(
                    $"{local.Source} is a Delta table, whose log decides its rows.", "Upload it as another dataset, and INSERT its rows."));
        }

        return UploadAsync(local, upload, context, (progress, hints) => CloseAsync(upload, progress, hints, context.Interrupted));
    }

    /// <summary>Uploads files that programs read by name, and shows how far it is.</summary>
    /// <returns>The names by which specs refer to them, one per line.</returns>
    /// <exception cref="CliException">The file is too large, cannot be read, or was refused.</exception>
    public Task<string> UploadFileAsync(LocalDataset local, string dataset, CliContext context) =>
        UploadAsync(local, new DatasetUpload(dataset, TextOptions.None) { Id = null }, context,
            (_, _) => Task.FromResult(string.Join('\n', local.Files.Select(file => $"{dataset}/{AsIsFiles.PlainPath(file.Path)}"))));

    private async Task<T> UploadAsync<T>(
        LocalDataset local, DatasetUpload upload, CliContext context, Func<IProgress<ProgressStep>, ConcurrentQueue<string>, Task<T>> close)
    {
        var (dataset, hints) = (upload.Dataset, new ConcurrentQueue<string>());
        // Before the first byte goes out: half a dataset helps nobody.
        try
        {
            ObjectName.CheckSegment(dataset);
        }
        catch (InvalidObjectNameException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Message, "A dataset name may contain only letters, digits, '-' and '_'."), e);
        }
        try
        {
            return await context.Progress.ShowAsync(
                new ProgressStep(
                    Label(dataset), $"{Shown.Count(local.Files.Count, "file")}, {ByteSize.Format(local.Bytes)} from {local.Source}", 0),
                async progress =>
                {
                    await SendOrAbortAsync(local, upload, progress, hints, context.Interrupted);
                    return await close(progress, hints);
                });
        }
        catch (OperationCanceledException e) when (context.Interrupted.IsCancellationRequested)
        {
            throw new CliException(CliFault.Interrupted($"Interrupted; the upload of '{dataset}' is incomplete.", "Run it again."), e);
        }
        finally
        {
            // They often explain why a file was rejected.
            foreach (var hint in hints.Take(MostHints)) context.Note(hint);
            if (hints.Count > MostHints) context.Note($"{Shown.Count(hints.Count - MostHints, "more file")} like these.");
        }
    }

    private async Task SendOrAbortAsync(
        LocalDataset local, DatasetUpload upload, IProgress<ProgressStep> progress, ConcurrentQueue<string> hints,
        CancellationToken cancellationToken)
    {
        try
        {
            await SendAsync(local, upload, progress, hints, cancellationToken);
        }
        catch (Exception e) when (e is CliException or OperationCanceledException && upload.Id is not null
            && (local.Files.Count > 1 || local.IsGlob))
        {
            // If this fails too, the files stay invisible, and a table's daily cleanup deletes them.
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(10));
            await client.AbortUploadAsync(upload, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    // Of large texts, the app makes rows in a job.
    private async Task<DatasetView> CloseAsync(
        DatasetUpload upload, IProgress<ProgressStep> progress, ConcurrentQueue<string> hints, CancellationToken cancellationToken)
    {
        var (view, job) = await client.CompleteUploadAsync(upload, cancellationToken);
        if (job is null) return view!;
        var ended = await client.Watcher(TimeProvider.System).WatchAsync(job.Id, seen => progress.Report(ProgressStep.Of(seen)), cancellationToken);
        foreach (var warning in ended.Output?.Warnings ?? []) hints.Enqueue(Shown.Text(warning));
        if (ended is not { Status: JobStatus.Completed, Output: { } output }) throw new CliException(CliFault.JobFailed(ended));
        var summary = UploadSummary.FromImport(output) with { Warnings = [] };
        try
        {
            return await client.GetDatasetAsync(upload.Dataset, cancellationToken) with { Upload = summary };
        }
        catch (CliException e) when (e.Fault.Status >= 500)
        {
            hints.Enqueue("The import has committed, but the dataset cannot be read now. The figures are those of the new files.");
            return new DatasetView(upload.Dataset, output.FileCount, output.Bytes, []) { Upload = summary };
        }
    }

    private async Task<DatasetView?> FindAsync(string dataset, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetDatasetAsync(dataset, cancellationToken);
        }
        catch (CliException e) when (e.Fault.Status is 400 or 404)
        {
            return null;
        }
    }

    private async Task SendAsync(LocalDataset local, DatasetUpload upload, IProgress<ProgressStep> progress, ConcurrentQueue<string> hints,
        CancellationToken cancellationToken)
    {
        var filesDone = 0;
        long bytesDone = 0;
        var total = local.Bytes;
        var gate = new Lock();
        ConcurrentBag<(string, IReadOnlyList<string>)> columns = EarlierColumns is null ? [] : [("the earlier files", EarlierColumns)];
        await CheckHistoryAsync(local, upload, cancellationToken);
        await Parallel.ForEachAsync(local.Files.Where(f => !f.IsLog), new ParallelOptions { MaxDegreeOfParallelism = FilesAtOnce, CancellationToken = cancellationToken }, async (file, token) => await OneAsync(file, token));
        // The log of a table comes last, and in its order: no version may name files that are not there yet.
        foreach (var file in local.Files.Where(f => f.IsLog)) await OneAsync(file, cancellationToken);
        if (local.IsGlob) GlobColumns.Check(local.Source, columns);

        async Task OneAsync(LocalDataset.DataFile file, CancellationToken token)
        {
            try
            {
                var sent = await client.SendFileAsync(
                    upload with { Overwrites = Overwrites?.Invoke(file) }, file.Path, file.FullPath, bytes => Report(bytes, 0), token);
                OnSent?.Invoke(file, sent);
                if (sent.Columns is { Count: > 0 } names) columns.Add((file.Path, names));
                if (sent.Hint is { } hint) hints.Enqueue($"{Shown.Text(file.Path)}: {Shown.Text(hint)}");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CliException(CliFault.InvalidInput($"Cannot read {file.Path} in {local.Source}: {e.Message}"), e);
            }
            Report(0, 1);
        }

        void Report(long bytes, int files)
        {
            lock (gate)
            {
                bytesDone += bytes;
                filesDone += files;
                progress.Report(new ProgressStep(
                    Label(upload.Dataset),
                    string.Create(CultureInfo.InvariantCulture,
                        $"{filesDone} of {local.Files.Count} files, {ByteSize.Format(bytesDone)} of {ByteSize.Format(total)}"),
                    total == 0 ? null : Math.Min(1, (double)bytesDone / total)));
            }
        }
    }

    // The files of a Delta table belong to no upload that could be aborted. So a commit that the dataset should have already is sent
    // first: the app rejects it if it differs, and no data file has arrived by then.
    private async Task CheckHistoryAsync(LocalDataset local, DatasetUpload upload, CancellationToken cancellationToken)
    {
        if (!local.Files.Any(file => file.IsLog)) return;
        var dataset = await FindAsync(upload.Dataset, cancellationToken);
        var stored = dataset?.DeltaVersion ?? dataset?.Version;
        var commits = local.Files.Where(file => DeltaPath.Parse($"/{file.Path}") is { IsCheckpoint: false } log && log.Version <= stored);
        if (commits.MaxBy(file => file.Path, StringComparer.Ordinal) is { } last)
            await client.SendFileAsync(upload, last.Path, last.FullPath, _ => { }, cancellationToken);
    }

    private static string Label(string dataset) => $"Uploading {Shown.Text(dataset)}";
}
