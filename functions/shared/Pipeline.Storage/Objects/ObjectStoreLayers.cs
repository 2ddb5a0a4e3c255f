namespace Pipeline.Storage;

/// <summary>Looks beneath the layers of a store.</summary>
internal static class ObjectStoreLayers
{
    /// <summary>The store that keeps the objects: for the host's own triggers, and for whoever must know of which kind it is.</summary>
    public static IObjectStore Innermost(this IObjectStore store)
    {
        while (store is IObjectStoreLayer layer)
            store = layer.Inner;
        return store;
    }

    /// <summary>The outermost layer of a kind; null if the store has none.</summary>
    internal static T? Layer<T>(this IObjectStore store) where T : class
    {
        while (store is IObjectStoreLayer layer and not T) store = layer.Inner;
        return store as T;
    }

    /// <summary>The store beneath all layers that has a container, of which an app with two accounts has two.</summary>
    internal static IObjectStore AccountOf(this IObjectStore store, string container) =>
        store.Innermost() is TwoAccountObjectStore two ? two.Of(container).Innermost() : store.Innermost();
}
