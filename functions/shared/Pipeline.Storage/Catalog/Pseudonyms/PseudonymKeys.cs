using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>
/// Keeps the ring of an app: one object, which the first use makes. With the setting <see cref="Setting"/>, which on Azure may be a Key Vault reference, it
/// can be read only with that secret.
/// </summary>
public sealed class PseudonymKeys(IObjectStore store, IConfiguration configuration, TimeProvider time) : IDisposable
{
    /// <summary>The setting with the secret: a text of 32 characters or more. Earlier ones may follow it, separated by commas.</summary>
    public const string Setting = "PipelinePseudonymKey";

    /// <summary>The container. Its account must keep no earlier versions of objects, as these know what was forgotten.</summary>
    public const string Container = "pseudonym-keys";

    /// <summary>The setting with an earlier value of <see cref="Setting"/>, in base64, that was an unresolved Key Vault
    /// reference.</summary>
    internal const string ReferenceSetting = "PipelinePseudonymKeyReference";

    private const string RingFile = "ring";
    private const string MissingFile = "missing";
    private const int LeastSecret = 32;

    private static readonly TimeSpan s_keptFor = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _gate = new(1);
    private volatile Known? _known;

    /// <summary>The ring. What another host has forgotten counts here after two seconds.</summary>
    /// <exception cref="StorageException">It cannot be read.</exception>
    internal async ValueTask<PseudonymRing> GetAsync(CancellationToken cancellationToken)
    {
        if (_known is { } known && time.GetElapsedTime(known.At) < s_keptFor) return known.Ring;
        await _gate.WaitAsync(cancellationToken);
        try
        {
            var at = time.GetTimestamp();
            if (_known is { } last && (await store.FindAsync(Container, RingFile, cancellationToken))?.ETag == last.ETag) _known = last with { At = at };
            else _known = await LoadAsync(cancellationToken) is var (ring, etag) ? new Known(ring, etag, at) : await MakeAsync(at, cancellationToken);
            return _known.Ring;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>The pseudonyms of a value in all generations; none if the app has no keys.</summary>
    internal async Task<IReadOnlyList<string>> FindAllAsync(string value, CancellationToken cancellationToken)
    {
        if (_known is not null || await store.FindAsync(Container, RingFile, cancellationToken) is not null)
            return (await GetAsync(cancellationToken)).InAllGenerations(value);
        await EnsureNoneIsMissingAsync(cancellationToken);
        return [];
    }

    /// <summary>Notes in a restored store that its keys were left behind, so that no new ones take their place unnoticed.</summary>
    internal static Task MarkMissingAsync(IObjectStore restored, CancellationToken cancellationToken) =>
        restored.WriteAsync(Container, MissingFile, new MemoryStream(), WriteCondition.None, cancellationToken);

    /// <summary>Checks the secret, and that it opens the ring if there is one.</summary>
    /// <exception cref="StorageException">It does not.</exception>
    internal async Task CheckAsync(CancellationToken cancellationToken)
    {
        Secrets();
        await LoadAsync(cancellationToken);
    }

    /// <summary>Changes the ring for all hosts.</summary>
    internal async Task<T> ChangeAsync<T>(Func<PseudonymRing, T> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            await GetAsync(cancellationToken);
            // A copy: others read the one that is known.
            if (await LoadAsync(cancellationToken) is not var (ring, etag)) continue;
            var result = change(ring);
            try
            {
                var written = await WriteAsync(ring, WriteCondition.IfMatch(etag), cancellationToken);
                _known = new Known(ring, written.ETag, time.GetTimestamp());
                return result;
            }
            catch (ConditionFailedException)
            {
                // Another host was quicker.
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    private async Task EnsureNoneIsMissingAsync(CancellationToken cancellationToken)
    {
        if (await store.FindAsync(Container, MissingFile, cancellationToken) is null) return;
        throw new StorageException($"The app was restored without its pseudonym keys. Copy '{RingFile}' from the original app's container "
            + $"'{Container}' into this one's. If it is lost, delete '{MissingFile}' there: new rows then get other pseudonyms, and "
            + "'subject forget' cannot find the restored ones.");
    }

    private async Task<Known> MakeAsync(long at, CancellationToken cancellationToken)
    {
        await EnsureNoneIsMissingAsync(cancellationToken);
        var made = PseudonymRing.Create();
        try
        {
            return new Known(made, (await WriteAsync(made, WriteCondition.IfAbsent, cancellationToken)).ETag, at);
        }
        catch (ConditionFailedException)
        {
            // Another host came first: there is one ring.
            return await LoadAsync(cancellationToken) is var (ring, etag) ? new Known(ring, etag, at)
                : throw new StorageException("The pseudonym keys are being replaced. Try again.") { IsTransient = true };
        }
    }

    private async Task<(PseudonymRing Ring, string ETag)?> LoadAsync(CancellationToken cancellationToken)
    {
        if (await store.FindAsync(Container, RingFile, cancellationToken) is not { } file) return null;
        var bytes = new byte[file.Length];
        try
        {
            await store.ReadRangeAsync(Container, RingFile, 0, bytes, file.ETag, cancellationToken);
            var (content, isExposed) = Unwrap(bytes);
            var ring = PseudonymRing.Read(content);
            return (ring, isExposed ? (await WriteAsync(ring, WriteCondition.IfMatch(file.ETag), cancellationToken)).ETag : file.ETag);
        }
        catch (ConditionFailedException)
        {
            // Another host has changed or re-encrypted it.
            return await LoadAsync(cancellationToken);
        }
        catch (InvalidDataException e)
        {
            throw new StorageException($"The pseudonym keys ('{RingFile}' in container '{Container}') cannot be read. {e.Message}", e);
        }
    }

    private Task<ObjectInfo> WriteAsync(PseudonymRing ring, WriteCondition condition, CancellationToken cancellationToken) =>
        SecretObjects.WriteAsync(store, Container, "Pseudonym keys. Keep them secret and make no copies: a copy would still contain deleted keys.\n", RingFile, Wrap(ring.Write()), condition, cancellationToken);

    // One byte says whether a nonce and a tag follow, or the ring itself.
    private byte[] Wrap(byte[] ring)
    {
        if (Secrets() is not [var secret, ..]) return [0, .. ring];
        using var cipher = new AesGcm(KeyOf(secret), AesGcm.TagByteSizes.MaxSize);
        var (nonce, tag, hidden) = (RandomNumberGenerator.GetBytes(AesGcm.NonceByteSizes.MaxSize), new byte[AesGcm.TagByteSizes.MaxSize], new byte[ring.Length]);
        cipher.Encrypt(nonce, ring, hidden, tag);
        return [1, .. nonce, .. tag, .. hidden];
    }

    // A ring that a reference's text opens is exposed: it is encrypted again at once, if there is a real secret.
    private (byte[] Ring, bool IsExposed) Unwrap(byte[] bytes)
    {
        var (nonce, tag) = (AesGcm.NonceByteSizes.MaxSize, AesGcm.TagByteSizes.MaxSize);
        var secrets = Secrets();
        if (bytes is [0, ..]) return (bytes[1..], false);
        if (bytes.Length < 1 + nonce + tag) throw new InvalidDataException("The file is truncated.");
        var ring = new byte[bytes.Length - 1 - nonce - tag];
        foreach (var secret in secrets.Concat(FormerReferences()))
        {
            using var cipher = new AesGcm(KeyOf(secret), tag);
            try
            {
                cipher.Decrypt(bytes.AsSpan(1, nonce), bytes.AsSpan(1 + nonce + tag), bytes.AsSpan(1 + nonce, tag), ring);
                return (ring, secrets.Count > 0 && KeyVaultReference.IsUnresolved(secret));
            }
            catch (AuthenticationTagMismatchException)
            {
                // Perhaps one of the earlier secrets.
            }
        }

        throw new InvalidDataException(
            $"The setting {Setting} must include the secret they were encrypted with. It may follow a new secret, after a comma.");
    }

    private List<string> Secrets()
    {
        if (KeyVaultReference.Error(Setting, configuration[Setting]) is { } error) throw new StorageException(error);
        var secrets = Split(configuration[Setting] ?? "");
        return secrets.TrueForAll(text => text.Length >= LeastSecret) ? secrets
            : throw new StorageException($"The setting {Setting} must be a random secret of at least {LeastSecret} characters. "
                + "Generate one with: openssl rand -hex 32");
    }

    private List<string> FormerReferences() => configuration[ReferenceSetting] is { } text && Base64.IsValid(text)
        ? Split(Encoding.UTF8.GetString(Convert.FromBase64String(text)))
        : [];

    private static List<string> Split(string text) =>
        [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)];

    private static byte[] KeyOf(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    private sealed record Known(PseudonymRing Ring, string ETag, long At);
}
