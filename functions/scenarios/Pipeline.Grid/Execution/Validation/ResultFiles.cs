using System.Security.Cryptography;
using Pipeline.Grid.Applications;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Storage;

namespace Pipeline.Grid.Validation;

/// <summary>Reads the files of results, as far as they are what was reported.</summary>
internal sealed class ResultFiles(IObjectStore store)
{
    private const int MaxBatchUnits = 32;
    private const long MaxBatchBytes = 8 << 20;

    /// <summary>Splits units, in their order, into batches whose results can be in memory together.</summary>
    public static IEnumerable<List<T>> InBatches<T>(IEnumerable<T> items, Func<T, WorkUnit> unitOf)
    {
        var (batch, bytes) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            batch.Add(item);
            bytes += unitOf(item).Results.Sum(result => result.Bytes);
            if (batch.Count < MaxBatchUnits && bytes < MaxBatchBytes) continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }
        if (batch.Count > 0) yield return batch;
    }

    /// <returns>The bytes and what they say; null for what is no result: missing, not what was reported, or malformed.</returns>
    public async Task<(byte[] Bytes, ResultTable Table)?> TryReadAsync(IGridApplication application, JobRow job, WorkUnit unit, UnitResult result, CancellationToken cancellationToken)
    {
        var id = new ResultId(unit.JobId, job.Setup.Run, unit.Setup.Number, result.Ordinal);
        try
        {
            var bytes = result.Content ?? await StorageRetry.OnceAsync(() => DownloadAsync(id, result, cancellationToken));
            return bytes is null ? null : (bytes, application.Read(bytes));
        }
        catch (Exception e) when (e is ObjectNotFoundException or InvalidDataException)
        {
            return null;
        }
    }

    private async Task<byte[]?> DownloadAsync(ResultId id, UnitResult result, CancellationToken ct)
    {
        await using var file = await store.OpenReadAsync(GridFiles.Container, GridFiles.Result(id), ct);
        var bytes = new byte[result.Bytes];
        var hasReportedLength = await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct) == bytes.Length
            && await file.ReadAsync(new byte[1], ct) == 0;
        return hasReportedLength && Convert.ToHexStringLower(SHA256.HashData(bytes)) == result.Sha256 ? bytes : null;
    }
}
