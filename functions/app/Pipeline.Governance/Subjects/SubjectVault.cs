using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// Keeps whom jobs are to look for, as long as they do, and the app's keys for that: one to name people without their values, one to sign reports. Nothing else
/// of a job has the values: not its spec, its history, the logs or the audit log.
/// </summary>
public sealed class SubjectVault
{
    /// <summary>The container of the keys.</summary>
    internal const string Container = "subject-secrets";

    /// <summary>The container of requests, in the account that has no blob versions.</summary>
    internal const string Requests = "subject-requests";

    /// <summary>The folder of requests. The container of the keys may have previous blob versions in one of this name.</summary>
    internal const string RequestFolder = "requests/";

    private const string About = "Signing keys for data subject reports, and identifiers used by running jobs. Keep this private.\n";
    private const string KeyPath = "keys.json";

    private readonly IObjectStore _store;
    private Keys? _keys;

    // The store without the rules, as there is nothing here that others read.
    internal SubjectVault(IObjectStore store) => _store = store;

    /// <summary>Keeps whom a job is to look for.</summary>
    internal Task KeepAsync(string request, DataSubject subject, CancellationToken cancellationToken) =>
        SecretObjects.WriteAsync(_store, Requests, About, PathOf(request), JsonSerializer.SerializeToUtf8Bytes(subject, StoredJson.Options),
            WriteCondition.IfAbsent, cancellationToken);

    /// <summary>Whom a job is to look for; null once it has ended.</summary>
    internal async Task<DataSubject?> FindAsync(string request, CancellationToken cancellationToken) =>
        (await _store.FindJsonAsync<DataSubject>(Requests, PathOf(request), StoredJson.Options, cancellationToken))?.Value;

    /// <summary>Deletes that.</summary>
    internal Task ForgetAsync(string request, CancellationToken cancellationToken) =>
        _store.DeleteAsync(Requests, PathOf(request), cancellationToken);

    /// <summary>Names a value by a keyed hash: the same value always has the same, and only who has the key can tell which.</summary>
    internal async Task<string> ReferenceAsync(SubjectKey key, CancellationToken cancellationToken)
    {
        var text = Encoding.UTF8.GetBytes($"{key.Column.ToLowerInvariant()}\0{key.Value}");
        return Convert.ToHexStringLower(HMACSHA256.HashData((await KeysAsync(cancellationToken)).Hash, text))[..32];
    }

    /// <summary>Signs bytes.</summary>
    /// <returns>The signature, and the fingerprint of the key.</returns>
    internal async Task<(string Signature, string Key)> SignAsync(byte[] content, CancellationToken cancellationToken)
    {
        using var key = await OpenAsync(cancellationToken);
        return (Convert.ToBase64String(key.SignData(content, HashAlgorithmName.SHA256)), Fingerprint(key));
    }

    /// <summary>Whether this app has signed bytes.</summary>
    internal async Task<bool> HasSignedAsync(byte[] content, string signature, CancellationToken cancellationToken)
    {
        var bytes = new byte[signature.Length];
        using var key = await OpenAsync(cancellationToken);
        return Convert.TryFromBase64String(signature, bytes, out var length) && key.VerifyData(content, bytes.AsSpan(0, length), HashAlgorithmName.SHA256);
    }

    private static string PathOf(string request) => $"{RequestFolder}{request}.json";

    private static string Fingerprint(ECDsa key) => Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));

    private async Task<ECDsa> OpenAsync(CancellationToken cancellationToken)
    {
        var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey((await KeysAsync(cancellationToken)).Signing, out _);
        return key;
    }

    private async Task<Keys> KeysAsync(CancellationToken cancellationToken)
    {
        if (_keys is { } known) return known;
        if (await _store.FindJsonAsync<Keys>(Container, KeyPath, StoredJson.Options, cancellationToken) is not var (keys, _))
        {
            using var signing = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            keys = new Keys(RandomNumberGenerator.GetBytes(32), signing.ExportPkcs8PrivateKey());
            try
            {
                await SecretObjects.WriteAsync(_store, Container, About, KeyPath, JsonSerializer.SerializeToUtf8Bytes(keys, StoredJson.Options), WriteCondition.IfAbsent, cancellationToken);
            }
            catch (ConditionFailedException)
            {
                // Another instance was quicker.
                keys = await _store.ReadJsonAsync<Keys>(Container, KeyPath, StoredJson.Options, cancellationToken);
            }
        }

        return _keys = keys;
    }

    private sealed record Keys(byte[] Hash, byte[] Signing);
}
