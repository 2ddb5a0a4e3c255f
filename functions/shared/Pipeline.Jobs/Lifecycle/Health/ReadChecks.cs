using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using BitFaster.Caching.Lru;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Finds whether the commits of a source have changed the rows that a result was computed from.</summary>
/// <remarks>
/// Commits expire long before a report does. So each day, <see cref="SaveAsync"/> stores up to which version each of a table's reads is
/// unchanged, and a check starts there. Without that document and those commits, a read counts as changed.
/// </remarks>
/// <param name="datasets">The app's catalog.</param>
/// <param name="result">The table that has the reads; null for an export.</param>
internal sealed class ReadChecks(DatasetCatalog datasets, DeltaSnapshot? result)
{
    public const string Container = "monitoring";
    public const string Folder = "reads/";

    // Beyond so many commits that are not checked yet, a request assumes a change.
    private const int MaxCommits = 2_000;
    private const int CommitsAtOnce = 64;

    private static readonly ConditionalWeakTable<LogCache, ConcurrentLru<string, Verdict>> s_verdicts = [];

    private readonly ConcurrentLru<string, Verdict> _verdicts = s_verdicts.GetValue(datasets.Log.Cache, _ => new(capacity: 16_384));
    private readonly ConcurrentDictionary<string, SourceCommits> _sources = [];

    private string Path => $"{Folder}{Fingerprint.Of(TableLineage.IdOf(result!.Metadata))}.json";

    /// <summary>What a table has recorded: as a job's output, or as a materialized view.</summary>
    public static IEnumerable<SourceRead> ReadsOf(DeltaSnapshot table) =>
        ViewState.Of(table)?.Reads() ?? ReadRecord.Of(table).SelectMany(record => record.Reads);

    /// <summary>Whether the rows of a read may have changed; null if its table no longer exists.</summary>
    public async Task<bool?> HasChangedAsync(SourceRead read, CancellationToken ct) =>
        (await CheckAsync(read, MaxCommits, ct))?.HasChanged;

    /// <summary>Stores how far the reads of the table are unchanged.</summary>
    public async Task SaveAsync(CancellationToken ct)
    {
        var unchanged = new Dictionary<string, long>();
        foreach (var read in ReadsOf(result!).Where(read => TableHealth.IsStored(read.Dataset)))
        {
            if (await CheckAsync(read, long.MaxValue, ct) is { HasChanged: false } verdict && verdict.Version > read.Version)
                unchanged[KeyOf(read)] = verdict.Version;
        }

        if (unchanged.Count == 0) return;
        using var json = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(unchanged));
        await datasets.Store.WriteAsync(Container, Path, json, WriteCondition.None, ct);
    }

    // An export has verdicts of its own, as more commits change it.
    private string KeyOf(SourceRead read) =>
        Fingerprint.Of(read.TableId, SqlText.Number(read.Version), read.Period?.Predicate ?? "") + (result is null ? " export" : "");

    private async Task<Verdict?> CheckAsync(SourceRead read, long maxCommits, CancellationToken ct)
    {
        if ((await datasets.Relations.FindAsync(read.Dataset, ct)).Table is not { } source) return null;
        var isSameTable = source.Metadata.Id == read.TableId;
        if (!isSameTable || source.Version <= read.Version) return new Verdict(source.Version, HasChanged: !isSameTable);
        var key = KeyOf(read);
        if (!_verdicts.TryGet(key, out var verdict)) verdict = new Verdict(read.Version, HasChanged: false);
        if (!verdict.HasChanged && source.Version - verdict.Version > CommitsAtOnce)
            verdict = verdict with { Version = Math.Max(verdict.Version, (await ReadSavedAsync(ct)).GetValueOrDefault(key)) };
        if (source.Version - verdict.Version > maxCommits) return verdict with { HasChanged = true };
        var log = _sources.GetOrAdd(source.Dataset, _ => new SourceCommits(datasets, source));
        while (!verdict.HasChanged && verdict.Version < source.Version)
        {
            // The first commit after a read without a period is most likely a change. The batches of all other reads end together.
            var batch = read.Period is null ? 1 : CommitsAtOnce - (verdict.Version % CommitsAtOnce);
            var count = (int)Math.Min(source.Version - verdict.Version, batch);
            var versions = Enumerable.Range(1, count).Select(step => verdict.Version + step).ToList();
            var commits = await Concurrent.SelectAsync(versions, version => log.AtAsync(version, ct), ct);
            var isKnown = commits.All(commit => commit is { Kind: not CommitKind.Erased });
            // The check of a removal reads an earlier version, and perhaps data files.
            var isCheap = isKnown && (read.Period is null || commits.All(commit => commit!.Removed.Count == 0));
            var saved = isCheap ? 0 : (await ReadSavedAsync(ct)).GetValueOrDefault(key);
            verdict = saved > verdict.Version ? new Verdict(saved, HasChanged: false)
                : new Verdict(versions[^1], !isKnown || await ChangesAsync(read, log, verdict.Version, commits!, ct));
            _verdicts.AddOrUpdate(key, verdict);
        }

        return verdict;
    }

    private async Task<bool> ChangesAsync(
        SourceRead read, SourceCommits log, long before, IReadOnlyList<TableCommit> commits, CancellationToken ct)
    {
        // The file has the columns as they were.
        if (result is null && commits.Any(commit => DeltaOperations.RewritesColumn(commit.Operation))) return true;
        if (!commits.Any(commit => commit.ChangesRows)) return false;
        if (read.Period is null) return true;
        try
        {
            return await log.MayChangeAsync(read, before, commits, ct);
        }
        catch (UntrackedRowsException)
        {
            return true;
        }
    }

    private Task<Dictionary<string, long>> ReadSavedAsync(CancellationToken ct) => result is null
        ? Task.FromResult<Dictionary<string, long>>([])
        : datasets.Relations.OnceAsync(result.Dataset, nameof(ReadChecks), async () =>
        {
            try
            {
                return (await datasets.Store.FindJsonAsync<Dictionary<string, long>>(Container, Path, StoredJson.Options, ct))?.Value ?? [];
            }
            catch (DamagedObjectException)
            {
                return [];
            }
        });

    /// <summary>Whether the commits up to a version have changed a read.</summary>
    private readonly record struct Verdict(long Version, bool HasChanged);
}
