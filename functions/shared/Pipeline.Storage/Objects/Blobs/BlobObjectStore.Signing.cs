using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Sas;

namespace Pipeline.Storage;

internal sealed partial class BlobObjectStore : ISignedReads
{
    private UserDelegationKey? _delegationKey;

    async Task<Uri?> ISignedReads.SignReadAsync(string container, string path, DateTimeOffset expiresAt, CancellationToken ct)
    {
        var blob = Blob(container, path);
        var signature = new BlobSasBuilder(BlobSasPermissions.Read, expiresAt) { BlobContainerName = container, BlobName = path };
        if (blob.CanGenerateSasUri)
            return blob.GenerateSasUri(signature);
        try
        {
            // With an identity in place of a key, the account issues a key that can sign no more than the identity may do.
            if (_delegationKey is not { } key || key.SignedExpiresOn < expiresAt)
                _delegationKey = key = await _service.GetUserDelegationKeyAsync(null, expiresAt.AddDays(1), ct);
            return new BlobUriBuilder(blob.Uri) { Sas = signature.ToSasQueryParameters(key, _service.AccountName) }.ToUri();
        }
        catch (Exception e) when (IsOfService(e))
        {
            return null;
        }
    }
}
