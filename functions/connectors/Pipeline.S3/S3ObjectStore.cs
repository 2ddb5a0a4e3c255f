using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Pipeline.Storage;

namespace Pipeline.S3;

/// <summary>Buckets as containers, for reading tables and writing exports. Without conditional writes, it holds no datasets.</summary>
/// <param name="client">The client.</param>
/// <param name="shown">How messages call the connection's settings.</param>
internal sealed class S3ObjectStore(IAmazonS3 client, string shown) : IObjectStore
{
    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Who pays for requests; null for the bucket's owner.</summary>
    public RequestPayer? Payer { get; init; }

    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        ForeignName.CheckBlob(path);
        try
        {
            var request = new GetObjectMetadataRequest { BucketName = container, Key = path, RequestPayer = Payer };
            var found = await CallAsync(container, path, "read", token => client.GetObjectMetadataAsync(request, token), ct);
            return new ObjectInfo(container, path, found.ContentLength, found.ETag, Utc(found.LastModified));
        }
        catch (ObjectNotFoundException)
        {
            return null;
        }
    }

    public async IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        ForeignName.CheckBlobPrefix(prefix);
        var request = new ListObjectsV2Request { BucketName = container, Prefix = prefix, RequestPayer = Payer };
        do
        {
            var page = await CallAsync(container, prefix, "listed", token => client.ListObjectsV2Async(request, token), ct);
            // Consoles and Hadoop store a folder as an empty object.
            foreach (var found in (page.S3Objects ?? []).Where(found => !found.Key.EndsWith('/')))
                yield return new ObjectInfo(container, found.Key, found.Size ?? 0, found.ETag, Utc(found.LastModified));
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
    }

    // Only logs and policies are read whole. In memory, a connection that breaks is an error of this call.
    public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        ForeignName.CheckBlob(path);
        var request = new GetObjectRequest { BucketName = container, Key = path, RequestPayer = Payer };
        return CallAsync<Stream>(container, path, "read", async token =>
        {
            using var response = await client.GetObjectAsync(request, token);
            var content = new MemoryStream();
            await response.ResponseStream.CopyToAsync(content, token);
            content.Position = 0;
            return content;
        }, ct);
    }

    public Task<int> ReadRangeAsync(string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        ForeignName.CheckBlob(path);
        var request = new GetObjectRequest
        {
            BucketName = container,
            Key = path,
            ByteRange = new Amazon.S3.Model.ByteRange(offset, offset + Math.Max(1, buffer.Length) - 1),
            EtagToMatch = ifMatch,
            RequestPayer = Payer,
        };
        return CallAsync(container, path, "read", async token =>
        {
            try
            {
                using var response = await client.GetObjectAsync(request, token);
                // Not every compatible store evaluates the condition or the range.
                if (ifMatch is not null && response.ETag != ifMatch) throw ConditionFailedException.Changed(container, path);
                if (response.HttpStatusCode != HttpStatusCode.PartialContent && offset > 0)
                    throw new StorageException($"The store in {shown} does not support range requests.");
                var length = (int)Math.Min(buffer.Length, response.ContentLength);
                await response.ResponseStream.ReadExactlyAsync(buffer[..length], token);
                return length;
            }
            catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
            {
                return 0;
            }
        }, ct);
    }

    public async Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct)
    {
        ForeignName.CheckBlob(path);
        if (condition != WriteCondition.None) throw new NotSupportedException("Exports are written without a condition.");
        try
        {
            await new S3Upload(client, container, path, Payer).WriteAsync(content, ct);
        }
        catch (Exception e) when (IsOfService(e) && !ct.IsCancellationRequested)
        {
            throw Translate(e, container, path, "written");
        }

        return await FindAsync(container, path, ct) ?? throw ConditionFailedException.Changed(container, path);
    }

    public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) =>
        throw new NotSupportedException("Nothing is deleted through a connection.");

    public string? LocalPath(string container, string path) => null;

    private static DateTimeOffset Utc(DateTime? time) => time?.ToUniversalTime() ?? DateTime.UnixEpoch;

    private static bool IsOfService(Exception e) => e is AmazonServiceException or AmazonClientException or HttpRequestException
        or IOException or SocketException or TimeoutException or OperationCanceledException;

    // The SDK has no timeout for a response that stalls.
    private async Task<T> CallAsync<T>(string bucket, string path, string what, Func<CancellationToken, Task<T>> call, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(s_requestTimeout);
        try
        {
            return await call(timeout.Token);
        }
        catch (Exception e) when (IsOfService(e) && !ct.IsCancellationRequested)
        {
            throw Translate(e, bucket, path, what);
        }
    }

    private StorageException Translate(Exception error, string bucket, string path, string what)
    {
        var (status, code) = error is AmazonServiceException service ? ((int)service.StatusCode, service.ErrorCode) : (0, null);
        if (status == 404 && code != "NoSuchBucket" && what == "read") return new ObjectNotFoundException(bucket, path, error);
        if (status == 412) return ConditionFailedException.Changed(bucket, path, error);
        var reason = status switch
        {
            0 => $"{error.Message.TrimEnd('.')}. Check that the store in {shown} is reachable",
            404 => $"there is no such bucket. Check {shown}__bucket",
            401 or 403 => $"access was denied ({code}). Check the keys in {shown}, and that they may list the bucket. "
                + $"If its requesters pay, set {shown}__requesterPays=true",
            400 when code is "ExpiredToken" or "InvalidToken" or "TokenRefreshRequired" =>
                $"the session token has expired or is invalid ({code}). Renew the keys and {shown}__sessionToken",
            _ when status == 301 || code is "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" =>
                $"{status} {code}. Check {shown}__region",
            // The response to a HEAD request has no body that would tell.
            400 when code is null or "BadRequest" => $"400 {code}. Check {shown}__region, and that no session token has expired",
            400 => $"400 {code}: {error.Message.TrimEnd('.')}",
            501 => $"the store in {shown} does not implement the request (501 {code}: {error.Message.TrimEnd('.')})",
            _ => $"{status} {code}. Try again",
        };
        return new StorageException($"'{path}' in bucket '{bucket}' could not be {what}: {reason}.", error)
        {
            IsUnavailable = true,
            IsTransient = status is 0 or 408 or 429 or (>= 500 and not 501),
        };
    }
}
