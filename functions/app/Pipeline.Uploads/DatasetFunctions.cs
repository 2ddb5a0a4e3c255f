using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>The HTTP API of datasets.</summary>
public sealed class DatasetFunctions(DatasetCatalog datasets, DatasetReader reader, DatasetWriter writer, DatasetRemover remover, FileParts parts, ImportReceipts receipts, Imports imports)
{
    // Larger work may outlast a request on Azure, so it runs in the background if the client can wait for that.
    private const long MaxInlineBytes = 256L << 20;
    private const long MaxInlineObjects = 2_000;

    /// <summary>Lists the datasets.</summary>
    [Function("ListDatasets")]
    [RequiresRole(Role.Reader)]
    [Query("details", "1: adds isCopy, and rows and updatedAt where a dataset's log has them.", 0, 1, 0)]
    [Answers(200, typeof(IReadOnlyList<DatasetView>))]
    public async Task<IActionResult> ListAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var hasDetails = Responses.Number(request.Query, "details", 0, 1) == 1;
        var catalog = datasets.ForStatement();
        var listed = await DatasetHealthViews.ListAsync(catalog, cancellationToken);
        return Responses.Ok(hasDetails ? await DatasetDetails.AddAsync(catalog, listed, cancellationToken) : listed);
    }

    /// <summary>Shows one dataset with its columns.</summary>
    [Function("GetDataset")]
    [RequiresRole(Role.Reader)]
    [Answers(200, typeof(DatasetView))]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy)]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) => Responses.Ok(await DatasetHealthViews.DescribeAsync(datasets, name, cancellationToken));

    /// <summary>Lists the files of a dataset.</summary>
    [Function("ListDatasetFiles")]
    [RequiresRole(Role.Reader)]
    [Query("top", "Maximum number of files.", 1, 100_000, 1_000)]
    [Answers(200, typeof(IReadOnlyList<DatasetFileView>))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> FilesAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/files")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await reader.FilesAsync(name, Responses.Top(request.Query, 1_000, 100_000), cancellationToken));

    /// <summary>Lists the versions of a dataset, newest first; a job reads one with "tables": { "t": { "dataset": "…", "version": 12 } }.</summary>
    [Function("GetDatasetHistory")]
    [RequiresRole(Role.Reader)]
    [Query("top", "Maximum number of versions.", 1, 1_000, 50)]
    [Answers(200, typeof(IReadOnlyList<DatasetVersionView>))]
    [MayFail(ProblemTypes.Policy)]
    public async Task<IActionResult> HistoryAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/history")] HttpRequest request,
        string name,
        CancellationToken cancellationToken) =>
            Responses.Ok(await datasets.HistoryAsync(name, Responses.Top(request.Query, 50, 1_000), cancellationToken));

    /// <summary>Deletes a dataset with all its versions and auxiliary files.</summary>
    [Function("DeleteDataset")]
    [RequiresRole(Role.Operator)]
    [Answers(202, Headers = [OperationFunctions.Location])]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> DeleteOrStartAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        await remover.EnsureIsNoStreamAsync(name, cancellationToken);
        if (client is not null && OperationFunctions.Threshold(request, MaxInlineObjects) is { } threshold
            && await remover.HasMoreAsync(name, (int)threshold, cancellationToken))
            return await OperationFunctions.StartAsync(request, client, new DatasetOperation(name), cancellationToken);
        return await DeleteAsync(request, name, cancellationToken);
    }

    /// <summary>Deletes a dataset within the request.</summary>
    public async Task<IActionResult> DeleteAsync(HttpRequest request, string name, CancellationToken cancellationToken)
    {
        await remover.RemoveAsync(name, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Deletes one data file or auxiliary file of a dataset.</summary>
    [Function("DeleteDatasetFile")]
    [RequiresRole(Role.Operator)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> DeleteFileAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}/files/{*path}")] HttpRequest request,
        string name,
        string path,
        CancellationToken cancellationToken)
    {
        await remover.RemoveFileAsync(name, FilePaths.Of(request, path), cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Returns the first rows of a dataset, or all of them as a file, which needs the role analyst.</summary>
    [Function("GetDatasetRows")]
    [RequiresRole(Role.Reader)]
    [Audited(AuditedAttribute.Read)]
    [Query("top", "Maximum number of rows.", 1, 1_000, 50)]
    [Query("format", ResultFile.AboutFormat, Words = typeof(ResultFormat))]
    [Query("excel", ResultFile.AboutExcel, 0, 1, 0)]
    [Answers(200, typeof(JobResult))]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy)]
    public async Task<IActionResult> RowsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/rows")] HttpRequest request,
        string name,
        CancellationToken cancellationToken)
    {
        if (ResultFile.FormatOf(request) is not { } format)
            return Responses.Ok(await reader.RowsAsync(name, Responses.Top(request.Query, 50, 1_000), cancellationToken));
        if (Caller.Of(request)?.Has(Role.Analyst) == false)
        {
            throw new SpecException(
                "", "Downloading a dataset requires the role Analyst; you have Reader. Ask the app's operator.", ProblemTypes.Forbidden);
        }

        var top = Responses.Number(request.Query, "top", 1);
        var warnings = await new TableHealth(datasets).WarnUserAsync(new DataUse("", [DataUse.Dataset(name)], []), cancellationToken);
        var file = await reader.ExportAsync(name, format, ResultFile.IsForExcel(request), top, cancellationToken);
        foreach (var warning in warnings ?? [])
            request.HttpContext.Response.Headers.Append(JobResult.WarningHeader, Uri.EscapeDataString(warning));
        return ResultFile.Answer(file, format, name);
    }

    /// <summary>Returns how much of a multipart upload has been received.</summary>
    [Function("GetDatasetParts")]
    [RequiresRole(Role.Submitter)]
    [Answers(200, typeof(PartsView))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> PartsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/datasets/{name}/parts/{sha256}")] HttpRequest request,
        string name,
        string sha256,
        CancellationToken cancellationToken) =>
        Responses.Ok(new PartsView(await parts.LengthAsync(name, sha256, cancellationToken)));

    /// <summary>Uploads one part of a file too large for one request. Finish with PUT /api/datasets/{name}/files/{path}?sha256=… without a body.</summary>
    [Function("UploadDatasetPart")]
    [RequiresRole(Role.Submitter)]
    [NotAudited("The whole file is recorded when it is complete.")]
    [Takes("application/octet-stream")]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> UploadPartAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/parts/{sha256}/{offset:long}")] HttpRequest request,
        string name,
        string sha256,
        long offset,
        CancellationToken cancellationToken)
    {
        await parts.WriteAsync(name, sha256, offset, request.Body, cancellationToken);
        return new NoContentResult();
    }

    /// <summary>Previews how a file would be imported, without storing it: the columns and their types, the first rows and the detected format.</summary>
    [Function("PreviewTable")]
    [RequiresRole(Role.Submitter)]
    [NotAudited("It stores nothing.")]
    [Query("path", "The file name, which determines the format.", Required = true)]
    [Query("partial", "1: the body is only the beginning of a text or JSON Lines file.", 0, 1, 0)]
    [Query("top", "Maximum number of rows.", 1, 1_000, 20)]
    [TakesTable]
    [Takes("application/octet-stream")]
    [BuffersBody]
    [Answers(200, typeof(TablePreview))]
    [MayFail(ProblemTypes.InvalidRequest)]
    public static async Task<IActionResult> PreviewAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/preview")] HttpRequest request,
        CancellationToken cancellationToken) =>
        Responses.Ok(await TablePreviews.ReadAsync(
            request.Query["path"].ToString(), request.Body, Responses.Number(request.Query, "partial", 0, 1) == 1, Responses.Top(request.Query, 20, 1_000), TakesTableAttribute.Read(request.Query), cancellationToken));

    /// <summary>Uploads one file atomically: Parquet, delimited text (CSV, TSV), JSON, Excel or Arrow, or a file that applications read by name.</summary>
    [Function("UploadDatasetFile")]
    [RequiresRole(Role.Submitter)]
    [Query("sha256", "The checksum of a file whose parts have been uploaded; the request then has no body.")]
    [Query("upload", UploadId.Description + " The file is added when that upload is completed.")]
    [Query("replace", "1: the upload will replace the dataset, so a text file is read only with its declared types.", 0, 1, 0)]
    [Query("log", "1: the file is of a Delta table whose log is uploaded next. It keeps its name, and only that log adds it.", 0, 1, 0)]
    [Query("overwrite", "For a raw file: 409 if it exists with other content, unless it has this ETag. Pass 'none' to overwrite nothing.")]
    [Query("wait",
        "1: the file is added only when the upload is completed. Always so once a job, a stream or a replacement has written the dataset.",
        0, 1, 0)]
    [TakesTerms]
    [TakesTable]
    [Takes("application/octet-stream")]
    [BuffersBody]
    [Answers(201, typeof(UploadedFile))]
    [Answers(202, Headers = [OperationFunctions.Location])]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> UploadAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = "api/datasets/{name}/files/{*path}")] HttpRequest request,
        string name,
        string path,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        path = FilePaths.Of(request, path);
        var upload = new FileReceiver(writer, parts, receipts, name, path, request.Query);
        if (upload.Sha256 is not { } sha256)
            return Responses.Ok(await upload.WriteAsync(request.Body, cancellationToken), StatusCodes.Status201Created);
        if (client is not null && OperationFunctions.Threshold(request, MaxInlineBytes) is { } threshold
            && await parts.LengthAsync(name, sha256, cancellationToken) > threshold)
            return await OperationFunctions.StartAsync(request, client, new DatasetOperation(name, path, upload.Query), cancellationToken);
        // Without a task hub there are no jobs.
        var file = await upload.AssembleAsync(canImport: client is not null, cancellationToken);
        await parts.RemoveAsync(name, sha256, cancellationToken);
        return Responses.Ok(file, StatusCodes.Status201Created);
    }

    /// <summary>Completes an upload: its files are added atomically. Large text files are imported by a job: 202 with its URL.</summary>
    [Function("CompleteDataset")]
    [RequiresRole(Role.Submitter)]
    [Query("upload", UploadId.Description + " Without it, the files that were uploaded without an id are added.")]
    [Query("replace", "1: the uploaded files replace all existing data in the dataset.", 0, 1, 0)]
    [Query("ifEmpty", "1: 409 if the dataset has rows at the commit, or files that wait for an import job. It needs an id.", 0, 1, 0)]
    [TakesTerms]
    [Answers(200, typeof(DatasetView))]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.InvalidRequest, ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> CompleteAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/datasets/{name}/complete")] HttpRequest request,
        string name,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var replace = Responses.Number(request.Query, "replace", 0, 1) == 1;
        var upload = UploadId.Read(request.Query);
        var terms = TakesTermsAttribute.Read(request.Query);
        if (Responses.Number(request.Query, "ifEmpty", 0, 1) == 1)
            return await CompleteIfEmptyAsync(name, upload, replace, terms, cancellationToken);
        // The blob trigger may not have noticed copied files yet.
        if (upload is null) await receipts.NoteNewAsync(name, cancellationToken);
        await receipts.ReleaseAsync(name, cancellationToken);
        if (client is not null && await HasWaitingFilesAsync(name, cancellationToken))
        {
            var hasOthers = await writer.Completer.CompleteAsync(name, upload, replace, cancellationToken, terms: terms) is not null;
            if (await imports.StartAsync(client, name, replace && !hasOthers, cancellationToken) is { } id) return JobsFunctions.Accepted(request, client, id, ImportJobKind.Name);
        }

        var commit = await writer.CompleteAsync(name, upload, replace, cancellationToken, terms: terms);
        return await CommitResponse.CreateAsync(commit?.Table, DescribeAsync, commit?.Summary);

        async Task<DatasetView> DescribeAsync()
        {
            var leftOut = upload is null ? await writer.Completer.DescribeLeftOutAsync(name, cancellationToken) : null;
            if (leftOut is not null)
            {
                // Their writer may have committed them with a marker.
                await new ArrivalLoader(datasets, writer.Tables, receipts).CommitAsync(name, cancellationToken);
                leftOut = await writer.Completer.DescribeLeftOutAsync(name, cancellationToken);
            }

            return await datasets.DescribeAsync(name, cancellationToken) with { LeftOut = leftOut };
        }
    }

    /// <summary>Aborts an upload: deletes its files, unless it has been completed.</summary>
    [Function("AbortUpload")]
    [RequiresRole(Role.Submitter)]
    [Answers(204)]
    [MayFail(ProblemTypes.InvalidRequest)]
    public async Task<IActionResult> AbortAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "api/datasets/{name}/uploads/{upload}")] HttpRequest request,
        string name,
        string upload,
        CancellationToken cancellationToken)
    {
        await writer.Completer.AbortAsync(name, UploadId.Check(upload), cancellationToken);
        return new NoContentResult();
    }

    private async Task<bool> HasWaitingFilesAsync(string name, CancellationToken ct)
    {
        if (await receipts.FindAsync(name, ct) is not { Count: > 0 } waiting) return false;
        var options = LoadOptions.Of(await datasets.Log.FindAsync(name, ct));
        return waiting.Any(one => !one.Note.IsCopy || !options.Ignores(one.File.Path));
    }

    private async Task<IActionResult> CompleteIfEmptyAsync(
        string name, string? upload, bool replace, UploadTerms terms, CancellationToken ct)
    {
        if (upload is null || replace)
            throw new SpecException("", "'ifEmpty' needs 'upload', and cannot be combined with 'replace'.", ProblemTypes.InvalidRequest);
        // An import job makes its own commit.
        if (await receipts.FindFirstWaitingAsync(name, ct) is { } file)
            throw new ConflictException($"'{file}' waits to be imported into the dataset. Choose another name, or append to it.");
        var commit = await writer.CompleteAsync(name, upload, replace, ct, ifEmpty: true, terms);
        return await CommitResponse.CreateAsync(commit?.Table, () => datasets.DescribeAsync(name, ct), commit?.Summary);
    }
}

/// <summary>What a dataset held when an upload to it was over; written to <c>jobs/uploads/{dataset}/{fingerprint}.json</c>.</summary>
/// <param name="Dataset">The dataset.</param>
/// <param name="Fingerprint">Derived from all its files and their versions: the same data, the same fingerprint.</param>
/// <param name="Files">How many Parquet files it has.</param>
/// <param name="Bytes">How many bytes they hold.</param>
internal sealed record UploadManifest(string Dataset, string Fingerprint, int Files, long Bytes);
