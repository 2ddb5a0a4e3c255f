using Azure;
using Azure.Storage.Blobs.Models;

namespace Pipeline.Storage;

internal sealed partial class BlobObjectStore : ICopyingStore
{
    private static readonly TimeSpan s_copyPollInterval = TimeSpan.FromMilliseconds(200);

    // Within one account, Copy Blob authorizes its source like the request itself.
    async Task<bool> ICopyingStore.TryCopyAsync(string container, string source, string target, CancellationToken ct)
    {
        var (from, to) = (Blob(container, source), Blob(container, target));
        if (Pause is not null) await Pause.WaitAsync(container, ct);
        try
        {
            // Without metadata of its own, the copy would get that of its source.
            var options = new BlobCopyFromUriOptions { Metadata = new Dictionary<string, string> { [WriteMark] = "copy" } };
            var copy = await to.StartCopyFromUriAsync(from.Uri, options, ct);
            if (copy.GetRawResponse().Headers.TryGetValue("x-ms-copy-status", out var status) && status == "success") return true;
            return await AwaitCopyAsync();
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.PendingCopyOperation)
        {
            return await AwaitCopyAsync();
        }
        catch (RequestFailedException e) when (e.Status is >= 400 and < 500 and not (408 or 429) or 501)
        {
            // The source is missing, or the service may not read it, as behind some firewalls. A stream tells which.
            return false;
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "copied", container, source);
        }

        async Task<bool> AwaitCopyAsync()
        {
            try
            {
                while (true)
                {
                    BlobProperties found = await to.GetPropertiesAsync(cancellationToken: ct);
                    if (found.BlobCopyStatus != CopyStatus.Pending) return found.BlobCopyStatus == CopyStatus.Success;
                    await Backoff.WaitAsync(s_copyPollInterval, ct);
                }
            }
            catch (Exception e) when (IsOfService(e))
            {
                throw Failure(e, "copied", container, source);
            }
        }
    }
}
