using System.Collections.Concurrent;
using System.Diagnostics;

namespace Pipeline.Storage;

/// <summary>
/// Resolves names to relations. Delta logs and the files of views are the truth, so the commits of other engines are seen too.
/// </summary>
/// <remarks>
/// The app's catalog asks the store at each call. That of a statement asks once for each name, so all steps of the statement see the
/// same version. It must not outlive the statement, and a commit checks that the version still holds.
/// </remarks>
internal sealed class RelationCatalog(IObjectStore store, DeltaLog log)
{
    private readonly IGuardedStore? _guard = IGuardedStore.Of(store);

    private ConcurrentDictionary<(string Name, string Question), Lazy<Task>>? Answers { get; init; }

    /// <summary>Whether <see cref="ForCommit"/> has made it.</summary>
    public bool IsForCommit { get; private init; }

    /// <summary>The transaction whose staged commits this catalog sees; null for none.</summary>
    public OpenTransaction? Transaction => log.Transaction;

    /// <summary>The requests that a commit has deferred.</summary>
    public Task Cleanup { get; private set; } = Task.CompletedTask;

    /// <summary>Whether a statement has opened a view that its probe had missed, as one that was committed but had no file.</summary>
    public bool HasMissedView { get; private set; }

    /// <summary>Finds names in any case, and reserves new ones.</summary>
    public DatasetNames Names => new(store, this);

    /// <summary>The catalog of a new statement; this one if it is a statement's already.</summary>
    public RelationCatalog ForStatement() => Answers is null ? new(store, log) { Answers = new() } : this;

    /// <summary>A catalog for one commit, whose caller overlaps the <see cref="Cleanup"/> with its own last requests.</summary>
    public RelationCatalog ForCommit() => new(store, log) { Answers = new(), IsForCommit = true };

    /// <summary>Takes over the probes of the catalog that has just admitted this statement.</summary>
    /// <remarks>A probe opens nothing, so every check of grants and residency is still made for this catalog.</remarks>
    public void AdoptProbesOf(RelationCatalog admission)
    {
        if (Answers is null || Transaction is not null || admission.Transaction is not null) return;
        foreach (var (key, answer) in admission.Answers ?? [])
            if (key.Question is nameof(RelationProbe) or nameof(HasPseudonymsAsync)) Answers.TryAdd(key, answer);
    }

    /// <summary>Waits for a request that only cleans up, unless the caller of the commit does that.</summary>
    public Task AwaitOrDeferAsync(Task cleanup)
    {
        if (!IsForCommit) return cleanup;
        Cleanup = Task.WhenAll(Cleanup, cleanup);
        return Task.CompletedTask;
    }

    /// <summary>What has exactly this name.</summary>
    /// <exception cref="DeltaException">Its log cannot be read.</exception>
    /// <exception cref="DataPolicyException">Its policy does not allow reading it here.</exception>
    public Task<Relation> FindAsync(string name, CancellationToken ct) => OnceAsync(name, nameof(Relation), () => ReadAsync(name, ct));

    /// <summary>Resolves a name for a list, where one relation that cannot be read must not hide the others.</summary>
    public async Task<Relation> FindOrUnreadableAsync(string name, CancellationToken ct)
    {
        try
        {
            var relation = await FindAsync(name, ct);
            _ = relation.View; // Parses the definition.
            return relation;
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException or DamagedObjectException)
        {
            return new UnreadableRelation(name);
        }
    }

    /// <summary>The plain view, source or sink of a name; null for anything else. It opens no table, so it may precede admission.</summary>
    public async Task<StoredDefinition?> FindDefinitionAsync(string name, CancellationToken ct) =>
        (await ProbeAsync(name, ct)).ViewFile is null ? null : await FindAsync(name, ct) as StoredDefinition;

    /// <summary>What a name's log says.</summary>
    public Task<NameState> FindStateAsync(string name, CancellationToken ct) => OnceAsync(name, nameof(NameState), async () =>
    {
        var probe = await ProbeAsync(name, ct);
        if (probe.Unused is null) return await log.ReadStateAsync(name, probe.Cached, ct);
        if (_guard is not null) await _guard.EnsureReadableAsync(DatasetFolders.Container, DeltaPath.LastCheckpoint(name), ct);
        return probe.Unused;
    });

    /// <summary>The columns that a dataset pseudonymises.</summary>
    public Task<PseudonymColumns> FindPseudonymsAsync(string name, CancellationToken ct) => OnceAsync(name, nameof(PseudonymColumns),
        async () => await HasPseudonymsAsync(name, ct) ? await DatasetPseudonyms.FindAsync(store, name, ct) : new PseudonymColumns([]));

    /// <summary>Whether it has any. This opens nothing, so it may precede admission.</summary>
    public Task<bool> HasPseudonymsAsync(string name, CancellationToken ct) => OnceAsync(name, nameof(HasPseudonymsAsync), async () =>
        await store.FindAsync(DatasetFolders.Container, DatasetPseudonyms.PathOf(name), ct) is not null);

    /// <summary>Which objects a name has. Its policy is fetched in the same round.</summary>
    public Task<RelationProbe> ProbeAsync(string name, CancellationToken ct) => OnceAsync(name, nameof(RelationProbe), async () =>
    {
        var policy = IGuardedStore.PrefetchAsync(store, DatasetFolders.Container, DatasetFolders.ViewOf(name), ct);
        var probe = ProbeObjectsAsync(name, ct);
        await Task.WhenAll(probe, policy);
        return await probe;
    });

    /// <summary>Probes the names of a statement concurrently, so that its later steps wait for none of them.</summary>
    /// <param name="read">The names that it reads.</param>
    /// <param name="written">Those that it writes.</param>
    /// <param name="ct">Cancels the requests.</param>
    public async Task PrefetchAsync(IEnumerable<string> read, IEnumerable<string> written, CancellationToken ct)
    {
        if (Answers is null) return;
        var targets = written.Where(IsName).Distinct().ToList();
        var all = Task.WhenAll(
            Concurrent.ForEachAsync(read.Where(IsName).Union(targets), name => ProbeAsync(name, ct), ct),
            Concurrent.ForEachAsync(targets, name => HasPseudonymsAsync(name, ct), ct));
        // The step that needs an answer reports its error.
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Probes the names of an admitted statement, and reads the logs and definitions that are not cached.</summary>
    public async Task ResolveAsync(IReadOnlyList<string> read, IEnumerable<string> written, CancellationToken ct)
    {
        if (Answers is null) return;
        var reading = Concurrent.ForEachAsync(read.Where(IsName).Distinct(), name => FindOrUnreadableAsync(name, ct), ct);
        await Task.WhenAll(reading, PrefetchAsync([], written, ct)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Identifies the versions that a statement has of some tables and views; null if only reading one would tell.</summary>
    public async Task<string?> VersionsOfAsync(IEnumerable<string> names, CancellationToken ct)
    {
        var versions = new List<string>();
        foreach (var name in names)
        {
            if (!IsName(name) || (await ProbeAsync(name, ct)).Version is not { } version) return null;
            versions.Add($"{name}/{version}");
        }

        return versions.Count == 0 ? null : string.Join('\n', versions);
    }

    /// <summary>The relations whose names start with a prefix, temporary ones too, by name. It lists no file of a Delta table.</summary>
    public async Task<List<Relation>> ListAsync(string prefix, CancellationToken ct) =>
        await ListAsync(await ListNamesAsync(prefix, ct), ct);

    /// <summary>All relations, with those in the <see cref="RecycleBin"/>.</summary>
    public async Task<List<Relation>> ListWithDroppedAsync(CancellationToken ct) =>
        await ListAsync((await store.ListFoldersAsync(DatasetFolders.Container, "", ct)).FindAll(IsName), ct);

    /// <summary>The relations among some names.</summary>
    public async Task<List<Relation>> ListAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        var found = await Concurrent.SelectAsync(names, FindListedAsync, ct);
        return [.. found.OfType<Relation>()];

        async Task<Relation?> FindListedAsync(string name) => await FindOrUnreadableAsync(name, ct) switch
        {
            MissingRelation => null,
            PlainFolder when !await HasDataFilesAsync(name, ct) => null,
            var relation => relation,
        };
    }

    /// <summary>The views of all kinds, the sources and the sinks, by name. Its requests do not grow with the number of tables.</summary>
    public Task<List<Relation>> ListViewsAsync(CancellationToken ct) => new ViewIndex(store).ListAsync(this, ct);

    /// <summary>The folders whose names start with a prefix and can be those of relations.</summary>
    public Task<List<string>> ListNamesAsync(string prefix, CancellationToken ct) => OnceAsync(prefix, nameof(ListNamesAsync), async () =>
        (await store.ListFoldersAsync(DatasetFolders.Container, prefix, ct)).FindAll(name => IsName(name) && !DroppedNames.Contains(name)));

    /// <inheritdoc cref="LakeListing.ReportAsync"/>
    public Task<T> ReportAsync<T>(Func<Task<T>> report, CancellationToken ct) =>
        LakeListing.ReportAsync(store, () => ListNamesAsync("", ct), report, ct);

    /// <summary>Makes a statement resolve a name again, after it has changed that itself.</summary>
    public void Evict(string name)
    {
        foreach (var key in Answers?.Keys.Where(key => key.Name == name) ?? []) Answers!.TryRemove(key, out _);
    }

    /// <summary>Asks a question about a name once for a statement. A question always has the same type of answer.</summary>
    public Task<T> OnceAsync<T>(string name, string question, Func<Task<T>> ask) =>
        Answers is null ? ask() : (Task<T>)Answers.GetOrAdd((name, question), _ => new Lazy<Task>(ask)).Value;

    private static bool IsName(string name) => ObjectName.IsSegment(name) && !ConnectedName.Is(name);

    private async Task<RelationProbe> ProbeObjectsAsync(string name, CancellationToken ct)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var probe = await ProbeStoredAsync(name, ct) with { StartedAt = startedAt };
        if ((await log.FindTransactionAsync(ct))?.DefinitionOf(name)?.Effect is not { } effect) return probe;
        var staged = new ObjectInfo(DatasetFolders.Container, DatasetFolders.ViewOf(name), 0, "", default);
        return probe with { ViewFile = effect == StagedEffect.CreatesView ? staged : null, IsOnlyReserved = effect == StagedEffect.Drops };
    }

    private async Task<RelationProbe> ProbeStoredAsync(string name, CancellationToken ct)
    {
        if (await log.ProbeAsync(name, ct) is not { } cached) return await ProbeUncachedAsync(name, ct);
        if (cached.Snapshot.State is NameState.Live) return RelationProbe.Of(cached);

        // A view has a log while a transaction changes it.
        var view = await store.FindAsync(DatasetFolders.Container, DatasetFolders.ViewOf(name), ct);
        var isOnlyReserved = view is null && cached is { Next: null, Snapshot.State: NameState.Reserved { Holder: var holder } }
            && await log.Transactions.FindAsync(holder, ct) is { State: not TransactionState.Committed };
        return RelationProbe.Of(cached) with { ViewFile = view, IsOnlyReserved = isOnlyReserved };
    }

    private async Task<RelationProbe> ProbeUncachedAsync(string name, CancellationToken ct)
    {
        if (LakeListing.Of(name) is { } listed && !listed.Keys.Any(DeltaPath.IsInLogFolder))
            return new RelationProbe(new NameState.Free(), listed.GetValueOrDefault(DatasetFolders.ViewOf(name)), HasObjects: true);
        var vacant = log.Cache.VacantNames.TryGet(name, out _) ? await RelationProbe.ReadVacantAsync(store, name, ct) : null;
        var probe = vacant ?? await RelationProbe.ReadAsync(store, name, ct);
        if (probe.Unused is NameState.Vacant) log.Cache.VacantNames.AddOrUpdate(name, true);
        else log.Cache.VacantNames.TryRemove(name);
        return probe;
    }

    private async Task<Relation> ReadAsync(string name, CancellationToken ct)
    {
        var statement = ForStatement();
        var probe = await statement.ProbeAsync(name, ct);
        var state = await statement.FindStateAsync(name, ct);
        if (state.Table is { } live) return Relation.Of(live);
        if (state is NameState.Reserved { Version.IsStaged: true, Mark: var mark })
            return StagedViews.Of(mark) is { } staged ? new StoredDefinition(name, staged) : new MissingRelation(name);
        // A view that is being dropped has a log that says so, and exists until its file is gone.
        if ((probe.HasLog || probe.ViewFile is not null) && await ViewFiles.FindAsync(store, name, ct) is { } view)
        {
            if (probe.ViewFile is null) statement.HasMissedView = true;
            return new StoredDefinition(name, view);
        }

        // A transaction may just have put a table in the place of a view.
        if ((probe.HasLog || probe.ViewFile is not null) && await log.FindAsync(name, ct) is { } table) return Relation.Of(table);
        return state is NameState.Unused && probe.HasObjects ? new PlainFolder(name) : new MissingRelation(name);
    }

    /// <summary>Whether a folder has Parquet files that count without a log.</summary>
    public async Task<bool> HasDataFilesAsync(string name, CancellationToken ct) =>
        await LakeListing.ListAsync(store, name, ct).AnyAsync(file => DatasetFolders.IsDataFile(file.Path), ct);
}
