using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Http;

/// <summary>The TLS certificate with its chain, from a PEM or PKCS #12 file. A renewed file is used from the next connection on.</summary>
internal sealed class ServerCertificate
{
    /// <summary>The variable with the password of the key.</summary>
    public const string PasswordVariable = "PIPELINE_CERTIFICATE_PASSWORD";

    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly string? _keyPath;
    private readonly string? _password;
    private SslStreamCertificateContext _context;
    private (DateTime Certificate, DateTime Key) _version;

    /// <param name="path">The certificate, followed by its intermediates.</param>
    /// <param name="keyPath">The private key in PEM; null if it is in the same file.</param>
    /// <param name="password">The key's password; null for none.</param>
    /// <exception cref="EmbeddedHostException">It cannot be loaded.</exception>
    public ServerCertificate(string path, string? keyPath, string? password)
    {
        (_path, _keyPath, _password) = (path, keyPath, string.IsNullOrEmpty(password) ? null : password);
        _version = Version();
        _context = Load();
    }

    /// <summary>The certificate that is in use.</summary>
    public X509Certificate2 Leaf => _context.TargetCertificate;

    /// <summary>The certificate for a new connection. If changed files cannot be loaded, the previous one stays.</summary>
    public SslStreamCertificateContext Current(Action<string> warn)
    {
        lock (_lock)
        {
            try
            {
                if (Version() is var version && version != _version)
                {
                    _version = version;
                    _context = Load();
                }
            }
            catch (EmbeddedHostException e)
            {
                warn(e.Message);
            }
            return _context;
        }
    }

    // Certbot renews by pointing a link to a new file.
    private static DateTime ModifiedAt(string path)
    {
        try
        {
            return (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)).LastWriteTimeUtc;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }

    private (DateTime, DateTime) Version() => (ModifiedAt(_path), ModifiedAt(_keyPath ?? _path));

    private SslStreamCertificateContext Load()
    {
        try
        {
            var chain = PortableFile.ReadAllText(_path) is var text && text.Contains("-----BEGIN", StringComparison.Ordinal)
                ? LoadPem(text)
                : X509CertificateLoader.LoadPkcs12CollectionFromFile(_path, _password);
            var leaf = chain.FirstOrDefault(c => c.HasPrivateKey) ?? throw new CryptographicException("It has no private key.");
            chain.Remove(leaf);
            return SslStreamCertificateContext.Create(leaf, chain, offline: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new EmbeddedHostException($"Cannot read the certificate or its key: {e.Message}", e);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new EmbeddedHostException(
                $"Cannot load the certificate {_path}: {e.Message.TrimEnd('.')}. It must be PKCS #12, or PEM with its key in the same "
                + $"file or in --certificate-key. If the key has a password, set {PasswordVariable}.", e);
        }
    }

    private X509Certificate2Collection LoadPem(string text)
    {
        var key = _keyPath is null ? text : PortableFile.ReadAllText(_keyPath);
        using var leaf = key.Contains("BEGIN ENCRYPTED PRIVATE KEY", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPem(text, key, _password)
            : X509Certificate2.CreateFromPem(text, key);
        X509Certificate2Collection chain = [];
        chain.ImportFromPem(text);
        // Windows cannot serve TLS with the in-memory key that PEM gives.
        chain[0] = X509CertificateLoader.LoadPkcs12(leaf.Export(X509ContentType.Pkcs12), null);
        return chain;
    }
}
