using System.Globalization;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Monitoring;

/// <summary>Stores a job's log beside its spec, as immutable segments of JSON lines whose names sort by time.</summary>
internal sealed class JobLogStore(IObjectStore store, TimeProvider time)
{
    private const int ParallelReads = 16;

    /// <summary>Adds a segment, unless the job was deleted.</summary>
    public async Task AppendAsync(string jobId, IEnumerable<JobLogEntry> entries, CancellationToken cancellationToken)
    {
        if (!await JobExistsAsync())
            return;
        using var lines = new MemoryStream();
        foreach (var entry in entries)
        {
            await JsonSerializer.SerializeAsync(lines, entry, StoredJson.Options, cancellationToken);
            lines.WriteByte((byte)'\n');
        }
        lines.Position = 0;
        var stamp = time.GetUtcNow().ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
        var path = $"{JobFiles.Log(jobId)}{stamp}-{JobLogEntry.NewId()}.jsonl";
        await store.WriteAsync(JobFiles.Container, path, lines, WriteCondition.None, cancellationToken);
        if (!await JobExistsAsync())
            await store.DeleteAsync(JobFiles.Container, path, cancellationToken);

        async Task<bool> JobExistsAsync() => await store.FindAsync(JobFiles.Container, JobFiles.Spec(jobId), cancellationToken) is not null;
    }

    /// <summary>The entries of the newest segments, until there are more than <paramref name="count"/> distinct ones.</summary>
    public async Task<List<JobLogEntry>> ReadAsync(string jobId, int count, CancellationToken cancellationToken)
    {
        var paths = await store.ListSortedAsync(JobFiles.Container, JobFiles.Log(jobId), cancellationToken)
            .Select(blob => blob.Path).Reverse().ToListAsync(cancellationToken);
        var (entries, ids) = (new List<JobLogEntry>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var chunk in paths.Chunk(ParallelReads).TakeWhile(_ => ids.Count <= count))
        {
            var segments = await Task.WhenAll(chunk.Select(path => store.TryReadAllAsync(JobFiles.Container, path, cancellationToken)));
            foreach (var entry in segments.SelectMany(segment => Parse(segment)))
            {
                entries.Add(entry);
                ids.Add(entry.Id);
            }
        }
        return entries;
    }

    private static List<JobLogEntry> Parse(ReadOnlySpan<byte> segment)
    {
        var entries = new List<JobLogEntry>();
        foreach (var range in segment.Split((byte)'\n'))
        {
            if (!segment[range].IsEmpty && MonitoringBlobs.ParseOrDefault<JobLogEntry>(segment[range]) is { } entry)
                entries.Add(entry);
        }
        return entries;
    }
}
