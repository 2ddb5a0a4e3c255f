using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Http;

/// <summary>
/// The keys that open functions. The first start makes them and keeps them in a file that only its owner can read.
/// </summary>
/// <param name="Master">Opens everything.</param>
/// <param name="Function">Opens functions of the level Function.</param>
/// <param name="Durable">Opens the Durable HTTP API.</param>
/// <param name="Submitter">A function key for those who start jobs.</param>
/// <param name="Reader">A function key for those who only look.</param>
/// <param name="Analyst">A function key for those who run queries.</param>
internal sealed record HostKeys(string Master, string Function, string Durable, string Submitter, string Reader, string Analyst)
{
    /// <summary>The file's name in the app's folder.</summary>
    public const string FileName = "keys.json";

    /// <summary>The file's format.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <summary>Reads the keys, or makes them.</summary>
    /// <returns>The keys, and whether they were made now.</returns>
    /// <exception cref="EmbeddedHostException">The file is not what it should be.</exception>
    public static (HostKeys Keys, bool AreNew) LoadOrCreate(string path)
    {
        var made = new HostKeys(NewKey(), NewKey(), NewKey(), NewKey(), NewKey(), NewKey());
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        // Of two starts at once, one reads what the other wrote.
        if (!File.Exists(path) && AtomicFile.TryCreate(path, JsonSerializer.SerializeToUtf8Bytes(made, Json))) return (made, true);
        var read = Read(path);
        // A file from before there were roles gets the keys that it lacks.
        var whole = read with
        {
            Submitter = read.Submitter ?? made.Submitter,
            Reader = read.Reader ?? made.Reader,
            Analyst = read.Analyst ?? made.Analyst,
        };
        if (whole != read) AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(whole, Json));
        return (whole, false);
    }

    /// <summary>Completes the keys of a cluster that was founded without an analyst's key. All members derive the same one.</summary>
    public HostKeys WithDerivedAnalyst() =>
        this with { Analyst = Analyst ?? Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(Master), "analyst"u8)) };

    /// <summary>The key that a request carries: its header <c>x-functions-key</c> or else <c>code</c> of its query.</summary>
    public static string? Of(HttpRequest request) => Callers.KeyOf(request);

    /// <summary>Whether a key opens a level.</summary>
    public bool Opens(AuthorizationLevel level, string? key) => level switch
    {
        AuthorizationLevel.Anonymous => true,
        AuthorizationLevel.User or AuthorizationLevel.Function =>
            Equal(key, Function) | Equal(key, Submitter) | Equal(key, Analyst) | Equal(key, Reader) | Equal(key, Master),
        AuthorizationLevel.System => Equal(key, Durable) | Equal(key, Master),
        _ => Equal(key, Master),
    };

    /// <summary>Compares in a time that does not tell how much of a guess was right.</summary>
    public static bool Equal(string? given, string key) =>
        given is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(key));

    /// <summary>256 random bits, in characters that mean nothing to a URL, a shell or a command line's options.</summary>
    public static string NewKey() => RoleKeys.NewKey();

    /// <summary>Reads the keys.</summary>
    /// <exception cref="EmbeddedHostException">The file is not what it should be.</exception>
    public static HostKeys Read(string path)
    {
        var advice = $"Delete {path}; the next start creates new keys.";
        try
        {
            var keys = JsonSerializer.Deserialize<HostKeys>(PortableFile.ReadAllText(path), Json);
            return new[] { keys?.Master, keys?.Function, keys?.Durable }.All(key => key?.Length >= 20)
                && new[] { keys!.Submitter, keys.Reader, keys.Analyst }.All(key => key is null or { Length: >= 20 })
                ? keys!
                : throw new EmbeddedHostException($"{path} is missing a key, or one is shorter than 20 characters. {advice}");
        }
        catch (JsonException e)
        {
            throw new EmbeddedHostException($"{path} is not valid JSON: {e.Message} {advice}", e);
        }
    }
}
