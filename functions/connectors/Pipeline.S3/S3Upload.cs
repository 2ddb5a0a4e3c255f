using Amazon.S3;
using Amazon.S3.Model;

namespace Pipeline.S3;

/// <summary>
/// Writes one object: a small one in one request, a large one in parts. Each request signs its whole body. The SDK's own transfers sign
/// chunks, which compatible stores such as Cloudflare R2 reject.
/// </summary>
internal sealed class S3Upload(IAmazonS3 client, string bucket, string key, RequestPayer? payer)
{
    // S3 takes 10,000 parts. R2 needs all but the last to have one size.
    private const int PartBytes = 32 << 20;

    private static readonly TimeSpan s_abortTimeout = TimeSpan.FromSeconds(10);

    public async Task WriteAsync(Stream content, CancellationToken ct)
    {
        var buffer = new byte[content.CanSeek ? Math.Min(content.Length - content.Position + 1, PartBytes) : PartBytes];
        var length = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
        if (length == buffer.Length)
        {
            await WritePartsAsync(content, buffer, ct);
            return;
        }

        var request = new PutObjectRequest
        {
            BucketName = bucket,
            Key = key,
            InputStream = new MemoryStream(buffer, 0, length),
            UseChunkEncoding = false,
            RequestPayer = payer,
        };
        await client.PutObjectAsync(request, ct);
    }

    // The buffer has the first part.
    private async Task WritePartsAsync(Stream content, byte[] buffer, CancellationToken ct)
    {
        var start = new InitiateMultipartUploadRequest { BucketName = bucket, Key = key, RequestPayer = payer };
        var id = (await client.InitiateMultipartUploadAsync(start, ct)).UploadId;
        try
        {
            var parts = new List<PartETag>();
            var length = buffer.Length;
            while (length > 0)
            {
                parts.Add(await WritePartAsync(id, parts.Count + 1, new MemoryStream(buffer, 0, length), ct));
                length = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
            }

            await client.CompleteMultipartUploadAsync(
                new() { BucketName = bucket, Key = key, UploadId = id, PartETags = parts, RequestPayer = payer }, ct);
        }
        catch
        {
            await AbortAsync(id);
            throw;
        }
    }

    private async Task<PartETag> WritePartAsync(string id, int number, MemoryStream part, CancellationToken ct)
    {
        var request = new UploadPartRequest
        {
            BucketName = bucket,
            Key = key,
            UploadId = id,
            PartNumber = number,
            InputStream = part,
            UseChunkEncoding = false,
            RequestPayer = payer,
        };
        return new PartETag(number, (await client.UploadPartAsync(request, ct)).ETag);
    }

    // The first error is the one to report. Parts that stay are invisible, and left to the bucket's lifecycle rules.
    private async Task AbortAsync(string id)
    {
        using var timeout = new CancellationTokenSource(s_abortTimeout);
        var request = new AbortMultipartUploadRequest { BucketName = bucket, Key = key, UploadId = id, RequestPayer = payer };
        Task aborting = client.AbortMultipartUploadAsync(request, timeout.Token);
        await aborting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
