using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Amqp;
using Amqp.Framing;
using Amqp.Sasl;
using Amqp.Types;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>The address and key of hubs that are served without TLS, as a local runtime's are.</summary>
internal sealed record DirectEndpoint(string Host, int Port, string KeyName, string Key)
{
    /// <summary>The endpoint of a connection string; null for a namespace on Azure, and for one that is not valid.</summary>
    public static DirectEndpoint? Of(string? connectionString)
    {
        var parts = (connectionString ?? "").Split(';', StringSplitOptions.TrimEntries).Select(part => part.Split('=', 2))
            .Where(pair => pair.Length == 2).ToLookup(pair => pair[0], pair => pair[1], StringComparer.OrdinalIgnoreCase);
        return bool.TryParse(parts["UseDevelopmentEmulator"].LastOrDefault(), out var isLocal) && isLocal
            && Uri.TryCreate(parts["Endpoint"].LastOrDefault(), UriKind.Absolute, out var uri) && uri.Host.Length > 0
            && parts["SharedAccessKeyName"].LastOrDefault() is { } name && parts["SharedAccessKey"].LastOrDefault() is { } key
                ? new DirectEndpoint(uri.IdnHost, uri.Port > 0 ? uri.Port : EventHubs.EventHubsOptions.UsualPort, name, key)
                : null;
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Host}:{Port}";
}

/// <summary>An AMQP connection that is authorised to send to one hub.</summary>
internal sealed class DirectConnection : IDisposable
{
    /// <summary>How long the hub may take for an answer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_tokenLifetime = TimeSpan.FromHours(1);

    private readonly Connection _connection;
    private readonly Session _session;
    private readonly Dictionary<int, SenderLink> _links = [];
    private readonly DateTimeOffset _openedAt = DateTimeOffset.UtcNow;

    private DirectConnection(Connection connection, string hub) =>
        (_connection, _session, Hub) = (connection, new Session(connection), hub);

    /// <summary>The hub.</summary>
    public string Hub { get; }

    /// <summary>The hub's partition count.</summary>
    public int Partitions { get; private set; }

    /// <summary>Whether it is open, and its token is far from expiring.</summary>
    public bool IsUsable => !_connection.IsClosed && DateTimeOffset.UtcNow - _openedAt < s_tokenLifetime / 2;

    /// <summary>Connects; null where the hub cannot be reached or refuses.</summary>
    public static async Task<DirectConnection?> TryOpenAsync(DirectEndpoint endpoint, string hub, CancellationToken cancellationToken)
    {
        DirectConnection? opened = null;
        try
        {
            var factory = new ConnectionFactory();
            factory.SASL.Profile = SaslProfile.Anonymous;
            factory.TCP.NoDelay = true;
            var address = new Address(endpoint.Host, endpoint.Port, scheme: "amqp");
            opened = new DirectConnection(await factory.CreateAsync(address).WaitAsync(Timeout, cancellationToken), hub);
            return await opened.TryAuthoriseAsync(endpoint).WaitAsync(Timeout, cancellationToken) ? opened : null;
        }
        catch (Exception e) when (e is AmqpException or SocketException or IOException or TimeoutException or ObjectDisposedException)
        {
            return null;
        }
        finally
        {
            if (opened is { Partitions: 0 })
                opened.Dispose();
        }
    }

    /// <summary>Sends a message to a partition, or for null to any.</summary>
    /// <returns>Whether the hub has stored it.</returns>
    public Task<bool> SendAsync(int? partition, Message message)
    {
        var outcome = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (!_links.TryGetValue(partition ?? -1, out var link))
                _links[partition ?? -1] = link =
                    new SenderLink(_session, $"send-{partition}", partition is null ? Hub : $"{Hub}/Partitions/{partition}");
            link.Send(
                message, static (_, _, state, outcome) => ((TaskCompletionSource<bool>)outcome).TrySetResult(state is Accepted), outcome);
        }
        catch (Exception e) when (e is AmqpException or SocketException or IOException or ObjectDisposedException)
        {
            outcome.TrySetResult(false);
        }

        return outcome.Task;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            _connection.Close(TimeSpan.Zero);
        }
        catch (Exception e) when (e is AmqpException or SocketException or IOException or ObjectDisposedException)
        {
            // It is broken already.
        }
    }

    private async Task<bool> TryAuthoriseAsync(DirectEndpoint endpoint)
    {
        var audience = $"amqp://{endpoint.Host}/{Hub}";
        var (resource, expiry) = (Uri.EscapeDataString(audience), (_openedAt + s_tokenLifetime).ToUnixTimeSeconds());
        var signature = Convert.ToBase64String(
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(endpoint.Key), Encoding.UTF8.GetBytes($"{resource}\n{expiry}")));
        var token = $"SharedAccessSignature sr={resource}&sig={Uri.EscapeDataString(signature)}&se={expiry}"
            + $"&skn={Uri.EscapeDataString(endpoint.KeyName)}";
        await AskAsync("$cbs", "put-token", "servicebus.windows.net:sastoken", audience, token);
        var hub = await AskAsync("$management", "READ", "com.microsoft:eventhub", Hub, "");
        Partitions = (hub?.Body as Map)?["partition_count"] as int? ?? 0;
        return Partitions > 0;
    }

    private Task<Message?> AskAsync(string node, string operation, string type, string name, string body)
    {
        var replyTo = $"{node}-replies";
        var replies = new ReceiverLink(
            _session, replyTo, new Attach { Source = new Source { Address = node }, Target = new Target { Address = replyTo } }, null);
        var request = new Message(body)
        {
            Properties = new Properties { MessageId = operation, ReplyTo = replyTo },
            ApplicationProperties = new ApplicationProperties { ["operation"] = operation, ["type"] = type, ["name"] = name },
        };
        var reply = replies.ReceiveAsync(Timeout);
        new SenderLink(_session, $"{node}-requests", node).Send(request, null, null);
        return reply;
    }
}
