using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Storage;

/// <summary>A container, bucket or directory that an operator has named in the settings <c>PipelineConnections__NAME</c>.</summary>
/// <param name="Store">Its store.</param>
/// <param name="Container">Its container.</param>
/// <param name="Prefix">The folder that it is limited to, with a trailing slash; empty for the whole container.</param>
internal sealed record StorageConnection(IObjectStore Store, string Container, string Prefix)
{
    /// <summary>The section of the settings.</summary>
    public const string Section = "PipelineConnections";

    /// <summary>Whether exports may write to it.</summary>
    public bool IsWritable { get; private init; }

    /// <summary>Reads a connection's settings, without connecting.</summary>
    /// <exception cref="InvalidObjectNameException">There is no such connection, or its settings are invalid.</exception>
    public static StorageConnection Read(IConfiguration configuration, string name, IBuckets? buckets = null)
    {
        var (settings, shown) = (configuration.GetSection(Section).GetSection(name), $"{Section}__{name}");
        if (!settings.Exists())
        {
            var known = new[] { Section, IDatabases.Section }.SelectMany(s => configuration.GetSection(s).GetChildren()).Select(s => s.Key);
            throw new InvalidObjectNameException($"There is no connection '{name}'.{NearestName.Hint(name, known)} "
                + $"Set {shown}__container (Blob storage), {shown}__bucket (S3) or {IDatabases.Section}__{name} (PostgreSQL) "
                + "to define it.");
        }

        try
        {
            return bool.TryParse(Part("writable") ?? "false", out var isWritable) ? Open() with { IsWritable = isWritable }
                : throw new StorageException($"{shown}__writable must be true or false.");
        }
        catch (StorageException e)
        {
            throw new InvalidObjectNameException($"The settings of connection '{name}' are invalid. {e.Message}");
        }

        StorageConnection Open()
        {
            var prefix = Part("path")?.Trim('/') is { Length: > 0 } path ? $"{path}/" : "";
            ObjectName.CheckPrefix(prefix, allowsColons: true);
            if (Part("directory") is { Length: > 0 } directory)
            {
                var folder = new DirectoryObjectStore(directory) { IsOneContainer = true, HasForeignNames = true };
                return Directory.Exists(directory) ? new StorageConnection(folder, DatasetFolders.Container, prefix)
                    : throw new StorageException($"The folder in {shown}__directory does not exist.");
            }

            if (Part("bucket") is { Length: > 0 } bucket)
            {
                var store = (buckets ?? throw new StorageException("This app has no S3 connector.")).Open(settings, shown);
                return bucket.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '_')
                    ? new StorageConnection(store, bucket, prefix)
                    : throw new StorageException($"{shown}__bucket must be only the bucket's name. A folder goes in {shown}__path.");
            }

            var container = Part("container")
                ?? throw new StorageException($"Set {shown}__container, {shown}__bucket or {shown}__directory.");
            var account = StorageAccountSettings.Read(configuration, settings.Path) is { } own ? own with { Name = shown }
                : StorageAccountSettings.Read(configuration, ObjectStoreFactory.DataAccount)
                    ?? StorageAccountSettings.Read(configuration, ObjectStoreFactory.HostAccount)
                    ?? throw new StorageException($"Set {shown} to a connection string, or set {shown}__accountName.");
            return new StorageConnection(CreateBlobStore(account, container), container, prefix);
        }

        string? Part(string key) => settings[key];
    }

    // The Azure libraries load only where they are used.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static BlobObjectStore CreateBlobStore(StorageAccountSettings account, string container)
    {
        var store = new BlobObjectStore(account.CreateClient()) { HasForeignNames = true };
        store.CheckContainer(container);
        return store;
    }
}
