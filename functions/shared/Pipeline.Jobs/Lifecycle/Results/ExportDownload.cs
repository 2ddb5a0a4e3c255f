using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Reads the file of a COPY TO back through its connection. The app keeps no copy, which an erasure could not search.</summary>
internal sealed class ExportDownload(DatasetCatalog datasets)
{
    /// <summary>Whether the caller has the role for downloads. An exported file has the rows of datasets.</summary>
    public static bool IsInRole => Caller.Current?.Has(Role.Analyst) != false;

    /// <summary>Opens the version of a file that a job has written.</summary>
    /// <exception cref="SpecException">The caller lacks the role.</exception>
    /// <exception cref="DataPolicyException">The caller may not query the file.</exception>
    /// <exception cref="ConflictException">The file was deleted or modified.</exception>
    public async Task<Stream> OpenAsync(string jobId, WrittenExport exported, CancellationToken ct)
    {
        if (!IsInRole)
        {
            throw new SpecException("",
                "Downloading an exported file requires the role Analyst; you have Reader. Ask the app's operator.", ProblemTypes.Forbidden);
        }

        var file = exported.Name;
        // The right to see the job is not enough: S3 reports the ETag after the upload, when another export may have replaced the file.
        await datasets.Access.EnsureAsync(DataUse.Dataset($"{file}"), Privilege.Select, ct);
        var exports = new ConnectionExports(datasets);
        var current = await exports.FindAsync(file, ct);
        var status = exported.StatusOf(current);
        return status == ExportedFileStatus.Unchanged ? exports.Open(file, current!) : throw new ConflictException(
            $"'{file}' was {WrittenExport.DescribeChange(status)} after job '{jobId}' wrote it. "
            + "A submitter can run the job again, for the current rows.");
    }
}
