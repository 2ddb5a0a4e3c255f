using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// A stored file with some queries of one user. Its name has their range of ids, so that a listing starts with the newest, and a page
/// opens only the files that it needs. Instances never write the same file.
/// </summary>
internal sealed partial record QuerySegment(string NewestId, string OldestId, string UserHash)
{
    public const string Container = "queries";

    private const int TimeDigits = 19;

    public string Path => $"{NewestId}_{OldestId}_{UserHash}.json";

    /// <summary>When its newest query arrived.</summary>
    public DateTimeOffset At =>
        new(DateTimeOffset.MaxValue.UtcTicks - long.Parse(NewestId.AsSpan(0, TimeDigits), CultureInfo.InvariantCulture), TimeSpan.Zero);

    /// <summary>A new id of a query. Its first part counts down with time.</summary>
    public static string NewId(DateTimeOffset at) => string.Create(
        CultureInfo.InvariantCulture,
        $"{DateTimeOffset.MaxValue.UtcTicks - at.UtcTicks:D19}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");

    public static bool IsId(string text) => IdPattern().IsMatch(text);

    public static string HashOf(string user) => Fingerprint.Of([user])[..8];

    /// <summary>All segments, newest first.</summary>
    public static IAsyncEnumerable<QuerySegment> ListNewestAsync(IObjectStore store, CancellationToken ct) =>
        store.ListNumberedAsync(Container, "", TimeDigits, ct).Select(file => Parse(file.Path)).OfType<QuerySegment>();

    /// <summary>All segments, in any order.</summary>
    public static IAsyncEnumerable<QuerySegment> ListAsync(IObjectStore store, CancellationToken ct) =>
        store.ListAsync(Container, "", ct).Select(file => Parse(file.Path)).OfType<QuerySegment>();

    /// <summary>Its records; null if it has been deleted.</summary>
    public Task<(List<QueryRecord> Value, string ETag)?> ReadAsync(IObjectStore store, CancellationToken ct) =>
        store.FindJsonAsync<List<QueryRecord>>(Container, Path, StoredJson.Options, ct);

    public async Task WriteAsync(IObjectStore store, List<QueryRecord> records, WriteCondition condition, CancellationToken ct)
    {
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(records, StoredJson.Options));
        await store.WriteAsync(Container, Path, json, condition, ct);
    }

    private static QuerySegment? Parse(string path) =>
        path.Split('_', '.') is [var newest, var oldest, var user, "json"] && IsId(newest) ? new QuerySegment(newest, oldest, user) : null;

    [GeneratedRegex(@"\A[0-2][0-9]{18}-[0-9a-f]{8}\z")]
    private static partial Regex IdPattern();
}
