using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Compares an exported file with the version that its job wrote. The job's record says nothing about another version.</summary>
internal sealed class ExportedFileCheck(DatasetCatalog datasets)
{
    // External storage must not hold up the states of the app's own tables.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>The state of a file that is not known to be that version, with the reason; null for an unchanged file.</summary>
    public async Task<(LineageState State, string Detail)?> FindDoubtAsync(ExportVersion version, CancellationToken ct)
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limited.CancelAfter(s_timeout);
        try
        {
            if (await new ConnectionExports(datasets).FindAsync(version.File, limited.Token) is not { } found)
                return (LineageState.Missing, "The file was deleted or moved after the export.");
            return found.ETag == version.ETag ? null : (LineageState.Unknown, "The file was modified or replaced after the export.");
        }
        catch (StorageException e)
        {
            return (LineageState.Unknown, $"The file cannot be checked. {e.Message}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return (LineageState.Unknown, "The file cannot be checked: its storage has not responded.");
        }
    }
}
