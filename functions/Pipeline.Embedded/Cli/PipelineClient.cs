using System.Globalization;
using Pipeline.Client;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli;

/// <summary>The HTTP API as methods. Every answer that is not a success becomes a <see cref="CliException"/> with the exit code
/// that it stands for.</summary>
/// <param name="http">Its base address is the app's and ends with a slash; it carries the key.</param>
internal sealed partial class PipelineClient(HttpClient http) : Client.PipelineClient(http, new ClientFaults())
{
    /// <summary>A client for the app at <paramref name="url"/>.</summary>
    public static PipelineClient Create(Uri url, string? key, DelegatingHandler? signIn = null) => new(CreateHttp(url, key, signIn));

    /// <summary>Follows jobs, with the pauses that suit where the app is.</summary>
    public JobWatcher Watcher(TimeProvider time, bool isNear = false) => new(this, time, isNear ? TimeSpan.FromMilliseconds(100) : TimeSpan.FromSeconds(1));

    /// <summary>What feeds what.</summary>
    public Task<DataLineage.LineageView> GetLineageAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/lineage", null, CliJson.Default.LineageView, cancellationToken);

    /// <summary>The datasets, with which of them are copies.</summary>
    public Task<Storage.DatasetView[]> ListDatasetDetailsAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "api/datasets?details=1", null, CliJson.Default.DatasetViewArray, cancellationToken);

    /// <summary>Records of the audit log, newest first.</summary>
    /// <param name="top">How many.</param>
    /// <param name="before">Only those before this one; null for the newest.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task<AuditPage> GetAuditAsync(int top, long? before, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"api/audit?top={top}{(before is null ? "" : $"&before={before}")}"), null, CliJson.Default.AuditPage, cancellationToken);
}
