using Microsoft.AspNetCore.Http;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>Stores one uploaded file, from a request's body or from its parts.</summary>
internal sealed class FileReceiver(
    DatasetWriter writer, FileParts parts, ImportReceipts receipts, string dataset, string name, IQueryCollection query)
{
    private readonly string _path = PathOf(name, query);

    private readonly UploadOptions _options = new(TakesTableAttribute.Read(query), Responses.Number(query, "wait", 0, 1) == 1, null)
    {
        Id = UploadId.Read(query),
        Terms = TakesTermsAttribute.Read(query),
        Replaces = Responses.Number(query, "replace", 0, 1) == 1,
        AwaitsLog = Responses.Number(query, "log", 0, 1) == 1,
        Overwrites = query["overwrite"].ToString() is { Length: > 0 } etag ? etag : null,
    };

    /// <summary>The checksum of the file if it came in parts; otherwise null.</summary>
    public string? Sha256 => query["sha256"].ToString() is { Length: > 0 } sha256 ? sha256 : null;

    /// <summary>The request's query without the caller's key.</summary>
    public string Query => QueryString.Create(query.Where(pair => !pair.Key.Equals("code", StringComparison.OrdinalIgnoreCase))).ToString();

    /// <summary>Stores a file that is the body of a request.</summary>
    public Task<UploadedFile> WriteAsync(Stream body, CancellationToken cancellationToken) =>
        DescribeAsync(options => writer.WriteAsync(dataset, _path, body, options, cancellationToken), cancellationToken);

    /// <summary>Stores a file from its parts, which the caller then removes.</summary>
    /// <param name="canImport">Whether a job can convert a text file when the upload is completed.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <exception cref="SpecException">The parts do not have the checksum; they are removed.</exception>
    public async Task<UploadedFile> AssembleAsync(bool canImport, CancellationToken cancellationToken)
    {
        await using var whole = await parts.OpenAsync(dataset, Sha256!, cancellationToken);
        try
        {
            var path = await DatasetWriter.FreePathAsync(writer.Catalog.Relations, dataset, _path, _options, cancellationToken);
            if (!canImport || !TableFile.Is(path))
            {
                return await DescribeAsync(
                    options => writer.WriteLargeAsync(dataset, path, whole, options, cancellationToken), cancellationToken);
            }

            var note = new WaitingFile(_options.Text, _options.IsHeld) { Terms = _options.Terms };
            await receipts.ExpectAsync(DatasetWriter.TargetOf(dataset, path), note, cancellationToken);
            return await DescribeAsync(_ => writer.KeepAsync(dataset, path, whole, cancellationToken), cancellationToken);
        }
        catch (InvalidDataException e)
        {
            await parts.RemoveAsync(dataset, Sha256!, cancellationToken);
            throw new SpecException("",
                $"The parts of '{name}' could not be assembled: {e.Message} Upload them again.", ProblemTypes.InvalidRequest);
        }
    }

    // An option for tables says that a .txt file is one, and a variable that a NetCDF file is.
    private static string PathOf(string name, IQueryCollection query)
    {
        var path = TakesTableAttribute.Read(query).ToQuery().Any() ? TxtFiles.AsTable(name) : name;
        if (query.ContainsKey("variable")) path = TableFile.AsTable(path);
        return Responses.Number(query, "append", 0, 1) == 1 ? AppendedPath(path, query) : path;
    }

    // The upload's id makes the name unique, and the same in each attempt.
    private static string AppendedPath(string path, IQueryCollection query)
    {
        if (UploadId.Read(query) is not { } id || Responses.Number(query, "replace", 0, 1) == 1)
            throw new SpecException("", "'append' needs an 'upload' id, and excludes 'replace'.", ProblemTypes.InvalidRequest);
        if (DatasetFolders.IsFileByName(path) || path.Split('/').Contains(DeltaPath.Log))
            throw new SpecException("", $"Cannot append '{path}', which is found by its name.", ProblemTypes.InvalidRequest);
        return DatasetUploads.WithId(path, id);
    }

    private async Task<UploadedFile> DescribeAsync(Func<UploadOptions, Task<ObjectInfo>> write, CancellationToken cancellationToken)
    {
        string? hint = null;
        IReadOnlyList<string>? columns = null;
        UploadSummary? summary = null;
        try
        {
            var file = await write(_options with
            {
                OnHint = found => hint = hint is null ? found : $"{hint} {found}",
                OnColumns = names => columns = names,
                OnAdded = added => summary = added,
            });
            await receipts.NoteRawAsync(file, cancellationToken);
            return new UploadedFile(file.Container, file.Path, file.Length, file.ETag, file.LastModified, hint)
            {
                Columns = columns,
                Upload = summary,
            };
        }
        catch (ConditionFailedException) when (_options.Overwrites is not null)
        {
            throw new ConflictException($"The app already has a file '{dataset}/{name}' with other content.");
        }
    }
}
