using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using static Pipeline.Tests.Governance.AccessHistory;

namespace Pipeline.Tests.Governance;

/// <summary>
/// After each random statement, every user queries every table. Whoever has gained or lost one was named with it, the listed privileges
/// are true, and no version shows a value of the closed table that its owner has never opened.
/// </summary>
[Trait("Tier", "Full")]
public sealed class AnnouncedAccessTests(ITestOutputHelper output) : GovernedApp
{
    private const string Literal = "select 'plain' as s";

    private static readonly string[] s_tables = ["t0", "t1", "mart.t2"];
    private static readonly string[] s_views = ["v0", "mart.v1"];
    private static readonly string[] s_names = ["own", "secret", .. s_tables, .. s_views];

    public static TheoryData<int> Seeds => TestTier.Seeds(5, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public Task ChangeOfWhoCanRead_ByARandomStatement_IsAnnounced(int seed) => CheckHistoryAsync(new Random(TestTier.Seed(0) + seed));

    [Theory, Trait("Tier", "Long")]
    [InlineData(1_008_498_562)] // UNDROP brings back the source of a view from which a table was saved.
    [InlineData(352_386_867)] // Such a view is replaced by one with the same readers and closed sources.
    [InlineData(352_386_870)] // A table gets directly what it had only through a view.
    [InlineData(948_664_698)] // A dropped table had read its source through several views.
    public Task ChangeOfWhoCanRead_OfADerivedTable_IsAnnounced(int seed) => CheckHistoryAsync(new Random(seed));

    private async Task CheckHistoryAsync(Random random)
    {
        var (keeper, builder) = (await AddUserAsync("keeper"), await AddUserAsync("builder"));
        ApiUser[] readers = [await AddUserAsync("east"), await AddUserAsync("west")];
        await keeper.RunAsync(JobOf("start", $"""
            create table secret as select '{Mark}' as s; grant select on secret to builder;
            create view masked as select 'x' as s from secret; grant select on masked to builder, east
            """.ReplaceLineEndings(" ")));
        await builder.RunAsync(JobOf("start", string.Join("; ", [
            "create schema mart", $"create table own as {Literal}", "revoke all on own from public",
            .. s_tables.Select(table => $"create table {table} as {Literal}"),
            .. s_views.Select(view => $"create view {view} as from t0")])));
        var before = await ReadAllAsync(builder, readers);

        for (var step = 0; step < TestTier.Count(6, 120); step++)
        {
            var told = await StepAsync(builder, random);
            output.WriteLine($"    {told}");
            var after = await ReadAllAsync(builder, readers);
            foreach (var ((user, name), reads) in after.Where(now => before.GetValueOrDefault(now.Key, now.Value) != now.Value))
                Assert.Matches($"user:{user}.* can {(reads ? "now" : "no longer")} read .*'{Regex.Escape(name)}'", told);
            before = after;
            var earlier = $"from {s_tables[step % s_tables.Length]} at (version => {random.Next(2 + (step / 6))})";
            Assert.DoesNotContain(Mark, (await readers[0].TrySendAsync("POST query", earlier)).Body);
        }
    }

    private static async Task<Dictionary<(string User, string Name), bool>> ReadAllAsync(ApiUser builder, ApiUser[] readers)
    {
        var listed = (await builder.SendAsync("GET privileges?all=1")).EnumerateArray()
            .ToDictionary(one => one.GetProperty("user").GetString()!, one => one.GetProperty("tables"));
        var reads = new Dictionary<(string, string), bool>();
        foreach (var name in s_names)
        {
            // It may have been dropped, or its source.
            if ((await builder.TrySendAsync("POST query", $"from {name}")).Status != HttpStatusCode.OK) continue;
            foreach (var reader in readers)
            {
                var (status, body, _) = await reader.TrySendAsync("POST query", $"from {name}");
                Assert.True(status is HttpStatusCode.OK or HttpStatusCode.Forbidden && !body.Contains(Mark), $"{name}: {body}");
                Assert.Equal(reads[(reader.Name, name)] = status == HttpStatusCode.OK, listed[reader.Name].TryGetProperty(name, out _));
            }
        }

        return reads;
    }

    private async Task<string> StepAsync(ApiUser builder, Random random)
    {
        var (table, view, user) = (Pick(s_tables), Pick(s_views), Pick("east", "west", "public"));
        var query = Pick([Literal, "from masked", $"from {Pick(s_tables)} at (version => 1)", .. s_names.Select(name => $"from {name}")]);
        // A granted view would pass on the builder's right to the mark.
        var granted = Pick(table, "own", "schema mart");
        var sql = random.Next(14) switch
        {
            < 2 => $"insert into {table} {query}",
            < 5 => $"create or replace table {table} as {query}",
            5 => $"create or replace view {view} as {query}",
            6 or 7 => $"grant select on {granted} to {user}",
            8 => $"revoke all on {granted} from {user}",
            9 => $"begin; create table {table}_new as {query}; drop table {table}; alter table {table}_new rename to {table[^2..]}; commit",
            10 => $"begin; delete from {table}; insert into {table} {query}; commit",
            11 => Pick($"drop table {table}", $"undrop table {table}", $"drop view {view}", "alter table t0 rename to t1"),
            _ => null,
        };
        var restore = $"POST datasets/{table}/restore?version={random.Next(4)}";
        output.WriteLine(sql ?? restore);
        if (sql is not null) return await builder.TryRunAsync(JobOf("step", sql));
        var restored = JsonElement.Parse((await builder.TrySendAsync(restore)).Body);
        return restored.TryGetProperty("notices", out var notices) ? string.Join('\n', notices.EnumerateArray()) : "";

        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
    }

    private async Task<ApiUser> AddUserAsync(string name) =>
        new(name, (await App.Host.Services.GetRequiredService<UserKeys>().AddAsync(name, "submitter", null, default)).Key, Http);
}
