using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Storage.Blobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Triggers;

/// <summary>Clients for functions that need only a blob's name. The store may be a directory, so they make no requests.</summary>
internal static class OfflineBlobClient
{
    private static readonly BlobServiceClient s_service = CreateService();

    public static BlobClient For(ObjectInfo blob) => s_service.GetBlobContainerClient(blob.Container).GetBlobClient(blob.Path);

    private static BlobServiceClient CreateService()
    {
        var options = new BlobClientOptions();
        options.AddPolicy(new RejectRequests(), HttpPipelinePosition.PerCall);
        return new BlobServiceClient(new Uri("https://local.invalid"), options);
    }

    private sealed class RejectRequests : HttpPipelineSynchronousPolicy
    {
        public override void OnSendingRequest(HttpMessage message) => throw new NotSupportedException(
            "In the local runtime, a trigger's BlobClient has only the blob's name. To read the blob, bind a Stream or use IObjectStore.");
    }
}
