using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What is kept of a stream beside what it has published: alerts, order books and events that could not be read. It goes with the stream, as
/// another stream of the same name begins with its own first commit.</summary>
internal sealed class SinkStates(IObjectStore store, IEnumerable<SinkStateContainer> containers)
{
    /// <summary>Removes all of it.</summary>
    public async Task RemoveAsync(string stream, CancellationToken ct)
    {
        var folders = containers.Select(container => (container.Name, $"{stream}/"))
            .Append((Quarantine.Container, DeadLetterFile.FolderOf(stream)));
        foreach (var (container, folder) in folders)
        {
            await foreach (var file in store.ListAsync(container, folder, ct)) await store.DeleteAsync(container, file.Path, ct);
        }
    }
}
