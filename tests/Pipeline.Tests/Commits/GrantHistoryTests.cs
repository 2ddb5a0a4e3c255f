using System.Text.Json;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>
/// An owner changes a table and its grants at random. After each step, another user reads exactly the versions from their grant on, and
/// changes the table only with a grant for that.
/// </summary>
[Trait("Tier", "Full")]
public sealed class GrantHistoryTests(ITestOutputHelper output)
{
    private const int Kinds = 14;

    // By privilege, object and grantee, the version that was the latest when it was granted.
    private readonly Dictionary<(string Privilege, bool IsOnSchema, string Grantee), long> _grants = [];

    private TestCluster _cluster = null!;
    private ClusterSession _owner = null!;
    private ClusterSession _guest = null!;
    private string _guestKey = "";
    private string _table = "hr.t";
    private bool _isClosed;
    private long? _joined;
    private long _latest;

    public static TheoryData<int> Seeds => TestTier.Seeds(6, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Guest_AfterEachStep_HasTheVersionsAndTheRightsOfTheModel(int seed)
    {
        await using var cluster = _cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var random = new Random(TestTier.Seed(0) + seed);
        _owner = new ClusterSession(cluster, await cluster.AddUserAsync("owner", "submitter"));
        _guest = new ClusterSession(cluster, _guestKey = await cluster.AddUserAsync("guest", "submitter"));
        await SetMemberAsync("{}");
        await RunAsync("create schema hr", $"create table {_table} as select 0 n", $"update {_table} set n = -1");
        await CheckAsync(random);

        var kinds = Enumerable.Range(0, Kinds).ToArray();
        for (var step = 0; step < Kinds * TestTier.Count(2, 4); step++)
        {
            if (step % Kinds == 0) random.Shuffle(kinds);
            await StepAsync(kinds[step % Kinds], step + 1, random);
            await CheckAsync(random);
        }
    }

    private Task StepAsync(int kind, int n, Random random) => kind switch
    {
        0 => RunAsync($"insert into {_table} values ({n})"),
        1 => RunAsync($"update {_table} set n = {n}"),
        2 => RunAsync($"create or replace table {_table} as select {n} n"),
        3 => RunAsync("begin", $"drop table {_table}", $"create table {_table} as select {n} n", "commit"),
        4 => RunAsync($"drop table {_table}", $"undrop table {_table}"),
        5 => RunAsync($"alter table {_table} rename to {(_table = $"hr.t{n}")[3..]}"),
        6 => GrantAsync("select", false, "guest"),
        7 => GrantAsync("select", false, "guest", "begin", $"update {_table} set n = {n}"),
        8 => GrantAsync(random.GetItems<string>(["modify", "all"], 1)[0], false, "guest"),
        9 => GrantAsync("select", random.Next(2) == 0, random.GetItems<string>(["crew", "public"], 1)[0]),
        10 => GrantAsync("select", true, "crew"),
        11 => JoinOrLeaveAsync(),
        _ => RevokeAsync(random),
    };

    private async Task GrantAsync(string privilege, bool isOnSchema, string grantee, params string[] before)
    {
        await RunAsync([.. before, $"grant {privilege} on {On(isOnSchema)} to {grantee}", .. before is [] ? before : ["commit"]]);
        _grants.TryAdd((privilege, isOnSchema, grantee), _latest);
        _isClosed = true;
    }

    private async Task RevokeAsync(Random random)
    {
        var (_, isOnSchema, grantee) = _grants.Count == 0 ? ("", false, "public") : _grants.Keys.ElementAt(random.Next(_grants.Count));
        await RunAsync($"revoke all on {On(isOnSchema)} from {grantee}");
        foreach (var key in _grants.Keys.Where(key => (key.IsOnSchema, key.Grantee) == (isOnSchema, grantee)).ToList()) _grants.Remove(key);
        _isClosed = true;
    }

    private Task JoinOrLeaveAsync()
    {
        _joined = _joined is null ? _latest : null;
        return SetMemberAsync($$"""{ "{{(_joined is null ? "remove" : "add")}}": ["guest"] }""");
    }

    private async Task SetMemberAsync(string change)
    {
        output.WriteLine($"crew: {change}");
        _cluster.ExpireCaches();
        Assert.IsType<Reply.Done>(await new ClusterSession(_cluster).SendAsync(HttpMethod.Post, "groups/crew", change));
    }

    private string On(bool isOnSchema) => isOnSchema ? "schema hr" : _table;

    private async Task RunAsync(params string[] statements)
    {
        _cluster.ExpireCaches();
        await _owner.RunAsync(statements);
        _latest = (await HistoryAsync(null))[0];
        output.WriteLine($"{string.Join("; ", statements)} -> version {_latest}");
    }

    private async Task CheckAsync(Random random)
    {
        _cluster.ExpireCaches();
        var held = _grants.Where(grant => grant.Key.Grantee != "crew" || _joined is not null).ToList();
        var first = !_isClosed ? 0 : held.Select(grant => grant.Key.Grantee == "crew" ? Math.Max(grant.Value, _joined!.Value) : grant.Value)
            .DefaultIfEmpty(_latest + 1).Min();
        var retained = await HistoryAsync(null);
        Assert.Equal(retained.Where(version => version >= first), await HistoryAsync(_guestKey));
        foreach (var version in retained.Intersect([first - 1, first, retained[random.Next(retained.Count)]]))
        {
            var query = $"from {_table} at (version => {version})";
            var rows = await _owner.RunAsync(query);
            if (version >= first) Assert.Equal(rows, await _guest.RunAsync(query));
            else Assert.Contains("access/grant", Assert.IsType<Reply.Failed>(await _guest.TryAsync(query)).Message);
        }

        var mayChange = held.Exists(grant => grant.Key.Privilege != "select");
        Assert.Equal(mayChange, await _guest.TryAsync($"delete from {_table} where n = -99") is Reply.Done);
    }

    // Newest first; none for a user who may not read the table.
    private async Task<List<long>> HistoryAsync(string? key)
    {
        var response = await _cluster.AnyHost().SendAsync(HttpMethod.Get, $"datasets/{_table}/history?top=500", null, key);
        return response.Status == System.Net.HttpStatusCode.Forbidden ? []
            : [.. JsonElement.Parse(response.Body).EnumerateArray().Select(version => version.GetProperty("version").GetInt64())];
    }
}
