using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Memory;
using Pipeline.Grid.Units;
using Pipeline.Storage;

namespace Pipeline.Grid.Splitting;

/// <summary>Reads small inputs from their bundles. Units are sent in order, so one read of a bundle serves many downloads.</summary>
internal sealed class BundledInputs(IObjectStore store) : IDisposable
{
    private const long MaxCachedBytes = 32 << 20;

    // Short, as it also limits how long the inputs of a closed job can be downloaded.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(1);

    private readonly MemoryCache _cache = new(new MemoryCacheOptions { SizeLimit = MaxCachedBytes });
    private readonly ConcurrentDictionary<string, Lazy<Task<byte[]?>>> _loads = new();

    /// <returns>Null if there is no such bundle, or the range is outside it.</returns>
    public async Task<byte[]?> FindAsync(string jobId, InputRange range, CancellationToken ct)
    {
        var path = GridFiles.InputBundle(jobId, range.Bundle);
        var bundle = _cache.Get<byte[]>(path) ?? await _loads.GetOrAdd(path, _ => new(() => LoadAsync(path))).Value.WaitAsync(ct);
        if (bundle is null) return null;
        return range.Length <= bundle.Length - range.Offset ? bundle.AsSpan(range.Offset, range.Length).ToArray() : null;
    }

    public void Dispose() => _cache.Dispose();

    // Several requests wait for it, so none of them cancels it.
    private async Task<byte[]?> LoadAsync(string path)
    {
        try
        {
            if (await store.TryReadAllAsync(GridFiles.Container, path, CancellationToken.None) is not { } bundle) return null;
            var options = new MemoryCacheEntryOptions { Size = bundle.Length, AbsoluteExpirationRelativeToNow = s_lifetime };
            return _cache.Set(path, bundle, options);
        }
        finally
        {
            _loads.TryRemove(path, out _);
        }
    }
}
