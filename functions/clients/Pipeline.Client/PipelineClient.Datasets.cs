using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Client;

public partial class PipelineClient
{
    // Below what any host takes in one request.
    internal const int MaxFileBytes = 64 << 20;

    // Azure ends a request after 230 seconds, in which a part takes 0.6 Mbit/s.
    private const int PartBytes = 16 << 20;

    /// <summary>Creates a dataset from a file, or adds the file to it, and waits until its rows are available. They replace those of an
    /// earlier file with the same name from the same folder; <see cref="DatasetView.Upload"/> says how many. If that came from another
    /// folder, the file is rejected: use <see cref="AppendAsync"/> or <see cref="OverwriteAsync"/>.</summary>
    /// <param name="dataset">The dataset's name.</param>
    /// <param name="file">A Parquet, CSV, TSV, JSON, Avro, Excel or Arrow file.</param>
    /// <param name="text">Options for parsing a text file; null to detect them.</param>
    /// <param name="replace">Whether the file replaces all existing files.</param>
    /// <param name="cancellationToken">Cancels the upload; no partial file is stored.</param>
    /// <exception cref="PipelineException">The app rejected the file; the message gives the reason.</exception>
    public Task<DatasetView> UploadAsync(
        string dataset, string file, TextOptions? text = null, bool replace = false, CancellationToken cancellationToken = default) =>
        UploadAsync(new DatasetUpload(dataset, text ?? TextOptions.None, replace), file, cancellationToken);

    /// <summary>Adds the rows of a file to a dataset, and keeps those of any earlier file with the same name.</summary>
    /// <inheritdoc cref="UploadAsync(string, string, TextOptions, bool, CancellationToken)"/>
    public Task<DatasetView> AppendAsync(
        string dataset, string file, TextOptions? text = null, CancellationToken cancellationToken = default) =>
        UploadAsync(new DatasetUpload(dataset, text ?? TextOptions.None) { Appends = true }, file, cancellationToken);

    /// <summary>Replaces the rows of any earlier file with the same name, wherever that came from.</summary>
    /// <inheritdoc cref="UploadAsync(string, string, TextOptions, bool, CancellationToken)"/>
    public Task<DatasetView> OverwriteAsync(
        string dataset, string file, TextOptions? text = null, CancellationToken cancellationToken = default) => UploadAsync(
        new DatasetUpload(dataset, text ?? TextOptions.None) { Terms = new() { OverwritesRows = true } }, file, cancellationToken);

    private async Task<DatasetView> UploadAsync(DatasetUpload upload, string file, CancellationToken cancellationToken)
    {
        upload = upload with { Terms = upload.Terms with { Folder = UploadTerms.IdOf(Path.GetDirectoryName(Path.GetFullPath(file))!) } };
        var sent = await SendFileAsync(upload, Path.GetFileName(file), file, _ => { }, cancellationToken).ConfigureAwait(false);
        var (view, job) = await CompleteUploadAsync(upload, cancellationToken).ConfigureAwait(false);
        if (job is null)
        {
            return sent.Hint is { } hint && view!.Upload is { } summary
                ? view with { Upload = summary with { Warnings = [hint, .. summary.Warnings] } } : view!;
        }

        var ended = await WaitAsync(job.Id, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (ended is not { Status: JobStatus.Completed, Output: { } output })
            throw new PipelineException(ended.Error?.Message ?? $"The import job {ended.Id} is {ended.Status}.");
        view = await GetDatasetAsync(upload.Dataset, cancellationToken).ConfigureAwait(false);
        return view with { Upload = UploadSummary.FromImport(output) };
    }

    /// <summary>Writes one file of a dataset, a large one in parts: an attempt goes on where an earlier one has ended.</summary>
    /// <param name="upload">The upload that the file belongs to.</param>
    /// <param name="path">The file's path in it.</param>
    /// <param name="file">The file here.</param>
    /// <param name="onBytes">Is told the bytes of every piece that has gone out.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<UploadedFile> SendFileAsync(
        DatasetUpload upload, string path, string file, Action<long> onBytes, CancellationToken cancellationToken)
    {
        // A link's own length is that of its target's path.
        var length = (File.ResolveLinkTarget(file, returnFinalTarget: true) as FileInfo ?? new FileInfo(file)).Length;
        if (length <= MaxFileBytes)
        {
            using var body = new FileUpload(file, 0, length, bytes => onBytes(bytes));
            return await UploadFileAsync(upload, path, body, null, cancellationToken).ConfigureAwait(false);
        }
        string sha256;
        var content = FileUpload.Open(file);
        await using (content.ConfigureAwait(false))
            sha256 = Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellationToken).ConfigureAwait(false));
        var gate = upload.PartGates.GetOrAdd(sha256, _ => new SemaphoreSlim(1));
        await gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await SendPartsAsync(upload, sha256, file, length, onBytes, cancellationToken).ConfigureAwait(false);
            return await UploadFileAsync(upload, path, null, sha256, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task SendPartsAsync(
        DatasetUpload upload, string sha256, string file, long length, Action<long> onBytes, CancellationToken cancellationToken)
    {
        var offset = await GetPartsAsync(upload.Dataset, sha256, cancellationToken).ConfigureAwait(false);
        onBytes(offset);
        for (; offset < length; offset += PartBytes)
        {
            using var part = new FileUpload(file, offset, Math.Min(PartBytes, length - offset), bytes => onBytes(bytes));
            await UploadPartAsync(upload.Dataset, sha256, offset, part, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lists all datasets.</summary>
    public Task<DatasetView[]> ListDatasetsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, "api/datasets", null, ClientJson.Default.DatasetViewArray, cancellationToken);

    /// <summary>Writes one file of a dataset.</summary>
    /// <param name="upload">The upload that the file belongs to.</param>
    /// <param name="path">The file's path in it, with <c>/</c> between folders.</param>
    /// <param name="file">Its bytes; null where they have been sent in parts.</param>
    /// <param name="sha256">The checksum of those parts.</param>
    /// <param name="cancellationToken">Gives up; the app keeps no partial file.</param>
    internal Task<UploadedFile> UploadFileAsync(
        DatasetUpload upload, string path, HttpContent? file, string? sha256, CancellationToken cancellationToken = default)
    {
        var own = sha256 is null ? [] : new[] { $"sha256={sha256}" }.AsEnumerable();
        if (upload.HasLog)
            own = own.Append("log=1");
        if (upload.Overwrites is { } etag)
            own = own.Append($"overwrite={Uri.EscapeDataString(etag)}");
        var query = Query([.. upload.ToQuery(), .. own, .. upload.Text.ToQuery()]);
        return SendLongAsync(
            HttpMethod.Put, FilePath(upload.Dataset, path) + query, file,
            (response, token) => ReadAsync(response, ClientJson.Default.UploadedFile, token), cancellationToken);
    }

    /// <summary>Shows what an upload would make of a file, or of the beginning of a text file.</summary>
    internal Task<TablePreview> PreviewAsync(string name, HttpContent file, TextOptions text, CancellationToken cancellationToken, bool isPartial = false) =>
        SendAsync(HttpMethod.Post, $"api/preview?{string.Join('&', text.ToQuery().Prepend($"path={Uri.EscapeDataString(name)}{(isPartial ? "&partial=1" : "")}"))}", file, ClientJson.Default.TablePreview, cancellationToken);

    /// <summary>How much of a file has arrived that is sent in parts.</summary>
    internal async Task<long> GetPartsAsync(string dataset, string sha256, CancellationToken cancellationToken = default) =>
        (await SendAsync(HttpMethod.Get, $"{DatasetPath(dataset)}/parts/{sha256}", null, ClientJson.Default.PartsView, cancellationToken).ConfigureAwait(false)).Length;

    /// <summary>Sends a part of a file.</summary>
    internal Task UploadPartAsync(string dataset, string sha256, long offset, HttpContent part, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Put, string.Create(CultureInfo.InvariantCulture, $"{DatasetPath(dataset)}/parts/{sha256}/{offset}"), part, cancellationToken);

    /// <summary>Completes an upload, which makes its data available.</summary>
    /// <returns>The dataset, or the job that imports the files.</returns>
    public Task<(DatasetView? Dataset, JobAccepted? Job)> CompleteUploadAsync(string dataset, bool replace = false, CancellationToken cancellationToken = default) =>
        CompleteUploadAsync(new DatasetUpload(dataset, TextOptions.None, replace) { Id = null }, cancellationToken);

    /// <summary>Deletes the files of an upload that will not be completed.</summary>
    internal Task AbortUploadAsync(DatasetUpload upload, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Delete, $"{DatasetPath(upload.Dataset)}/uploads/{upload.Id}", null, cancellationToken);

    /// <summary>Makes an earlier version of a dataset the latest, by a new commit.</summary>
    public Task<DatasetView> RestoreDatasetAsync(string dataset, long version, CancellationToken cancellationToken = default) => SendAsync(
        HttpMethod.Post, FormattableString.Invariant($"{DatasetPath(dataset)}/restore?version={version}"), null,
        ClientJson.Default.DatasetView, cancellationToken);

    /// <summary>Makes a dataset that Pipeline 1.0 wrote readable by other engines.</summary>
    public Task<DatasetView> RepairDatasetAsync(string dataset, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{DatasetPath(dataset)}/repair", null, ClientJson.Default.DatasetView, cancellationToken);

    /// <summary>Completes one upload.</summary>
    internal Task<(DatasetView? Dataset, JobAccepted? Job)> CompleteUploadAsync(
        DatasetUpload upload, CancellationToken cancellationToken) =>
        ExchangeAsync<(DatasetView?, JobAccepted?)>(
            HttpMethod.Post, $"{DatasetPath(upload.Dataset)}/complete{Query([.. upload.ToQuery()])}", null, async (response, token) =>
            response.StatusCode == HttpStatusCode.Accepted ? (null, await ReadAsync(response, ClientJson.Default.JobAccepted, token).ConfigureAwait(false)) : (await ReadAsync(response, ClientJson.Default.DatasetView, token).ConfigureAwait(false), null), cancellationToken);

    /// <summary>Gets a dataset, including its columns.</summary>
    public Task<DatasetView> GetDatasetAsync(string dataset, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, DatasetPath(dataset), null, ClientJson.Default.DatasetView, cancellationToken);

    /// <summary>Lists the files of a dataset.</summary>
    public Task<DatasetFileView[]> GetDatasetFilesAsync(string dataset, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, $"{DatasetPath(dataset)}/files?top=100000", null, ClientJson.Default.DatasetFileViewArray, cancellationToken);

    /// <summary>Lists the versions of a dataset, newest first.</summary>
    public Task<DatasetVersionView[]> GetDatasetHistoryAsync(string dataset, int top = 50, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"{DatasetPath(dataset)}/history?top={top}"), null, ClientJson.Default.DatasetVersionViewArray, cancellationToken);

    /// <summary>Deletes a dataset, or one of its files.</summary>
    public Task DeleteDatasetAsync(string dataset, string? path = null, CancellationToken cancellationToken = default) =>
        SendLongAsync(
            HttpMethod.Delete, path is null ? DatasetPath(dataset) : FilePath(dataset, path), null, (_, _) => Task.FromResult(true),
            cancellationToken);

    // The app may continue the request in the background. Its operation then returns 202 until it has the response.
    private async Task<T> SendLongAsync<T>(
        HttpMethod method, string path, HttpContent? body, Func<HttpResponseMessage, CancellationToken, Task<T>> read,
        CancellationToken cancellationToken)
    {
        var (result, operation) = await ExchangeAsync(method, path, body, ReadOrFollowAsync, cancellationToken, prefersAsync: true)
            .ConfigureAwait(false);
        while (operation is not null)
        {
            (result, operation) = await ExchangeAsync(
                HttpMethod.Get, $"api/operations/{operation}", null, ReadOrFollowAsync, cancellationToken).ConfigureAwait(false);
        }
        return result!;

        async Task<(T? Result, string? Operation)> ReadOrFollowAsync(HttpResponseMessage response, CancellationToken token) =>
            response is { StatusCode: HttpStatusCode.Accepted, Headers.Location.OriginalString: { } location }
                ? (default, Segment(location[(location.LastIndexOf('/') + 1)..], "operation id"))
                : (await read(response, token).ConfigureAwait(false), null);
    }

    private protected string DatasetPath(string name) => $"api/datasets/{Segment(name, "dataset name")}";

    private static string Query(string[] parameters) => parameters.Length == 0 ? "" : $"?{string.Join('&', parameters)}";

    private string FilePath(string dataset, string path) => $"{DatasetPath(dataset)}/files/{string.Join('/', path.Split('/').Select(Uri.EscapeDataString))}";
}
