namespace Pipeline.Tests.Governance;

/// <summary>After a random history and an erasure, each file with the person's address or name is where the report says.</summary>
[Trait("Tier", "Full")]
public sealed class ErasureHistoryTests(ITestOutputHelper output) : GovernedApp
{
    // All have the columns id, email and name.
    private readonly List<string> _tables = ["people"];
    private readonly List<string> _views = [];
    private readonly List<string> _materialized = [];

    // A view needs its source's name. A rename also ends the history, which alone links an overwritten row to the person.
    private readonly HashSet<string> _keepTheirNames = [];
    private Random _random = new(0);

    public static TheoryData<int> Seeds => TestTier.Seeds(12, gate: 1);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Forget_AfterARandomHistory_NamesEveryPlaceThatKeepsHerData(int seed)
    {
        _random = new Random(TestTier.Seed(0) + seed);
        await UploadPeopleAsync("people");
        await RunAsync(
            "create table unrelated as select 'bob@example.org' as email", "create table unrelated_copy as from unrelated",
            "create table badges as select name from people", "grant select on badges to public");
        for (var step = 0; step < TestTier.Count(8, 25); step++) await StepAsync($"n{step}");

        await AssertCacheIsCurrentAsync();
        var remains = Remains(await ForgetAsync());
        await AssertCacheIsCurrentAsync();

        output.WriteLine(remains);
        var containers = Directory.GetDirectories(Path.Combine(App.Root, "store")).Select(folder => Path.GetFileName(folder))
            .Where(container => container[0] != '.').Append("lake");
        var holders = containers.SelectMany(container =>
            Holders(container, "news@example").Union(Holders(container, Name)).Select(file => $"{container}/{file}")).ToList();
        Assert.NotEmpty(holders);
        Assert.All(holders, file => Assert.True(remains.Contains(PlaceOf(file), StringComparison.Ordinal), file));
        Assert.DoesNotContain(holders, file => file.EndsWith("/spec.json", StringComparison.Ordinal));
        Assert.DoesNotContain("unrelated", remains, StringComparison.Ordinal);
    }

    private static string PlaceOf(string file) => file.Split('/') switch
    {
        ["lake", var name] => $"lake:{name}'",
        ["datasets" or "jobs" or "results", var name, ..] => $"'{name}'",
        _ => file,
    };

    // This also fills the cache.
    private async Task AssertCacheIsCurrentAsync()
    {
        foreach (var sql in _tables.Concat(_views).Select(table => $"from {table} order by all"))
            Assert.Equal(await App.QueryAsync($"{sql} limit {_random.Next(1 << 20, 1 << 30)}"), await App.QueryAsync(sql));
    }

    private async Task StepAsync(string name)
    {
        var table = Pick(_tables);
        var source = Pick([.. _tables, .. _views]);
        var email = Pick(["email", "md5(email)", "null::text"]);
        var query = $"select id, {email} as email, name from {source}{Pick(["", "", $" where email is distinct from '{Email}'"])}";
        switch (_random.Next(18))
        {
            case 0:
                await RunAsync($"create table {name} {Pick(["", "partitioned by (id)"])} as {query}");
                _tables.Add(name);
                break;
            case 1:
                await RunAsync(Pick([$"insert into {table} by name {query}", $"create or replace table {table} as {query}"]));
                break;
            case 2:
                await RunAsync($"insert into {table} (id, email, name) values (2, '{Email}', '{Name}'), (3, 'zz@example.org', 'Bob')");
                break;
            case 3:
                await RunAsync($"merge into {table} t using ({query}) s on t.email = s.email when not matched then insert *");
                _keepTheirNames.Add(table);
                break;
            case 4:
                await RunAsync(Pick([$"delete from {table} where id = 2", $"truncate {table}", $"optimize {table}"]));
                break;
            case 5:
                await RunAsync($"update {table} set email = null where id = 2");
                _keepTheirNames.Add(table);
                break;
            case 6:
                await RunAsync($"alter table {table} drop email", $"alter table {table} add email text");
                _keepTheirNames.Add(table);
                break;
            case 7:
                var isMaterialized = _random.Next(3) > 0;
                await RunAsync($"create {(isMaterialized ? "materialized " : "")}view {name} as {query}");
                _views.Add(name);
                if (isMaterialized) _materialized.Add(name);
                _keepTheirNames.Add(source);
                break;
            case 8 when _materialized.Count > 0:
                await RunAsync($"refresh materialized view {Pick(_materialized)}");
                break;
            case 9:
                await RunAsync($"copy ({query}) to 'lake:{name}.{Pick(["csv", "parquet"])}'");
                break;
            case 10:
                output.WriteLine($"job {name}: {query}");
                await App.RunAsync("run", Spec($"job-{name}", query, $$""", "output": { "dataset": "{{name}}" }"""));
                _tables.Add(name);
                break;
            case 11 when !_keepTheirNames.Contains(table):
                await RunAsync($"alter table {table} rename to {name}");
                _tables[_tables.IndexOf(table)] = name;
                break;
            case 12 when !_keepTheirNames.Contains(table) && _tables.Count > 1:
                await RunAsync($"drop table {table}");
                _tables.Remove(table);
                break;
            case 13:
                await RunAsync($"comment on table {table} is {Pick([$"'Ask {Name}, {Email}'", "null"])}");
                break;
            case 14:
                output.WriteLine($"upload {name}");
                await UploadPeopleAsync(name);
                _tables.Add(name);
                break;
            case 15:
                await RunAsync($"grant {Pick(["select", "modify", "all"])} on {source} to {Pick(["public", "\"key:reports\""])}");
                break;
            case 16:
                await RunAsync($"revoke all on {source} from public");
                break;
            default:
                output.WriteLine("delete all jobs");
                await DeleteJobsAsync();
                break;
        }
    }

    private string Pick(List<string> choices) => choices[_random.Next(choices.Count)];

    private Task RunAsync(params string[] statements)
    {
        output.WriteLine(string.Join("; ", statements));
        return SqlAsync(statements);
    }
}
