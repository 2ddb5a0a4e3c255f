using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Pipeline.Embedded.Triggers;

namespace Pipeline.Embedded.Cluster;

/// <summary>
/// Trigger state in blobs, so that it moves with the lease. A receipt is an empty blob with metadata: one listing loads 5,000 of them.
/// </summary>
internal sealed class SharedTriggerState(ClusterStore store) : ITriggerState
{
    public async Task<Dictionary<string, BlobReceipt>> LoadReceiptsAsync(
        string function, string container, CancellationToken cancellationToken)
    {
        var receipts = new Dictionary<string, BlobReceipt>(StringComparer.Ordinal);
        await foreach (var blob in store.Container.GetBlobsAsync(
            BlobTraits.Metadata, BlobStates.None, Prefix(function, container), cancellationToken))
        {
            // Accounts with a hierarchical namespace list folders too.
            if (!blob.Metadata.TryGetValue("path", out var path))
                continue;
            receipts[Uri.UnescapeDataString(path)] = new BlobReceipt(
                Uri.UnescapeDataString(blob.Metadata["version"]),
                int.Parse(blob.Metadata["attempts"], CultureInfo.InvariantCulture),
                bool.Parse(blob.Metadata["done"]));
        }

        return receipts;
    }

    public Task SaveReceiptAsync(string function, string container, string path, BlobReceipt receipt) =>
        Receipt(function, container, path).UploadAsync(BinaryData.Empty, new BlobUploadOptions
        {
            // Metadata travels in headers, so it must be ASCII.
            Metadata = new Dictionary<string, string>
            {
                ["path"] = Uri.EscapeDataString(path),
                ["version"] = Uri.EscapeDataString(receipt.ETag),
                ["attempts"] = receipt.Attempts.ToString(CultureInfo.InvariantCulture),
                ["done"] = receipt.Done.ToString(),
            },
        });

    public Task DeleteReceiptAsync(string function, string container, string path) =>
        Receipt(function, container, path).DeleteIfExistsAsync();

    public Task<TimerStatus?> LoadTimerAsync(string function, CancellationToken cancellationToken) =>
        store.ReadAsync<TimerStatus>($"timers/{function}.json", cancellationToken);

    public Task SaveTimerAsync(string function, TimerStatus status) =>
        store.WriteAsync($"timers/{function}.json", status, CancellationToken.None);

    private static string Prefix(string function, string container) => $"receipts/{function}/{container}/";

    // Hashed, as the path itself may be as long as a blob's name can be.
    private BlobClient Receipt(string function, string container, string path) =>
        store.Container.GetBlobClient(
            Prefix(function, container) + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path))));
}
