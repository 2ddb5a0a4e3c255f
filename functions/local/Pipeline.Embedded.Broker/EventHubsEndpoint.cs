using Pipeline.Embedded.EventHubs.Amqp;
using Pipeline.Embedded.EventHubs.Kafka;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs;

/// <summary>
/// Event Hubs on this machine: durable partitioned logs below a directory, served over AMQP 1.0 to the official clients, over the Kafka
/// protocol to Kafka's, and to the same process through <see cref="Hubs"/>.
/// </summary>
internal sealed class EventHubsEndpoint : IAsyncDisposable
{
    private readonly FileStream _claim;
    private readonly AmqpServer _server;
    private readonly KafkaServer _kafka;
    private readonly string _key;
    private int _disposed;

    private EventHubsEndpoint(string id, HubStore store, FileStream claim, AmqpServer server, KafkaServer kafka, string key)
    {
        Id = id;
        Store = store;
        _claim = claim;
        _server = server;
        _kafka = kafka;
        _key = key;
    }

    /// <summary>The endpoint's name, the same from start to start. No two processes can run the endpoint of a directory.</summary>
    public string Id { get; }

    /// <summary>The hubs by name; without regard to case.</summary>
    public IReadOnlyDictionary<string, EventHub> Hubs => Store.Hubs;

    /// <summary>Creates and deletes hubs.</summary>
    public HubStore Store { get; }

    /// <summary>The port that it listens on for AMQP.</summary>
    public int Port => _server.Port;

    /// <summary>The port that it listens on for Kafka clients.</summary>
    public int KafkaPort => _kafka.Port;

    /// <summary>The bytes of events that wait to leave to clients: bounded for each of their links.</summary>
    public long UnsentBytes => _server.UnsentBytes;

    /// <summary>What official clients connect with.</summary>
    public string ConnectionString => EventHubsKey.ConnectionString(Port, _key);

    /// <summary>Opens the hubs and listens.</summary>
    /// <exception cref="BrokerException">A declaration is wrong, the port or the directory is in use.</exception>
    /// <exception cref="LogDamagedException">Acknowledged events are missing or not intact.</exception>
    public static async Task<EventHubsEndpoint> StartAsync(EventHubsOptions options, CancellationToken cancellationToken = default)
    {
        foreach (var hub in options.Hubs) hub.Validate();
        if (options.Hubs.GroupBy(hub => hub.Name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new BrokerException($"The event hub '{twice.Key}' is declared {twice.Count()} times; declare it once.");

        var root = Path.GetFullPath(options.Root);
        var folder = Path.Combine(root, "eventhubs");
        Directory.CreateDirectory(folder);
        var claim = Claim(folder);
        var store = new HubStore(folder, options);
        AmqpServer? server = null;
        try
        {
            var key = options.Key ?? EventHubsKey.LoadOrCreate(root);
            await store.OpenAsync(cancellationToken);
            var id = IdOf(root);
            var tokens = new SharedAccessTokens(EventHubsKey.Name, key, options.TimeProvider);
            server = Listen(options.Port, options.PreferredPort, port =>
                AmqpServer.Start(port, options.Address, store.Hubs, tokens, options.TimeProvider, options.Logger));
            var kafka = Listen(options.KafkaPort, options.PreferredKafkaPort, port =>
                KafkaServer.Start(port, store, key, options.TimeProvider, options.Logger));
            return new EventHubsEndpoint(id, store, claim, server, kafka, key);
        }
        catch
        {
            if (server is not null) await server.DisposeAsync();
            store.Dispose();
            await claim.DisposeAsync();
            throw;
        }
    }

    /// <summary>Lets the clients go, makes what they sent safe, and closes the hubs.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 1) return;
        await Task.WhenAll(_server.DisposeAsync().AsTask(), _kafka.DisposeAsync().AsTask());
        Store.Dispose();
        await _claim.DisposeAsync();
    }

    /// <summary>Whether a connection string leads to this endpoint.</summary>
    public bool IsMeantBy(string connectionString)
    {
        var endpoint = connectionString.Split(';').Select(part => part.Trim()).FirstOrDefault(part => part.StartsWith("Endpoint=", StringComparison.OrdinalIgnoreCase));
        return endpoint is not null
            && Uri.TryCreate(endpoint["Endpoint=".Length..], UriKind.Absolute, out var uri)
            && uri.IsLoopback
            && (uri.IsDefaultPort || uri.Port < 0 ? EventHubsOptions.UsualPort : uri.Port) == Port;
    }

    /// <summary>The <see cref="Id"/> of the endpoint in a directory, which the caller must have to itself.</summary>
    public static string IdOf(string root)
    {
        var path = Path.Combine(Directory.CreateDirectory(Path.Combine(root, "eventhubs")).FullName, "id");
        if (!File.Exists(path) || PortableFile.ReadAllText(path) is not { Length: > 0 })
        {
            File.WriteAllText(path + ".tmp", $"{Environment.MachineName}-{Guid.NewGuid():n}");
            PortableFile.Replace(path + ".tmp", path);
        }

        return PortableFile.ReadAllText(path);
    }

    private static T Listen<T>(int? port, int preferred, Func<int, T> start)
    {
        if (port is { } given) return start(given);
        try
        {
            return start(preferred);
        }
        catch (BrokerException) when (preferred != 0)
        {
            return start(0);
        }
    }

    private static FileStream Claim(string folder)
    {
        try
        {
            return new FileStream(Path.Combine(folder, "in-use"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, 1, FileOptions.DeleteOnClose);
        }
        catch (IOException e)
        {
            throw new BrokerException($"The event hubs of {folder} are in use by another process; stop it, or choose another root directory.", e);
        }
    }
}
