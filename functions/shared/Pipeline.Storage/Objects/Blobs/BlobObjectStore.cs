using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Azure;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Pipeline.Storage;

/// <summary>Objects as block blobs of an Azure Storage account, or of Azurite.</summary>
/// <remarks>The client library repeats requests that failed on the way; what reaches the caller has failed for good or too often.</remarks>
internal sealed partial class BlobObjectStore : IObjectStore, IFolderStore
{
    // At most this much of an upload is in memory: the library holds a block for each request under way.
    private const int BlockBytes = 8 << 20;
    private const int ParallelBlocks = 4;
    private const int ParallelDeletes = 32;

    // More than one, because an account with a hierarchical namespace lists folders before their first blob.
    private const int ProbePageSize = 8;

    private const string WriteMark = "pipelinewrite";
    private const string OneLakeDomain = ".fabric.microsoft.com";

    private readonly BlobServiceClient _service;
    private readonly ConcurrentDictionary<string, bool> _containers = new(StringComparer.Ordinal);
    private readonly RestoredBlobs _restored = new();

    /// <summary>Creates a store over an account.</summary>
    public BlobObjectStore(BlobServiceClient service)
    {
        ArgumentNullException.ThrowIfNull(service);
        _service = service;
    }

    /// <summary>The account's address.</summary>
    public Uri Account => _service.Uri;

    /// <summary>Holds writes and deletions during a backup; null for a store that never waits.</summary>
    internal WritePause? Pause { get; init; }

    /// <summary>The options that the store's client should have.</summary>
    internal static BlobClientOptions ClientOptions() => new()
    {
        Retry = { MaxRetries = 5, MaxDelay = TimeSpan.FromSeconds(5) },
    };

    /// <summary>Whether any path may be a <see cref="ForeignName"/>, as behind a connection.</summary>
    internal bool HasForeignNames { get; init; }

    /// <inheritdoc/>
    public async Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct)
    {
        var blob = Blob(container, path);
        try
        {
            BlobProperties found = await blob.GetPropertiesAsync(cancellationToken: ct);
            return IsFolder(found.Metadata) ? null : Version(container, path, found);
        }
        catch (RequestFailedException e) when (e.Status == 404)
        {
            return null;
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "looked up", container, path);
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct)
    {
        var client = Container(container);
        if (!IsForeign(container, prefix)) ObjectName.CheckPrefix(prefix);
        return ListAsync(client, prefix, ct);
    }

    /// <inheritdoc/>
    public async Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct)
    {
        var blob = Blob(container, path);
        try
        {
            // One request for the whole; where its connection breaks, the library goes on from there in the same version.
            var response = await blob.DownloadStreamingAsync(cancellationToken: ct);
            return response.Value.Content;
        }
        catch (RequestFailedException e) when (e.Status == 404)
        {
            throw new ObjectNotFoundException(container, path, e);
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "read", container, path);
        }
    }

    /// <inheritdoc/>
    public async Task<int> ReadRangeAsync(
        string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        var blob = Blob(container, path);
        var actual = _restored.Actual(container, path, ifMatch);
        var options = new BlobDownloadOptions
        {
            // A range of no bytes cannot be asked for; one byte shows as well whether the object is there and the same.
            Range = new HttpRange(offset, Math.Max(1, buffer.Length)),
            Conditions = actual is null ? null : new BlobRequestConditions { IfMatch = new ETag(actual) },
        };
        try
        {
            using BlobDownloadStreamingResult download = await blob.DownloadStreamingAsync(options, ct);
            return await download.Content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
        }
        catch (RequestFailedException e) when (e.Status == 416)
        {
            return 0;
        }
        catch (RequestFailedException e) when (e.Status == 404)
        {
            throw new ObjectNotFoundException(container, path, e);
        }
        catch (RequestFailedException e) when (e.Status == 412)
        {
            // A restored blob that this process has not seen yet.
            return await FindAsync(container, path, ct) is { IsRestored: true } && _restored.Actual(container, path, ifMatch) != actual
                ? await ReadRangeAsync(container, path, offset, buffer, ifMatch, ct)
                : throw ConditionFailedException.Changed(container, path, e);
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "read", container, path);
        }
    }

    /// <inheritdoc/>
    public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
        WriteAsync(container, path, content, condition, UploadOptions(condition), ct);

    /// <summary>Writes an object that keeps the ETag and the time that it had in another store.</summary>
    internal Task RestoreAsync(ObjectInfo version, Stream content, CancellationToken ct)
    {
        var options = UploadOptions(WriteCondition.None);
        options.Metadata = RestoredBlobs.MetadataOf(version);
        return WriteAsync(version.Container, version.Path, content, WriteCondition.None, options, ct);
    }

    private async Task<ObjectInfo> WriteAsync(
        string container, string path, Stream content, WriteCondition condition, BlobUploadOptions options, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(content);
        var blob = Blob(container, path);
        if (Pause is not null) await Pause.WaitAsync(container, ct);
        // Such content cannot be sent again if the blob turns out to be a restored one.
        if (condition.ETag is not null && !content.CanSeek) await FindAsync(container, path, ct);
        var start = content.CanSeek ? content.Position : 0;
        var counted = content.CanSeek ? null : new CountingStream(content);
        var lacksContainer = false;
        for (var attempt = 1; ; attempt++)
        {
            var actual = _restored.Actual(container, path, condition.ETag);
            if (actual is not null) options.Conditions.IfMatch = new ETag(actual);
            try
            {
                // A container's SAS may write blobs, but not create the container, even one that exists.
                if (lacksContainer || (!content.CanSeek && await LacksContainerAsync(blob, container, ct)))
                    await Container(container).CreateIfNotExistsAsync(cancellationToken: ct);
                BlobContentInfo written = await blob.UploadAsync(counted ?? content, options, ct);
                _containers[container] = true;
                var length = counted?.Count ?? content.Length - start;
                return new ObjectInfo(container, path, length, Name(written.ETag), written.LastModified);
            }
            catch (RequestFailedException e) when (e.Status == 412 || e.ErrorCode == BlobErrorCode.BlobAlreadyExists)
            {
                if (await WrittenByAsync(options, blob, container, path, ct) is { } own) return own;
                if (!content.CanSeek || _restored.Actual(container, path, condition.ETag) == actual)
                    throw ConditionFailedException.Of(condition, container, path, e);
                content.Position = start;
            }
            catch (RequestFailedException e) when (
                e.ErrorCode == BlobErrorCode.ContainerNotFound || e.ErrorCode == BlobErrorCode.InvalidBlockList)
            {
                // The container does not exist; or another writer came first, which discards our blocks.
                lacksContainer = e.ErrorCode == BlobErrorCode.ContainerNotFound;
                _containers.TryRemove(container, out _);
                if (!content.CanSeek || attempt == 5) throw ConditionFailedException.Changed(container, path, e);
                content.Position = start;
            }
            catch (Exception e) when (IsOfService(e))
            {
                throw Failure(e, "written", container, path);
            }
        }
    }

    /// <inheritdoc/>
    public string? LocalPath(string container, string path)
    {
        CheckContainer(container);
        if (!IsForeign(container, path)) ObjectName.CheckPath(path);
        return null;
    }

    Task<List<string>> IFolderStore.ListFoldersAsync(string container, string prefix, CancellationToken ct)
    {
        var options = new GetBlobsByHierarchyOptions { Prefix = prefix, Delimiter = "/" };
        var entries = Container(container).GetBlobsByHierarchyAsync(options, ct);
        var folders = entries.Where(entry => entry.IsPrefix).Select(entry => entry.Prefix[..^1]);
        return CollectAsync(folders, container, prefix, ct);
    }

    async Task<bool> IFolderStore.HasObjectsAsync(string container, string folder, CancellationToken ct)
    {
        var options = new GetBlobsOptions { Prefix = folder, Traits = BlobTraits.Metadata };
        var pages = Container(container).GetBlobsAsync(options, ct).AsPages(pageSizeHint: ProbePageSize);
        var blobs = pages.SelectMany(page => page.Values).Where(blob => !IsFolder(blob.Metadata));
        return (await CollectAsync(blobs.Take(1), container, folder, ct)).Count > 0;
    }

    /// <summary>Deletes the previous versions below a prefix. With soft delete on, this starts their retention period.</summary>
    internal async Task DeletePreviousVersionsAsync(string container, string prefix, CancellationToken ct)
    {
        var client = Container(container);
        var previous = client.GetBlobsAsync(new GetBlobsOptions { Prefix = prefix, States = BlobStates.Version }, ct)
            .Where(blob => blob is { VersionId: not null, IsLatestVersion: not true });
        try
        {
            await Parallel.ForEachAsync(previous, new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = ct },
                async (blob, token) =>
                    await client.GetBlobClient(blob.Name).WithVersion(blob.VersionId).DeleteIfExistsAsync(cancellationToken: token));
        }
        catch (RequestFailedException e) when (
            e.ErrorCode == BlobErrorCode.ContainerNotFound
                || e.ErrorCode?.Contains("HierarchicalNamespace", StringComparison.Ordinal) == true)
        {
            // Neither has versions.
        }
        catch (RequestFailedException e) when (e.Status == 403)
        {
            throw new StorageException(
                $"Access to the blob versions in container '{container}' was denied ({e.ErrorCode}). "
                + "Give the app's identity the role Storage Blob Data Owner on the account.", e);
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "cleared of previous versions", container, prefix);
        }
    }

    /// <summary>Checks a container's name. In OneLake it is that of a workspace, which may have capitals.</summary>
    /// <exception cref="InvalidObjectNameException">The account can have no such container.</exception>
    internal void CheckContainer(string container)
    {
        if (Account.Host.EndsWith(OneLakeDomain, StringComparison.OrdinalIgnoreCase)) ObjectName.CheckSegment(container);
        else ObjectName.CheckContainer(container);
    }

    private bool IsForeign(string container, string path) =>
        (HasForeignNames || ForeignName.IsAllowedAt(container, path)) && ForeignName.IsBlob(path);

    private BlobContainerClient Container(string container)
    {
        CheckContainer(container);
        return _service.GetBlobContainerClient(container);
    }

    private BlobClient Blob(string container, string path)
    {
        var client = Container(container);
        if (!IsForeign(container, path)) ObjectName.CheckPath(path);
        return client.GetBlobClient(path);
    }

    private static BlobUploadOptions UploadOptions(WriteCondition condition) => new()
    {
        Conditions = condition == WriteCondition.None ? null : new BlobRequestConditions
        {
            IfNoneMatch = condition.MustBeAbsent ? ETag.All : null,
        },
        Metadata = condition == WriteCondition.None ? null : new Dictionary<string, string> { [WriteMark] = Guid.NewGuid().ToString("N") },
        TransferOptions = new StorageTransferOptions
        {
            InitialTransferSize = BlockBytes,
            MaximumTransferSize = BlockBytes,
            MaximumConcurrency = ParallelBlocks,
        },
    };

    // Where the answer to a write is lost on the way, the library sends it again, and then its own first write is what stands
    // against the condition. The mark tells whose the blob is.
    private async Task<ObjectInfo?> WrittenByAsync(
        BlobUploadOptions options, BlobClient blob, string container, string path, CancellationToken ct)
    {
        try
        {
            BlobProperties found = await blob.GetPropertiesAsync(cancellationToken: ct);
            var version = Version(container, path, found);
            return found.Metadata.TryGetValue(WriteMark, out var mark) && mark == options.Metadata?[WriteMark] ? version : null;
        }
        catch (RequestFailedException)
        {
            return null;
        }
    }

    private ObjectInfo Version(string container, string path, BlobProperties found) =>
        _restored.Apply(new ObjectInfo(container, path, found.ContentLength, Name(found.ETag), found.LastModified), found.Metadata);

    // Content that cannot be sent twice needs to know this in advance.
    private async Task<bool> LacksContainerAsync(BlobClient blob, string container, CancellationToken ct)
    {
        try
        {
            if (!_containers.ContainsKey(container)) await blob.GetPropertiesAsync(cancellationToken: ct);
            return false;
        }
        catch (RequestFailedException e) when (e.Status is 403 or 404)
        {
            return e.ErrorCode == BlobErrorCode.ContainerNotFound;
        }
    }

    private async IAsyncEnumerable<ObjectInfo> ListAsync(
        BlobContainerClient container, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        var options = new GetBlobsOptions { Prefix = prefix, Traits = BlobTraits.Metadata };
        await using var blobs = container.GetBlobsAsync(options, ct).GetAsyncEnumerator(ct);
        while (true)
        {
            try
            {
                if (!await blobs.MoveNextAsync()) yield break;
            }
            catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.ContainerNotFound)
            {
                yield break;
            }
            catch (Exception e) when (IsOfService(e))
            {
                throw Failure(e, "listed", container.Name, prefix);
            }

            var blob = blobs.Current;
            if (IsFolder(blob.Metadata)) continue;
            var listed = new ObjectInfo(
                container.Name, blob.Name, blob.Properties.ContentLength ?? 0,
                Name(blob.Properties.ETag ?? default), blob.Properties.LastModified ?? default);
            yield return _restored.Apply(listed, blob.Metadata);
        }
    }

    private async Task<List<T>> CollectAsync<T>(IAsyncEnumerable<T> listing, string container, string prefix, CancellationToken ct)
    {
        try
        {
            return await listing.ToListAsync(ct);
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.ContainerNotFound)
        {
            return [];
        }
        catch (Exception e) when (IsOfService(e))
        {
            throw Failure(e, "listed", container, prefix);
        }
    }

    // Accounts with a hierarchical namespace list folders as empty blobs with this mark.
    private static bool IsFolder(IDictionary<string, string>? metadata) =>
        metadata is not null && metadata.TryGetValue("hdi_isfolder", out var value) && value == "true";

    // Listings give the tag without the quotes that headers have.
    private static string Name(ETag etag) => etag.ToString("H");

    // The library gathers the failures of its attempts in an AggregateException.
    private static bool IsOfService(Exception e) =>
        e is RequestFailedException or AuthenticationFailedException || e is AggregateException a && a.InnerExceptions.All(IsOfService);

    private StorageException Failure(Exception e, string what, string container, string path)
    {
        var first = e is AggregateException all ? all.InnerExceptions[0] : e;
        var (reason, advice) = first switch
        {
            AuthenticationFailedException => (FirstLine(first),
                "Sign in (az login), or give the app a managed identity, and specify the account in the settings."),
            RequestFailedException { Status: 401 or 403 } denied => ($"access was denied ({denied.ErrorCode ?? "no code"})",
                "Give the app's identity the role Storage Blob Data Contributor on the account, or check the account key."),
            RequestFailedException { Status: 0 } => (FirstLine(first),
                "Check that the account name is correct and that the account (or Azurite) is reachable."),
            RequestFailedException { ErrorCode: "BlobArchived" } => ("it is in the archive tier",
                "Move it to an online tier first. To drop its table without that, add PURGE."),
            RequestFailedException failed => ($"{failed.Status} {failed.ErrorCode}",
                "Try again; if the error persists, check the account's health."),
            _ => (FirstLine(first), "Try again."),
        };
        return new StorageException(
            $"'{path}' in container '{container}' of {_service.Uri.Host} could not be {what}: {reason}. {advice}", e)
        {
            IsUnavailable = true,
            IsTransient = first is RequestFailedException { Status: 0 or 408 or 429 or >= 500 },
        };
    }

    private static string FirstLine(Exception e) => e.Message.AsSpan(0, (e.Message + "\n").IndexOf('\n')).TrimEnd("\r. ").ToString();
}
