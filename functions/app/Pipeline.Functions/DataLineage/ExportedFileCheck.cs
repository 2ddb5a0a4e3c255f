using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Compares the exported files of one lineage with what their jobs wrote.</summary>
internal sealed class ExportedFileCheck(DatasetCatalog datasets, TimeProvider time)
{
    /// <summary>External storage must not hold up the states of the app's own tables for longer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private const string NoResponse = "The file cannot be checked: its storage has not responded.";

    // A connection's other files do not wait for the timeout again.
    private readonly ConcurrentDictionary<string, bool> _unresponsive = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>A file's status, and the reason unless the file is unchanged.</summary>
    public async Task<(ExportedFileStatus Status, string? Reason)> CheckAsync(WrittenExport file, CancellationToken ct)
    {
        if (_unresponsive.ContainsKey(file.Name.Connection)) return (ExportedFileStatus.Unreachable, NoResponse);
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            var status = file.StatusOf(await new ConnectionExports(datasets).FindAsync(file.Name, limited.Token));
            return status == ExportedFileStatus.Unchanged ? (status, null)
                : (status, $"The file was {WrittenExport.DescribeChange(status)} after the export.");
        }
        catch (StorageException e)
        {
            return (ExportedFileStatus.Unreachable, $"The file cannot be checked. {e.Message}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            _unresponsive[file.Name.Connection] = true;
            return (ExportedFileStatus.Unreachable, NoResponse);
        }
    }
}
