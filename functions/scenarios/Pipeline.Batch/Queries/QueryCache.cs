using System.Runtime.CompilerServices;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>All that the rows of a deterministic query depend on.</summary>
/// <param name="User">Who asks. Nobody can tell from a hit what others have asked.</param>
/// <param name="Sql">The query, with its views, parameters and its user's groups in place.</param>
/// <param name="Tables">The versions that it reads.</param>
internal sealed record QueryKey(string? User, string Sql, string Tables);

/// <summary>
/// The results of this instance's recent queries. A version of a table never changes, so an entry never has to be invalidated: after a
/// write or an erasure, no query has its key. The caller checks rights and policies before it looks here.
/// </summary>
internal sealed class QueryCache(long maxBytes, TimeProvider time) : IMemoryHolder, IDisposable
{
    public const string Setting = "PipelineQueryCache";
    public const long MaxEntryBytes = 4 << 20;

    private const long DefaultBytes = 64 << 20;
    private const int BytesPerEntry = 1_000;

    // This bounds how long memory has rows that were deleted or erased.
    private static readonly TimeSpan s_lifetime = TimeSpan.FromHours(1);

    // A log that is replaced, as by a restore, can repeat an id and a version, but is read into a new snapshot.
    private static readonly ConditionalWeakTable<DatasetSnapshot, string> s_versions = [];

    private readonly MemoryCache _entries =
        new(new MemoryCacheOptions { SizeLimit = maxBytes, CompactionPercentage = 0.25, TrackStatistics = true });

    public long Bytes => _entries.GetCurrentStatistics()?.CurrentEstimatedSize ?? 0;

    /// <summary>The size that the settings give it.</summary>
    public static long SizeOf(IConfiguration? configuration) => CacheSetting.Read(configuration, Setting, "64MB") ?? DefaultBytes;

    /// <summary>
    /// The key of a query; null if the cache is off, or if it reads anything but the current versions of the app's tables.
    /// </summary>
    public QueryKey? KeyOf(LoweredJob job)
    {
        if (maxBytes == 0 || !job.ReadsOnlyCurrentTables) return null;
        var tables = job.Query.Tables.Select(table => $"{s_versions.GetValue(table.Dataset, _ => $"{Guid.NewGuid()}")}{table.Schema.Name}");
        return new QueryKey(Caller.Current?.Name, job.Query.Spec.Query, string.Join('\0', tables));
    }

    public QueryAnswer? Find(QueryKey key, AnswerForm form) => _entries.Get<QueryAnswer>((key, form));

    public void Add(QueryKey key, AnswerForm form, QueryAnswer answer)
    {
        if (answer.Bytes is <= MaxEntryBytes and var bytes) Add((key, form), answer with { IsCached = true }, SizeOf(key) + bytes);
    }

    /// <summary>The id of the job that a query became; null for none.</summary>
    public string? FindJob(QueryKey key) => _entries.Get<string>(key);

    public void AddJob(QueryKey key, string id) => Add(key, id, SizeOf(key));

    public void Shrink() => _entries.Compact(1);

    public void Dispose()
    {
        Shrink();
        _entries.Dispose();
    }

    private static long SizeOf(QueryKey key) => BytesPerEntry + (2L * (key.Sql.Length + key.Tables.Length));

    // A token removes an entry on time, also if nobody uses the cache.
    private void Add(object key, object value, long bytes)
    {
        var expiry = new CancellationTokenSource(s_lifetime, time);
        _entries.Set(key, value, new MemoryCacheEntryOptions { Size = bytes }
            .AddExpirationToken(new CancellationChangeToken(expiry.Token))
            .RegisterPostEvictionCallback((_, _, _, _) => expiry.Dispose()));
    }
}
