using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>The storage connections that the settings name. Each is set up when it is first used.</summary>
internal sealed class StorageConnections(IConfiguration configuration, IBuckets? buckets = null)
{
    private readonly ConcurrentDictionary<string, StorageConnection> _known = new(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc cref="StorageConnection.Read"/>
    public StorageConnection Get(string name) => _known.GetOrAdd(name, key => StorageConnection.Read(configuration, key, buckets));

    /// <summary>Whether a name is that of a database instead.</summary>
    public bool IsDatabase(string name) => IDatabases.ConnectionString(configuration, name) is not null;
}
