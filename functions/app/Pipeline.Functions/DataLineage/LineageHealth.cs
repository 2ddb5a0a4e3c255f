using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Gives the nodes of a lineage the health that queries and the API report.</summary>
internal sealed class LineageHealth(DatasetCatalog datasets, TimeProvider time)
{
    private const string SourceChanged = "A source has changed since the export.";

    private readonly TableHealth _health = new(datasets);
    private readonly ExportedFileCheck _files = new(datasets, time);

    public async Task<LineageNode> AddToAsync(LineageNode node, CancellationToken ct)
    {
        if (node.ExportedBy is { } job) return await OfExportAsync(node, job, ct);
        if (node.Id != DataUse.Dataset(node.Name) || node is { State: LineageState.Missing } or { Kind: "external" }) return node;
        return await WithIssuesAsync(node, await _health.FindThroughViewsAsync(node.Name, ct), ct);
    }

    // The lineage has the more exact reason for being stale or having failed. The job of a rejected file fails, but its table does not.
    private async Task<LineageNode> WithIssuesAsync(LineageNode node, List<HealthIssue> issues, CancellationToken ct)
    {
        if (issues.Count == 0) return node;
        var state = Enum.Parse<LineageState>($"{HealthIssue.StateOf(node.Name, issues)}");
        node = node with { Warnings = await _health.DescribeAsync(issues, ct) };
        var isKnown = node.State == state || node.State == LineageState.Running
            || (node.State == LineageState.Failed && state != LineageState.Degraded);
        return isKnown ? node : node with { State = state, Detail = node.Warnings[0] };
    }

    private async Task<LineageNode> OfExportAsync(LineageNode node, string jobId, CancellationToken ct)
    {
        // A later job that has failed, or that still runs, has given the node its state.
        var hasState = node.State != LineageState.Unknown;
        string? doubt = null;
        try
        {
            if (await ExportState.FindAsync(datasets.Store, jobId, ct) is not { } export) return node;
            if (export.File is { } file)
            {
                (var status, doubt) = await _files.CheckAsync(file, ct);
                var download = doubt is null && ExportDownload.IsInRole ? new LineageDownload(jobId, file.Artifact()) : null;
                node = node with { File = node.File! with { Status = status }, Download = download };
            }

            if (!hasState && export.Reads.Count > 0) node = await WithSourcesAsync(node, export, ct);
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            // The node of the table that cannot be read has the reason.
        }

        return hasState || doubt is null ? node : WithDoubt(node, doubt);
    }

    // A file that may have changed is never fresh, but a problem of its sources remains one.
    private static LineageNode WithDoubt(LineageNode node, string doubt) => node switch
    {
        { File.Status: ExportedFileStatus.Missing } => node with { State = LineageState.Missing, Detail = doubt, Warnings = null },
        { State: LineageState.Fresh or LineageState.Unknown } => node with { State = LineageState.Unknown, Detail = doubt },
        _ => node with { Detail = $"{node.Detail} {doubt}" },
    };

    private async Task<LineageNode> WithSourcesAsync(LineageNode node, ExportState export, CancellationToken ct)
    {
        var (issues, hasChanged) = await _health.CheckExportAsync(export, ct);
        if (hasChanged != true)
            return await WithIssuesAsync(hasChanged is null ? node : node with { State = LineageState.Fresh }, issues, ct);
        node = await WithIssuesAsync(node with { State = LineageState.Stale, Detail = SourceChanged }, issues, ct);
        // A worse state must not hide that the file also lacks the latest rows.
        return node.Detail == SourceChanged ? node : node with { Detail = $"{SourceChanged} {node.Detail}" };
    }
}
