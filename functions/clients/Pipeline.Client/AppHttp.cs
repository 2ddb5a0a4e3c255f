namespace Pipeline.Client;

/// <summary>The way to an app over HTTP, for clients and for volunteers.</summary>
internal static class AppHttp
{
    /// <summary>A client without a time limit, whose requests go below an address.</summary>
    /// <param name="url">The app's address.</param>
    /// <param name="adjust">Sets what is particular to the caller.</param>
    /// <param name="outer">What requests go through first; null for nothing.</param>
    public static HttpClient Create(Uri url, Action<SocketsHttpHandler> adjust, DelegatingHandler? outer = null)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(15),
            // A proxy that the environment names cannot reach this machine's own loopback, and must not see keys meant for it.
            UseProxy = !url.IsLoopback,
            // Keys and tokens are for this app, not for wherever it may point.
            AllowAutoRedirect = false,
        };
        adjust(handler);
        var last = outer;
        while (last?.InnerHandler is DelegatingHandler inner)
            last = inner;
        if (last is not null)
            last.InnerHandler = handler;
        return new HttpClient(outer ?? (HttpMessageHandler)handler)
        {
            BaseAddress = BaseOf(url),
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>An app's address, as relative ones are resolved against it.</summary>
    public static Uri BaseOf(Uri url) => url.AbsolutePath.EndsWith('/') ? url : new Uri(url.AbsoluteUri + "/");
}
