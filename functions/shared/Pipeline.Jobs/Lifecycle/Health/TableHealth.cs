using System.Runtime.CompilerServices;
using BitFaster.Caching.Lru;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Finds the issues of tables and of all that they are made from, for one request.</summary>
/// <remarks>
/// What a table's own log and folder show is always current. All else is cached for each of its versions for a few seconds, so that the
/// requests of a query do not grow with the lineage.
/// </remarks>
internal sealed class TableHealth(DatasetCatalog catalog, bool usesCache = true)
{
    /// <summary>How long an instance relies on what it has found in Blob storage.</summary>
    public static readonly TimeSpan CachedFor = TimeSpan.FromSeconds(30);

    private static readonly ConditionalWeakTable<LogCache, Cache> s_caches = [];

    private readonly DatasetCatalog _datasets = catalog.ForStatement();
    private readonly Cache _cache = usesCache ? s_caches.GetValue(catalog.Log.Cache, _ => new Cache(catalog)) : new Cache(catalog);

    // The reader may have no right to the sources, so the app resolves them by itself.
    private readonly DatasetCatalog _ofApp = catalog.OfApp().ForStatement();

    /// <summary>The warnings of a query about the tables that it reads, for its user alone; null if there are none.</summary>
    public async Task<IReadOnlyList<string>?> WarnUserAsync(DataUse use, CancellationToken ct) =>
        ReadWarnings.Join(null, await DescribeAsync(await FindAsync(use, ct), ct));

    /// <summary>Those of a job or an export, which others may see. They have details only of the tables that its query names.</summary>
    public async Task<IReadOnlyList<string>?> WarnAllAsync(DataUse use, CancellationToken ct)
    {
        var named = DataUse.Datasets(use.Inputs.Except(use.ViewSources)).ToHashSet();
        return ReadWarnings.Join(null, (await FindAsync(use, ct)).ConvertAll(issue => issue.ToWarning(named.Contains(issue.Table))));
    }

    /// <summary>The warnings of some issues, with details of the tables that the user may read.</summary>
    public async Task<List<string>> DescribeAsync(List<HealthIssue> issues, CancellationToken ct)
    {
        var visible = issues.Count == 0 ? [] : await _datasets.Access.FilterAsync(issues, issue => DataUse.Dataset(issue.Table), ct);
        return [.. issues.Select(issue => issue.ToWarning(visible.Contains(issue))).Distinct()];
    }

    /// <summary>The issues of a table and of its sources, the worst first.</summary>
    public async Task<List<HealthIssue>> FindAsync(string name, CancellationToken ct)
    {
        var unloaded = FindUnloadedAsync(name, ct);
        var alarms = ReadAlarmsAsync(ct);
        var relation = _datasets.Relations.FindOrUnreadableAsync(name, ct);
        await Task.WhenAll(unloaded, alarms, relation);
        var issues = await unloaded;
        if ((await relation).Table is not { } table) return issues;
        if (ClosedTable.Is(table)) return [.. InLog(table)];
        issues.AddRange(InLog(table).Concat((await alarms).IssuesOf(table)));
        if (!table.IsStaged && SourcesOf(table).Any())
            issues.AddRange(await _cache.GetAsync($"{table.Metadata.Id}/{table.Version}", () => FromSourcesAsync(table, ct)));
        return [.. issues.OrderByDescending(issue => issue.Cause.State)];
    }

    /// <summary>The same for any relation. A plain view has the issues of all that it reads.</summary>
    public async Task<List<HealthIssue>> FindThroughViewsAsync(string name, CancellationToken ct)
    {
        if (!IsStored(name)) return [];
        if (await _datasets.Relations.FindOrUnreadableAsync(name, ct) is not StoredDefinition own) return await FindAsync(name, ct);
        var (issues, seen, open) = (new List<HealthIssue>(), new HashSet<string> { name }, new Queue<string>([name]));
        while (open.TryDequeue(out var next))
        {
            var relation = next == name ? own : await _ofApp.Relations.FindOrUnreadableAsync(next, ct);
            var sources = relation is StoredDefinition stored ? stored.View.Tables.Values.Where(IsStored) : [];
            foreach (var source in sources.Where(seen.Add)) open.Enqueue(source);
            if (relation is not StoredDefinition) issues.AddRange(await new TableHealth(_ofApp).FindAsync(next, ct));
        }

        return [.. issues.Distinct().OrderByDescending(issue => issue.Cause.State)];
    }

    /// <summary>The issues of materialized views, and of the tables that subscriptions use or that have a target, by name.</summary>
    public async Task<Dictionary<string, List<HealthIssue>>> FindWatchedAsync(CancellationToken ct)
    {
        var alarms = await ReadAlarmsAsync(ct);
        var views = (await _datasets.Relations.ListViewsAsync(ct)).OfType<RefreshedView>().Select(view => view.Name);
        var names = views.Union(alarms.Subscribed).Union(alarms.WithTargets).Where(IsStored).ToList();
        return names.Zip(await Concurrent.SelectAsync(names, name => FindAsync(name, ct), ct)).ToDictionary();
    }

    /// <summary>The issues of some tables and of their sources.</summary>
    public async Task<List<HealthIssue>> FindAllAsync(IEnumerable<string> names, CancellationToken ct) =>
        [.. (await Task.WhenAll(names.Where(IsStored).Select(name => FindAsync(name, ct)))).SelectMany(issues => issues).Distinct()];

    /// <summary>The issues of an export's tables, and whether they have changed since. Null if a table has no log.</summary>
    public async Task<(List<HealthIssue> Issues, bool? HasChanged)> CheckExportAsync(ExportState export, CancellationToken ct)
    {
        var checks = new ReadChecks(_ofApp, result: null);
        var issues = await new TableHealth(_ofApp).FindAllAsync(export.Tables, ct);
        var changed = await Concurrent.SelectAsync(export.Reads, read => checks.HasChangedAsync(read, ct), ct);
        if (changed.Contains(true)) return (issues, true);
        foreach (var name in export.Tables.Except(export.Reads.Select(read => read.Dataset)))
        {
            if (!IsStored(name) || await _ofApp.Relations.FindAsync(name, ct) is not StoredDefinition) return (issues, null);
        }

        return (issues, changed.Contains(null) ? null : false);
    }

    public static IEnumerable<string> SourcesOf(DeltaSnapshot table, bool onlyDirect = false)
    {
        var current = TableLineage.Of(table.Metadata).Sources
            .Where(source => source is { IsReplaced: false, EndedAt: null } && (source.Via is null || !onlyDirect));
        var ofView = ViewState.Of(table)?.Sources.Select(source => source.Dataset) ?? [];
        return DataUse.Datasets(current.Select(source => source.Name)).Union(ofView).Where(name => IsStored(name) && name != table.Dataset);
    }

    public static bool IsStored(string name) => ObjectName.IsSegment(name) && !ConnectedName.Is(name) && !SchemaNames.IsTemporary(name);

    private static IEnumerable<HealthIssue> InLog(DeltaSnapshot table)
    {
        var name = table.Dataset;
        if (DoubtfulRows.IssueOf(table) is { } doubtful) yield return doubtful;
        foreach (var same in FileRecords.DefectsOf(table).GroupBy(one => one.Defect.Kind))
        {
            var (file, defect) = same.Last();
            var others = same.Count() > 1 ? $" information_schema.files lists {same.Count() - 1} more." : "";
            var (cause, verb) = file.IsSkipped() ? (HealthCause.UnloadedFiles, "lacks") : (HealthCause.DefectiveFiles, "has loaded");
            yield return new(name, cause, $"'{name}' {verb} '{file.ShownName()}'. {defect.Explain(name, file)}{others}");
        }

        foreach (var (check, action, count) in CheckResult.Of(table.Metadata).Where(result => result.Violations > 0))
        {
            yield return action == CheckAction.Quarantine
                ? new(name, HealthCause.Quarantine, $"the check '{check}' of '{name}' has set aside {ReadReport.Plural(count, "row")}.")
                : new(name, HealthCause.FailedCheck, $"the check '{check}' of '{name}' has {ReadReport.Plural(count, "violation")}.");
        }
    }

    private async Task<List<HealthIssue>> FindAsync(DataUse use, CancellationToken ct) =>
        (await FindAllAsync(use.InputDatasets.Except(use.OutputDatasets), ct)).FindAll(issue => !use.OutputDatasets.Contains(issue.Table));

    private Task<HealthAlarms> ReadAlarmsAsync(CancellationToken ct) => _ofApp.Relations.OnceAsync(
        "", nameof(HealthAlarms), () => _cache.GetAsync(nameof(HealthAlarms), () => HealthAlarms.ReadAsync(_ofApp.Store, ct)));

    private async Task<List<HealthIssue>> FindUnloadedAsync(string name, CancellationToken ct)
    {
        if (!await UnloadedList.ExistsAsync(_datasets.Store, _datasets.Relations, name, ct)) return [];
        return await OrUnreadableAsync(name, async () =>
            await UnloadedList.SummarizeAsync(_ofApp.Store, name, ct) is var (text, isWaiting)
                ? [new(name, isWaiting ? HealthCause.WaitingFiles : HealthCause.UnloadedFiles, text) { IsOfRejectedFiles = !isWaiting }]
                : []);
    }

    // A lineage lists the sources of its sources too.
    private async Task<List<HealthIssue>> FromSourcesAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var sources = await ClosedSources.ExcludeAsync(_ofApp.Relations, table, [.. SourcesOf(table)], ct);
        var inherited = await Concurrent.SelectAsync(sources, InheritAsync, ct);
        return [.. await OrUnreadableAsync(table.Dataset, () => FindLagAsync(table, ct)), .. inherited.SelectMany(issues => issues)];

        Task<List<HealthIssue>> InheritAsync(string name) => OrUnreadableAsync(name, async () =>
        {
            var issues = await _ofApp.Relations.OnceAsync(name, nameof(TableHealth), () => OfSourceAsync(name, ct));
            var isUnconcerned = issues.Exists(issue => issue.IsOfRejectedFiles)
                && await new RejectedFiles(_ofApp, table).AreOfOtherPeriodsAsync(name, sources, ct);
            return isUnconcerned ? issues.FindAll(issue => !issue.IsOfRejectedFiles) : issues;
        });
    }

    private async Task<List<HealthIssue>> OfSourceAsync(string name, CancellationToken ct)
    {
        var unloaded = FindUnloadedAsync(name, ct);
        var relation = _ofApp.Relations.FindAsync(name, ct);
        await Task.WhenAll(unloaded, relation);
        if ((await relation).Table is not { } table) return await unloaded;
        if (ClosedTable.Is(table)) return [.. InLog(table)];
        return [.. await unloaded, .. InLog(table), .. (await ReadAlarmsAsync(ct)).IssuesOf(table), .. await FindLagAsync(table, ct)];
    }

    private static async Task<List<HealthIssue>> OrUnreadableAsync(string name, Func<Task<List<HealthIssue>>> find)
    {
        try
        {
            return await find();
        }
        catch (StorageException e) when (!e.IsUnavailable)
        {
            return [new(name, HealthCause.Unreadable, $"'{name}' or one of its sources cannot be read.")];
        }
    }

    private async Task<List<HealthIssue>> FindLagAsync(DeltaSnapshot table, CancellationToken ct)
    {
        var hasTarget = (await ReadAlarmsAsync(ct)).WithTargets.Contains(table.Dataset);
        return await new SourceLag(_ofApp, table, hasTarget).FindAsync(ct) is { } lag ? [new(table.Dataset, HealthCause.Behind, lag)] : [];
    }

    private sealed class Cache(DatasetCatalog catalog)
    {
        private readonly bool _isLocal = catalog.Store.Innermost() is DirectoryObjectStore;
        private readonly TimeProvider _time = catalog.Time;
        private readonly ConcurrentLru<string, (long At, object Value)> _entries = new(capacity: 4_096);

        public async Task<T> GetAsync<T>(string key, Func<Task<T>> read) where T : class
        {
            if (_entries.TryGet(key, out var known) && _time.GetElapsedTime(known.At) < CachedFor) return (T)known.Value;
            var started = _time.GetTimestamp();
            var value = await read();
            if (!_isLocal) _entries.AddOrUpdate(key, (started, value));
            return value;
        }
    }
}
