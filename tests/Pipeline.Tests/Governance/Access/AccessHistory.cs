namespace Pipeline.Tests.Governance;

/// <summary>A random history that spreads a marked value from one table. No grant that is left at its end opens the value.</summary>
/// <param name="random">Draws the steps.</param>
/// <param name="admin">An operator.</param>
/// <param name="keeper">The owner of that table.</param>
/// <param name="colleague">A user who may read it, but not open it to others.</param>
/// <param name="output">Gets the steps.</param>
internal sealed class AccessHistory(Random random, ApiUser admin, ApiUser keeper, ApiUser colleague, ITestOutputHelper output)
{
    public const string Mark = "zqmark";
    public const string MarkedColumn = "zqcolumn";

    private const int Kinds = 20;

    // All are derived from the root, and have the columns id and name. The marked rows have the id 2.
    private readonly List<string> _tables = ["hr.secret"];
    private readonly List<string> _views = [];
    private readonly HashSet<string> _readByViews = [];
    private string _root = "hr.secret";
    private bool _isClosed;

    /// <summary>All names that tables and views have had.</summary>
    public List<string> Datasets { get; } = ["hr.secret", "base"];

    /// <summary>The exported files, as SQL names them.</summary>
    public List<string> Exports { get; } = [];

    public List<string> Schedules { get; } = [];

    public static string JobOf(string name, string query, string more = "") =>
        $$"""{ "kind": "batch", "name": "{{name}}", "query": "{{query}}" {{more}} }""";

    /// <summary>Creates the root, and its copy <c>base</c>, which has no grants and never changes.</summary>
    public Task StartAsync() => RunAsync(
        keeper, "create schema hr",
        $"create table {_root} as select range % 2 + 1 as id, if(id = 2, '{Mark}', '7') as name, 0 as {MarkedColumn} from range(40)",
        $"create table base partitioned by (name) as from {_root}", $"comment on table base is '{Mark}'");

    /// <summary>Runs some steps, and closes the root after one of them. No kind of step is repeated before all have been drawn.</summary>
    public async Task ContinueAsync(int steps)
    {
        var closesAt = random.Next(steps);
        var kinds = Enumerable.Range(0, Kinds).ToArray();
        for (var step = 0; step < steps; step++)
        {
            if (step % Kinds == 0) random.Shuffle(kinds);
            await StepAsync(kinds[step % Kinds], $"n{step}");
            if (step != closesAt) continue;
            await RunAsync(keeper, $"grant select on {Pick([_root, "schema hr"])} to colleague");
            _isClosed = true;
        }
    }

    /// <summary>Runs a workflow whose error quotes the mark.</summary>
    public Task FailAsync(string name) => keeper.RunAsync($$"""
        { "kind": "workflow", "name": "{{name}}", "steps": {
          "rows": { "query": "from base where name = '{{Mark}}'" },
          "cast": { "query": "select name::int as n from base", "output": { "dataset": "{{name}}" } } } }
        """, "Failed");

    public async Task ScheduleAsync(string name, string source)
    {
        output.WriteLine($"schedule and subscription {name} of {source}");
        var query = $"select name::int from {source} where name = '{Mark}'";
        await keeper.SendAsync("POST jobs", JobOf(name, query, """, "schedule": "0 0 1 1 *" """));
        await keeper.SendAsync($"PUT subscriptions/{name}", JobOf(name, query));
        await keeper.SendAsync($"POST schedules/{name}/run");
        await admin.EndedJobsAsync();
        Schedules.Add(name);
    }

    private async Task StepAsync(int kind, string name)
    {
        var table = Pick(_tables);
        var source = Pick(["base", .. _tables, .. _views]);
        var query = $"select id, name from {source}{Pick(["", $" where name in ('7', '{Mark}')"])}";
        // The source may be empty, and a statement that writes no row leaves its table open.
        var rows = $"{query} union all select 1, '7'";
        var merge = $"using ({rows}) s on t.id = s.id when not matched then insert (id, name) values (s.id, s.name)";
        await (kind switch
        {
            0 => CreateAsync(name, $"create table {name} {Pick(["", "partitioned by (name)"])} as {query}"),
            1 => CreateAsync(
                name, $"create table {name} (id bigint, name text)", Pick([$"insert into {name} {rows}", $"merge into {name} t {merge}"])),
            2 => CreateAsync(
                name, $"create table {name} as select 2::bigint as id, '' as name",
                $"update {name} set name = (select max(name) from {source})"),
            3 => CreateAsync(name, JobOf(name, query, $$""", "output": { "dataset": "{{name}}" }""")),
            4 => CreateAsync(name, JobOf(name, $"create temp table staged as {query}; create table {name} as from staged")),
            5 => RunAsync(keeper, $"insert into {table} (id, name) values (2, '{Mark}')"),
            6 when random.Next(2) == 0 => RunAsync(keeper, $"create or replace table {table} as {query}"),
            6 => ReplaceByOpenRowsAsync(name, query),
            7 => RunAsync(keeper, Pick([$"delete from {table} where name = '{Mark}'", $"truncate {table}", $"optimize {table}"])),
            8 => RunAsync(keeper, $"comment on table {table} is '{Mark}'", $"alter table {table} alter name set default '{Mark}'"),
            9 => ViewAsync(name, source, $"create view {name} as {query}"),
            10 => ViewAsync(name, source, $"create materialized view {name} as {query}", $"refresh materialized view {name}"),
            11 => ShareAsync(keeper, name, "view", Pick(["select id, '7' as name from base", "select id, name from base where id < 2"])),
            12 => ShareBaseAsync(name),
            13 => ExportAsync($"'lake:{name}.{Pick(["csv", "parquet"])}'", query),
            14 => RunAsync(keeper, $"grant select on {table} to colleague, public", $"revoke all on {table} from public"),
            15 => ScheduleAsync(name, source),
            16 => RunAsync(keeper, JobOf(name, query)),
            17 when !_readByViews.Contains(table) => RenameAsync(table, name),
            18 when !_readByViews.Contains(table) && _tables.Count > 1 && (_isClosed || table != _root) => DropAsync(table),
            _ => DeleteJobsAsync(),
        });
    }

    private Task CreateAsync(string name, params string[] statements)
    {
        _tables.Add(name);
        Datasets.Add(name);
        return RunAsync(keeper, statements);
    }

    // The table is open afterwards. Its first version, its jobs and its copy are not.
    private Task ReplaceByOpenRowsAsync(string name, string query)
    {
        Datasets.Add(name);
        return CreateAsync(
            $"{name}_copy", $"create table {name} as {query}", $"create table {name}_copy as from {name}", JobOf(name, $"from {name}"),
            $"create or replace table {name} as select 1::bigint as id, '7' as name");
    }

    private Task ViewAsync(string name, string source, params string[] statements)
    {
        _views.Add(name);
        _readByViews.Add(source);
        Datasets.Add(name);
        return RunAsync(keeper, statements);
    }

    // The copy is older than the colleague's grant, which does not cover it if the root had changed by then.
    private async Task ShareBaseAsync(string name)
    {
        var (_, body, _) = await colleague.TrySendAsync("POST query", "from base");
        if (!body.Contains("only from the grant on", StringComparison.Ordinal)) await ShareAsync(colleague, name, "table", "from base");
    }

    private Task ShareAsync(ApiUser user, string name, string kind, string query)
    {
        Datasets.Add(name);
        return RunAsync(user, $"create {kind} {name} as {query}", $"grant select on {name} to public");
    }

    private Task ExportAsync(string file, string query)
    {
        Exports.Add(file);
        return RunAsync(keeper, $"copy ({query}) to {file}");
    }

    private Task RenameAsync(string table, string name)
    {
        var qualified = table == _root ? $"hr.{name}" : name;
        if (table == _root) _root = qualified;
        _tables[_tables.IndexOf(table)] = qualified;
        Datasets.Add(qualified);
        return RunAsync(admin, $"alter table {table} rename to {name}");
    }

    private Task DropAsync(string table)
    {
        _tables.Remove(table);
        return RunAsync(admin, $"drop table {table}");
    }

    private async Task DeleteJobsAsync()
    {
        output.WriteLine("delete every other job");
        // A step may have gone with its workflow.
        foreach (var id in (await admin.EndedJobsAsync()).Where((_, i) => i % 2 == 0))
            Assert.True((int)(await admin.TrySendAsync($"DELETE jobs/{id}?purge=1")).Status is < 300 or 404);
    }

    private string Pick(List<string> choices) => choices[random.Next(choices.Count)];

    private async Task RunAsync(ApiUser user, params string[] statements)
    {
        foreach (var statement in statements)
        {
            output.WriteLine($"{user.Name}: {statement}");
            await user.RunAsync(statement);
        }
    }
}
