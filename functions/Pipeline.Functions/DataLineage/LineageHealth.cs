using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Gives the nodes of a lineage the health that queries and the API report.</summary>
internal sealed class LineageHealth(DatasetCatalog datasets)
{
    private const string SourceChanged = "A source has changed since the export.";

    private readonly TableHealth _health = new(datasets);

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
        try
        {
            if (await ExportState.FindAsync(datasets.Store, jobId, ct) is not { } export) return node;
            // A later job that has failed, or that still runs, has given the node its state.
            var hasState = node.State != LineageState.Unknown;
            if (export.Written is { } version)
            {
                if (await new ExportedFileCheck(datasets).FindDoubtAsync(version, ct) is var (state, detail))
                    return hasState ? node : node with { State = state, Detail = detail };
                if (ExportDownload.IsInRole) node = node with { Download = new LineageDownload(jobId, version.Name()) };
            }

            return hasState || export.Reads.Count == 0 ? node : await WithSourcesAsync(node, export, ct);
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            return node; // The node of the table that cannot be read has the reason.
        }
    }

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
