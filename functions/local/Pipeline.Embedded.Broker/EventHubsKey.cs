using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Embedded.EventHubs;

/// <summary>The shared access key of the endpoint. The first start makes it and keeps it in a file that only its owner can read.</summary>
internal static class EventHubsKey
{
    /// <summary>The name that clients give the key.</summary>
    public const string Name = "RootManageSharedAccessKey";

    /// <summary>The file's name, beside that of the other keys.</summary>
    public const string FileName = "eventhubs.key";

    private const int ShortestKey = 20;

    /// <summary>What clients on this machine connect with.</summary>
    public static string ConnectionString(int port, string key) =>
        $"Endpoint=sb://localhost{(port == EventHubsOptions.UsualPort ? "" : $":{port}")};SharedAccessKeyName={Name};SharedAccessKey={key};UseDevelopmentEmulator=true;";

    /// <summary>Reads the key, or makes it.</summary>
    /// <exception cref="BrokerException">The file is not what it should be.</exception>
    public static string LoadOrCreate(string root)
    {
        Directory.CreateDirectory(root);
        var path = Path.Combine(root, FileName);
        // Of two starts at once, one reads what the other wrote.
        if (!File.Exists(path)) AtomicFile.TryCreate(path, Encoding.ASCII.GetBytes(Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))));
        return Read(path, out var fault) ?? throw new BrokerException($"{fault}. Delete it; the next start creates a new one.");
    }

    /// <summary>The key in a file; null where it holds none.</summary>
    /// <param name="path">The file.</param>
    /// <param name="fault">What is wrong with it, as a sentence without its full stop.</param>
    public static string? Read(string path, out string? fault)
    {
        var key = PortableFile.ReadAllText(path).Trim();
        fault = key.Length >= ShortestKey ? null : $"{path} contains no key of at least {ShortestKey} characters";
        return fault is null ? key : null;
    }
}
