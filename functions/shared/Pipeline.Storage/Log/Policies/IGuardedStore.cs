namespace Pipeline.Storage;

/// <summary>A store that checks who may read and write a file, and where.</summary>
internal interface IGuardedStore
{
    /// <summary>That layer of a store; null if it has none.</summary>
    static IGuardedStore? Of(IObjectStore store) => store.Layer<IGuardedStore>();

    /// <summary>Fetches the rules for a file of a store, if that has any.</summary>
    static Task PrefetchAsync(IObjectStore store, string container, string path, CancellationToken ct) =>
        Of(store)?.PrefetchAsync(container, path, ct) ?? Task.CompletedTask;

    /// <summary>Checks and records all that opening a file would.</summary>
    ValueTask EnsureReadableAsync(string container, string path, CancellationToken ct);

    /// <summary>Fetches the rules for a file, so that opening or writing it need not wait for them. It decides nothing.</summary>
    Task PrefetchAsync(string container, string path, CancellationToken ct);
}
