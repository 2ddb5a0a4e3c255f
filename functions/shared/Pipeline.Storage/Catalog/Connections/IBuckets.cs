using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>The connector for S3.</summary>
internal interface IBuckets
{
    /// <summary>Makes a store whose containers are buckets, without connecting.</summary>
    /// <param name="settings">The settings of a connection.</param>
    /// <param name="shown">How messages call them.</param>
    /// <exception cref="StorageException">They are invalid.</exception>
    IObjectStore Open(IConfigurationSection settings, string shown);
}
