using System.Collections.Concurrent;
using System.Text.Json;
using Pipeline.Embedded.EventHubs.Log;

namespace Pipeline.Embedded.EventHubs;

/// <summary>
/// The hubs of an endpoint: those that its options declare, and those that were created on demand. Each of the latter has its
/// declaration in its folder, and exists as long as that file does.
/// </summary>
/// <param name="folder">Where each hub has a folder.</param>
/// <param name="options">The endpoint's options.</param>
internal sealed class HubStore(string folder, EventHubsOptions options) : IDisposable
{
    /// <summary>How many partitions all hubs may have together. Each has a thread and an open file.</summary>
    public const int MaxPartitions = 4096;

    private const string DeclarationFile = "created.json";

    // No hub's name starts with a dot.
    private const string DeletedFolder = ".deleted";

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private readonly ConcurrentDictionary<string, EventHub> _hubs = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _changing = new();
    private bool _isDisposed;

    /// <summary>The hubs by name; without regard to case.</summary>
    public IReadOnlyDictionary<string, EventHub> Hubs => _hubs;

    /// <summary>Opens all hubs. The options override what a hub was created with.</summary>
    public Task OpenAsync(CancellationToken cancellationToken)
    {
        EmptyDeleted();
        var created = Directory.GetDirectories(folder).Select(hub => Path.Combine(hub, DeclarationFile)).Where(File.Exists).Select(Read);
        var all = options.Hubs.Concat(created).DistinctBy(hub => hub.Name, StringComparer.OrdinalIgnoreCase).ToList();
        return Parallel.ForEachAsync(all, cancellationToken, (declaration, _) =>
        {
            _hubs[declaration.Name] = Open(declaration);
            return ValueTask.CompletedTask;
        });
    }

    /// <summary>Refuses a hub that could not be created.</summary>
    /// <exception cref="BrokerException">Its name or one of its numbers is not valid.</exception>
    public void Validate(HubDeclaration declaration)
    {
        declaration.Validate();
        if (File.Exists(FolderOf(declaration.Name)))
            throw new BrokerException($"The name '{declaration.Name}' is reserved. Use another name for the event hub.");
    }

    /// <summary>Creates a hub.</summary>
    /// <returns>False where it exists already.</returns>
    /// <exception cref="BrokerException">It is not valid, or cannot be stored.</exception>
    public bool Create(HubDeclaration declaration)
    {
        Validate(declaration);
        lock (_changing)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_hubs.ContainsKey(declaration.Name)) return false;
            if (_hubs.Values.Sum(hub => hub.Partitions.Count) + declaration.PartitionCount > MaxPartitions)
                throw new BrokerException($"All event hubs together may have {MaxPartitions} partitions. Delete a hub, or use fewer.");
            EventHub? hub = null;
            try
            {
                hub = Open(declaration with { ConsumerGroups = options.ConsumerGroups });
                var stored = new Created(declaration.Name, declaration.Log.RetentionTime, declaration.Log.RetentionBytes);
                AtomicFile.TryCreate(Path.Combine(hub.Folder, DeclarationFile), JsonSerializer.SerializeToUtf8Bytes(stored, s_json));
                _hubs[declaration.Name] = hub;
                return true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or LogDamagedException)
            {
                hub?.Dispose();
                throw new BrokerException($"Cannot create the event hub '{declaration.Name}': {e.Message}", e);
            }
        }
    }

    /// <summary>Deletes a hub that was created on demand, with its events.</summary>
    /// <returns>False where there is none.</returns>
    /// <exception cref="BrokerException">The options declare it, or its files cannot be deleted.</exception>
    public bool Delete(string name)
    {
        if (options.Hubs.Any(declared => declared.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
            throw new BrokerException($"The event hub '{name}' is declared by the app's settings or functions, and cannot be deleted.");
        lock (_changing)
        {
            if (!_hubs.TryRemove(name, out var hub)) return false;
            hub.IsDeleted = true;
            hub.Dispose();
            try
            {
                // Moved first: a crash must not leave a hub with half of its files.
                EmptyDeleted();
                PortableFile.MoveFolder(hub.Folder, Path.Combine(folder, DeletedFolder));
                EmptyDeleted();
                return true;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new BrokerException($"The event hub '{name}' is closed, but {hub.Folder} could not be deleted: {e.Message}", e);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_changing)
        {
            _isDisposed = true;
            Parallel.ForEach(_hubs.Values, hub => hub.Dispose());
        }
    }

    private string FolderOf(string name) => Path.Combine(folder, name.ToLowerInvariant());

    private EventHub Open(HubDeclaration hub) => EventHub.Open(FolderOf(hub.Name), hub, options.TimeProvider, options.Logger);

    private void EmptyDeleted()
    {
        if (Path.Combine(folder, DeletedFolder) is var deleted && Directory.Exists(deleted)) PortableFile.DeleteFolder(deleted);
    }

    private HubDeclaration Read(string path)
    {
        try
        {
            var stored = JsonSerializer.Deserialize<Created>(PortableFile.ReadAllText(path), s_json)
                ?? throw new JsonException("It is empty.");
            var declaration = new HubDeclaration(stored.Name)
            {
                KeepsPartitions = true,
                ConsumerGroups = options.ConsumerGroups,
                Log = new LogOptions { RetentionTime = stored.RetentionTime, RetentionBytes = stored.RetentionBytes },
            };
            declaration.Validate();
            return declaration;
        }
        catch (JsonException e)
        {
            throw new BrokerException($"{path} is not valid: {e.Message} Delete it and create the hub again; its events are retained.", e);
        }
    }

    private sealed record Created(string Name, TimeSpan RetentionTime, long RetentionBytes);
}
