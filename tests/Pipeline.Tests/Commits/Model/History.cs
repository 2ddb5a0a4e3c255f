using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Commits;

/// <summary>Runs workloads on some names of a cluster, and holds all replies and the resulting tables to the model.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="analyst">The key of a user without grants, who must never read a secret row.</param>
/// <param name="title">Identifies the run in a failure.</param>
internal sealed class History(TestCluster cluster, string analyst, string title)
{
    /// <summary>The user who gets grants.</summary>
    public const string Auditor = "auditor";

    // The start of the id that is erased. It is so long that no other id is derived from it.
    private const string Person = "somebody@example.org/";

    private readonly ConcurrentQueue<string> _trace = new();
    private readonly ConcurrentQueue<ObservedTransaction> _unchecked = new();
    private List<ModelState> _possible = [];
    private string _person = "";
    private long _events;

    public Steps Steps { get; } = new(cluster.Lake);

    public required string AuditorKey { get; init; }

    public Names Names { get; private set; } = null!;

    private IEnumerable<Step> UncheckedSteps => _unchecked.SelectMany(one => one.Statements).Select(statement => statement.Step);

    public static async Task<History> StartAsync(TestCluster cluster, string title)
    {
        var auditor = await cluster.AddUserAsync(Auditor, "analyst");
        return new History(cluster, await cluster.AddUserAsync("analyst", "analyst"), title) { AuditorKey = auditor };
    }

    /// <summary>Goes on with new names: a closed table A, and an open table B.</summary>
    public async Task ResetAsync()
    {
        var number = Steps.NextNumber();
        Names = new Names($"a{number}", $"b{number}", $"c{number}", $"v{number}", $"m{number}");
        _trace.Clear();
        _possible = [ModelState.Empty];
        await RunAloneAsync(new Workload(
            Steps.Create(Names.A), Steps.Neutral($"revoke all on {Names.A} from public"), Steps.Insert(Names.A, Steps.Secret, n: 0),
            Steps.Insert(Names.A, Person), Steps.Replace(Names.B)));
        _person = _possible[0].RowsOf(Names.A)!.Keys.Single(id => id.StartsWith(Person, StringComparison.Ordinal));
        cluster.ExpireCaches();
    }

    public void Note(string line) => _trace.Enqueue(line);

    /// <summary>Whether the model expects a workload to succeed now.</summary>
    public bool Fits(Workload workload) => _possible.TrueForAll(start => workload.AllSteps
        .Aggregate((ModelState?)start, (state, step) => state is null ? null : step.Plan(state)?.Invoke(state)) is not null);

    /// <summary>Whether the model expects a step to succeed now, and to change something.</summary>
    public bool HasEffect(Step step) =>
        _possible.TrueForAll(state => step.Plan(state)?.Invoke(state) is { } after && state.ChangedIn(after).Length > 0);

    /// <summary>Runs a workload that nothing disturbs, so that it must succeed.</summary>
    public async Task RunAloneAsync(Workload workload)
    {
        Require(await RunAsync(workload), "A workload has failed although it ran alone.");
        Explain();
    }

    /// <summary>Runs a workload, and returns whether all of it has succeeded.</summary>
    public async Task<bool> RunAsync(Workload workload) =>
        await RunStepsAsync(workload) && (workload.Then is null || await RunAsync(workload.Then));

    /// <summary>Runs the statements of a transaction, and leaves the transaction open.</summary>
    /// <returns>A function that ends the transaction, and returns whether all of it has succeeded.</returns>
    public async Task<Func<Task<bool>>> BeginAsync(Workload transaction)
    {
        var session = new ClusterSession(cluster) { Isolation = transaction.Isolation };
        var statements = new List<(Step, Call)>();
        var locksReads = transaction.Isolation != TransactionModes.ReadCommitted;
        await CallAsync($"begin, {transaction.Isolation}", () => session.TryAsync("begin"));
        foreach (var step in transaction.Steps)
        {
            if (await CallAsync(session, step.Sql) is not { Reply: Reply.Done } call) break;
            statements.Add((step with { LocksReads = step.LocksReads || locksReads }, call));
        }

        return async () =>
        {
            var isComplete = statements.Count == transaction.Steps.Length;
            var end = isComplete ? transaction.End! : "rollback";
            var last = await CallAsync(session, end);
            var commit = end == "commit" ? last : last with { Reply = new Reply.Failed(null, "It was rolled back.") };
            _unchecked.Enqueue(new ObservedTransaction(statements, commit));
            return isComplete && last.Reply is Reply.Done;
        };
    }

    private async Task<bool> RunStepsAsync(Workload workload)
    {
        if (workload.End is not null)
        {
            var endAsync = await BeginAsync(workload);
            return await endAsync();
        }

        var session = new ClusterSession(cluster);
        foreach (var step in workload.Steps)
        {
            var call = step switch
            {
                RequestStep request => await CallAsync(step.Sql, () => request.SendAsync(session)),
                BlobStep blob => await CallAsync(step.Sql, () => CopyAsync(blob)) with { End = long.MaxValue },
                _ => await CallAsync(session, step.Sql),
            };
            if (call.Reply is Reply.Done || step is not QueryStep) _unchecked.Enqueue(new ObservedTransaction([(step, call)], call));
            if (call.Reply is not Reply.Done) return false;
        }

        return true;
    }

    /// <summary>Waits until the cluster is quiet, and checks what each host reads.</summary>
    public async Task CheckAsync()
    {
        await cluster.SettleAsync();
        foreach (var blob in UncheckedSteps.OfType<BlobStep>()) await LoadAsync(blob);
        Explain();
        foreach (var name in Names.All)
        {
            foreach (var host in cluster.Hosts) await CheckRowsAsync(host, name);
            if (_possible[0][name] is null) continue;
            await CheckRightsAsync(name);
            if (_possible[0][name] is ModelTable) await CheckRightsAsync($"{name} at (version => 0)");
        }

        cluster.Storage.TakeRequests();
    }

    /// <summary>Erases a person whom the first table had. Afterwards no table, dropped table or log may have them.</summary>
    public async Task EraseAsync()
    {
        var erasure = new ClusterSession(cluster).SendAsync(HttpMethod.Post, "subjects/forget", $$"""{ "match": ["id={{_person}}"] }""");
        // An erasure waits for a deletion whose writer may be alive.
        await cluster.SkipWaitsAsync(erasure);
        var reply = await erasure;
        Note($"erase {_person}: {reply}");
        Require(reply is Reply.Done, "The erasure has failed.");
        _possible = _possible.ConvertAll(state => state.WithoutRow(_person));
        await CheckAsync();
        foreach (var path in cluster.Storage.Paths(DatasetFolders.Container).Where(DeltaPath.IsInLogFolder))
        {
            var content = await cluster.Storage.Objects.ReadAllAsync(DatasetFolders.Container, path, default);
            Require(content.AsSpan().IndexOf(Encoding.UTF8.GetBytes($"{_person}\\\"")) < 0, $"'{path}' has the erased person.");
        }
    }

    private async Task<Reply> CopyAsync(BlobStep blob)
    {
        using var duck = new DuckDb();
        var file = Path.Combine(cluster.Lake, Path.GetFileName(blob.Path));
        duck.Write(blob.Query, file);
        await using (var content = File.OpenRead(file))
            await cluster.Storage.Objects.WriteAsync(DatasetFolders.Container, blob.Path, content, WriteCondition.None, default);
        // If this load fails, the sweep repeats it.
        await LoadAsync(blob).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return new Reply.Done();
    }

    private async Task LoadAsync(BlobStep blob) =>
        await ActivatorUtilities.CreateInstance<ArrivalLoader>(cluster.AnyHost().Services).CommitAsync(blob.Path.Split('/')[0], default);

    private Task<Call> CallAsync(ClusterSession session, string sql) => CallAsync(sql, () => session.TryAsync(sql));

    private async Task<Call> CallAsync(string sql, Func<Task<Reply>> send)
    {
        var start = Interlocked.Increment(ref _events);
        var reply = await send();
        var end = Interlocked.Increment(ref _events);
        Note($"{start}-{end} {sql}: {reply}");
        return new Call(start, reply is Reply.Unknown ? long.MaxValue : end, reply);
    }

    private void Explain()
    {
        var hasDrop = UncheckedSteps.Any(step => step.Sql.StartsWith("drop table", StringComparison.Ordinal));
        var observed = _unchecked.Select(one => hasDrop && one.Statements is [(BlobStep, _)]
            ? one with { Commit = one.Commit with { Reply = new Reply.Unknown("It may have gone with its folder.") } } : one);
        var after = _possible.SelectMany(state => Serializations.Of(state, observed)).DistinctBy(state => $"{state}").ToList();
        Require(after.Count > 0, "No order of the last statements explains their replies.");
        _possible = after;
        _unchecked.Clear();
    }

    private async Task CheckRowsAsync(ClusterHost host, string name)
    {
        var query = (QueryStep)Steps.Select(name);
        var reply = await new ClusterSession(cluster) { Host = host }.TryAsync(query.Sql);
        Require(reply is Reply.Done or Reply.Failed { Code: ErrorCodes.UnknownTable }, $"'{name}' cannot be read: {reply}");
        var matching = _possible.FindAll(state => query.Rows(state) == (reply as Reply.Done)?.Rows);
        Require(matching.Count > 0, $"'{name}' has other rows than the model: {reply}");
        _possible = matching;
    }

    private async Task CheckRightsAsync(string table)
    {
        var reply = await new ClusterSession(cluster, analyst).TryAsync($"select id from {table} where id like '{Steps.Secret}%'");
        Require(reply is not Reply.Done { Rows.Length: > 0 }, $"A user without a grant reads closed rows in {table}: {reply}");
    }

    /// <summary>Fails with all steps, unless something holds.</summary>
    public void Require(bool holds, string message)
    {
        if (holds) return;
        var changes = cluster.Storage.TakeRequests().Where(request => request is { IsChange: true, IsOfDatasets: true }).TakeLast(100);
        Assert.Fail(string.Join<object>('\n',
            [$"{title}: {message}", "Steps:", .. _trace, "The model allows:", .. _possible, "The last changes in storage:", .. changes]));
    }
}
