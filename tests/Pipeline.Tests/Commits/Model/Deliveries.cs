using Pipeline.Tests.InProcess;
using Pipeline.Tests.Uploads.Deliveries;

namespace Pipeline.Tests.Commits;

/// <summary>
/// Repeats and corrects a few files of a closed table, beside statements that rewrite its rows. At some point the table is granted, and
/// the grantee then reads exactly the versions from there on.
/// </summary>
internal sealed class Deliveries(TestCluster cluster, History history, Random random)
{
    private static readonly string[] s_files = ["north", "south"];

    private readonly ClusterSession _owner = new(cluster);
    private readonly Dictionary<long, string> _versions = [];
    private long? _granted;

    private string Table => history.Names.C;

    /// <summary>Creates the table.</summary>
    public Task StartAsync() => history.RunAloneAsync(
        new Workload(history.Steps.Replace(Table), Steps.Neutral($"revoke all on {Table} from public"), DrawUpload()));

    public Workload Draw() => random.Next(9) switch
    {
        0 => new(Steps.Update(Table)),
        1 => new(Steps.Update(Table), Steps.Delete(Table)),
        2 => new(Steps.Merge(Table)),
        3 => new(Steps.Neutral($"optimize {Table}", Table)),
        4 => new(Steps.Compact(Table)),
        _ => new(DrawUpload(), DrawUpload()),
    };

    /// <summary>Grants the table, while the cluster is quiet.</summary>
    public async Task GrantAsync()
    {
        await _owner.RunAsync($"grant select on {Table} to {History.Auditor}");
        _granted = await FindVersionAsync();
        cluster.ExpireCaches();
    }

    /// <summary>Checks, after the history has, that a copy of a file is rejected, and what each user reads of each version.</summary>
    public async Task CheckAsync()
    {
        var rows = await _owner.RunAsync(Steps.Select(Table).Sql);
        if (rows.Split(' ').Select(row => row.Split(':')[0]).FirstOrDefault(id => id.Contains('.')) is { } loaded)
        {
            var reply = await history.Steps.Upload(Table, "copy.csv", loaded, now => null).SendAsync(_owner);
            history.Require(reply is Reply.Failed, $"A copy of {loaded} is loaded.");
        }

        _versions[await FindVersionAsync()] = rows;
        var auditor = new ClusterSession(cluster, history.AuditorKey);
        foreach (var (version, expected) in _versions)
        {
            var query = Steps.Select($"{Table} at (version => {version})").Sql;
            history.Require(await _owner.RunAsync(query) == expected, $"Version {version} has changed.");
            var read = (await auditor.TryAsync(query) as Reply.Done)?.Rows;
            history.Require(read == (version >= _granted ? expected : null), $"Granted at {_granted}, version {version} gives '{read}'.");
        }
    }

    private Step DrawUpload() => history.Steps.Deliver(Table, s_files[random.Next(s_files.Length)], edition: random.Next(3));

    private async Task<long> FindVersionAsync() => (await new DeliveryFolder(cluster, Table).DescribeAsync()).Version!.Value;
}
