using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Pipeline.Streams.Kafka;

/// <summary>The Kafka clusters that the settings name. All streams on this instance share them.</summary>
internal sealed class KafkaClusters(IConfiguration configuration, TimeProvider time, ILogger<KafkaClusters> logger) : IDisposable
{
    private readonly Dictionary<string, KafkaCluster> _clusters = new(StringComparer.OrdinalIgnoreCase);
    private bool _isDisposed;

    /// <summary>A cluster; it connects when it is first used.</summary>
    /// <exception cref="EventHubException">The settings have no such connection.</exception>
    public KafkaCluster Of(string connection)
    {
        lock (_clusters)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_clusters.TryGetValue(connection, out var known))
                return known;
            var clients = new KafkaClients(KafkaSettings.Read(configuration, connection), new SecretScrubber(configuration), logger);
            return _clusters[connection] = new KafkaCluster(clients, time);
        }
    }

    /// <summary>Why the settings have no connection of a name; null where they do.</summary>
    public string? FaultOf(string connection)
    {
        try
        {
            KafkaSettings.Read(configuration, connection);
            return null;
        }
        catch (EventHubException e)
        {
            return e.Message;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_clusters)
        {
            _isDisposed = true;
            foreach (var cluster in _clusters.Values)
                cluster.Dispose();
            _clusters.Clear();
        }
    }
}
