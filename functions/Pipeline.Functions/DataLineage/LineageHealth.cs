using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Gives the nodes of a lineage the health that queries and the API report.</summary>
internal sealed class LineageHealth(DatasetCatalog datasets)
{
    private readonly TableHealth _health = new(datasets);

    public async Task<LineageNode> AddToAsync(LineageNode node, CancellationToken ct)
    {
        if (node is { Kind: "external", State: LineageState.Unknown, JobId: { } job }) return await OfExportAsync(node, job, ct);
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
        try
        {
            if (await ExportState.FindAsync(datasets.Store, jobId, ct) is not { } export) return node;
            if (ExportDownload.IsInRole) node = node with { Artifact = export.Written?.Name() };
            if (export.Reads.Count == 0) return node;
            var (issues, hasChanged) = await _health.CheckExportAsync(export, ct);
            if (hasChanged == true) node = node with { State = LineageState.Stale, Detail = "A source has changed since the export." };
            else if (hasChanged == false) node = node with { State = LineageState.Fresh };
            return await WithIssuesAsync(node, issues, ct);
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            return node; // The node of the table that cannot be read has the reason.
        }
    }
}
