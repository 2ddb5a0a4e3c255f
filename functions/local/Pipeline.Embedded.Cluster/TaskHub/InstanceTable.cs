using System.IO.Compression;
using Azure;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using DurableTask.Core;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Durable;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Copies instances without their histories out of and into the engine's table <c>HUBInstances</c>. The engine's own client cannot add an
/// instance that has ended, and creates a task hub where it finds none.
/// </summary>
internal sealed class InstanceTable
{
    // A property has at most 64 KB of UTF-16. A larger payload is a compressed blob, and the property its URL.
    private const int MaxPropertyLength = 30 * 1024;
    private const int ParallelWrites = 16;

    private readonly string _hubName;
    private readonly TableClient _table;
    private readonly BlobContainerClient _largeMessages;

    public InstanceTable(ClusterAccount account, string hubName)
    {
        var tables = account.CreateClients().Table;
        _hubName = hubName;
        _table = tables.CreateClient(tables.CreateOptions()).GetTableClient($"{hubName}Instances");
        _largeMessages = account.Blobs.GetBlobContainerClient($"{hubName.ToLowerInvariant()}-largemessages");
    }

    /// <summary>The instances that were created at or after a time; null if the account has no such task hub.</summary>
    public async Task<List<InstanceRow>?> ReadAsync(DateTimeOffset? createdFrom, CancellationToken ct)
    {
        var rows = new List<InstanceRow>();
        var filter = createdFrom is { } from ? TableClient.CreateQueryFilter($"CreatedTime ge {from}") : null;
        try
        {
            await foreach (var entity in _table.QueryAsync<TableEntity>(filter, cancellationToken: ct))
            {
                if (entity.GetString("Name") is not { } name || entity.GetDateTimeOffset("CreatedTime") is not { } created) continue;
                var status = EngineModels.Status(Enum.Parse<OrchestrationStatus>(entity.GetString("RuntimeStatus")));
                var (input, output) = (await LoadAsync(entity.GetString("Input"), ct), await LoadAsync(entity.GetString("Output"), ct));
                var hasFailed = status == OrchestrationRuntimeStatus.Failed;
                var version = entity.GetString("Version") ?? "";
                rows.Add(new InstanceRow(
                    new InstanceInfo(0, entity.PartitionKey, name, version, created.UtcDateTime, null, null, null),
                    status, (entity.GetDateTimeOffset("LastUpdatedTime") ?? created).UtcDateTime, input, hasFailed ? null : output,
                    entity.GetString("CustomStatus"), hasFailed ? EngineModels.Failure(output) : null));
            }
        }
        catch (RequestFailedException e) when (e.ErrorCode == "TableNotFound")
        {
            return null;
        }

        return rows;
    }

    /// <summary>Adds instances that have ended.</summary>
    public async Task WriteAsync(IEnumerable<InstanceRow> ended, CancellationToken ct)
    {
        await _table.CreateIfNotExistsAsync(ct);
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelWrites, CancellationToken = ct };
        await Parallel.ForEachAsync(ended, options, async (row, token) => await _table.UpsertEntityAsync(
            new TableEntity(row.Info.Id, "")
            {
                ["TaskHubName"] = _hubName,
                ["ExecutionId"] = Guid.NewGuid().ToString("N"),
                ["Name"] = row.Info.Name,
                ["Version"] = row.Info.Version,
                ["RuntimeStatus"] = row.Status.ToString(),
                ["CreatedTime"] = row.Info.CreatedAt,
                ["LastUpdatedTime"] = row.UpdatedAt,
                ["CompletedTime"] = row.UpdatedAt,
                ["CustomStatus"] = row.CustomStatus ?? "null",
                ["Input"] = await StoreAsync(row, "Input", row.Input, token),
                ["Output"] = await StoreAsync(
                    row, "Output", row.Failure is { } failure ? $"{failure.ErrorType}: {failure.ErrorMessage}" : row.Output, token),
            },
            TableUpdateMode.Replace, token));
    }

    private async Task<string?> LoadAsync(string? property, CancellationToken ct)
    {
        // The address may be the one by which another machine reaches the account.
        if (property?.StartsWith("http", StringComparison.Ordinal) != true || !Uri.TryCreate(property, UriKind.Absolute, out var url)
            || url.AbsolutePath.Split($"/{_largeMessages.Name}/", 2) is not [_, var name])
            return property;
        try
        {
            var blob = await _largeMessages.GetBlobClient(Uri.UnescapeDataString(name)).DownloadStreamingAsync(cancellationToken: ct);
            using var text = new StreamReader(Decompression.Gzip(blob.Value.Content));
            return await text.ReadToEndAsync(ct);
        }
        catch (RequestFailedException e) when (e.Status == 404)
        {
            // The instance is being purged.
            return null;
        }
    }

    private async Task<string?> StoreAsync(InstanceRow row, string property, string? payload, CancellationToken ct)
    {
        if (payload is not { Length: > MaxPropertyLength }) return payload;
        using var compressed = new MemoryStream();
        await using (var text = new StreamWriter(new GZipStream(compressed, CompressionLevel.Optimal, leaveOpen: true)))
            await text.WriteAsync(payload);
        await _largeMessages.CreateIfNotExistsAsync(cancellationToken: ct);
        var blob = _largeMessages.GetBlobClient($"{row.Info.Id}/restored-{property}.json.gz");
        await blob.UploadAsync(new BinaryData(compressed.ToArray()), overwrite: true, ct);
        return blob.Uri.GetLeftPart(UriPartial.Path);
    }
}
