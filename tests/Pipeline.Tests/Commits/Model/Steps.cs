using System.Collections.Immutable;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A statement with its meaning in READ COMMITTED.</summary>
/// <param name="Sql">The statement.</param>
/// <param name="Plan">Its effect, given what it sees when it starts; null if it must fail.</param>
internal record Step(string Sql, Func<ModelState, Effect?> Plan)
{
    /// <summary>The names whose rows it reads. REPEATABLE READ and SERIALIZABLE lock their tables.</summary>
    public string[] Reads { get; init; } = [];

    /// <summary>Whether it locks the tables of <see cref="Reads"/> in READ COMMITTED too.</summary>
    public bool LocksReads { get; init; }
}

/// <summary>A query, with its rows in a state.</summary>
internal sealed record QueryStep(string Sql, Func<ModelState, string?> Rows) : Step(Sql, seen => Rows(seen) is null ? null : now => now);

/// <summary>A change that is no SQL. Its text describes it.</summary>
internal sealed record RequestStep(string Text, Effect Effect, Func<ClusterSession, Task<Reply>> SendAsync) : Step(Text, _ => Effect);

/// <summary>
/// A blob that is copied into a table's folder. It is loaded at any later time, unless a DROP deletes it with the folder.
/// </summary>
internal sealed record BlobStep(string Path, string Query, Effect Effect) : Step($"copy the blob {Path}", _ => Effect);

/// <summary>Makes steps. Each new row has an id of its own, and that of a closed row starts with <see cref="Secret"/>.</summary>
/// <param name="lake">The folder of the connection <c>lake</c>.</param>
internal sealed class Steps(string lake)
{
    public const string Secret = "secret";

    // The key that concurrent upserts compete for.
    private const string Counter = "counter";

    // Copies of copies stop here, so that tables stay small.
    private const int MaxIdLength = 14;

    private static readonly ImmutableDictionary<string, int> s_noRows = ImmutableDictionary<string, int>.Empty;

    private int _last;

    public static Step Select(params string[] names) => new QueryStep(
        string.Join(" union all ", names.Select(name => $"select id, n from {name}")),
        seen => names.Any(name => seen.RowsOf(name) is null) ? null : ModelState.Show(names.SelectMany(name => seen.RowsOf(name)!)))
    {
        Reads = names,
    };

    public static Step SelectForUpdate(string name) =>
        Select(name) with { Sql = $"select id, n from {name} for update", LocksReads = true };

    public static Step Lock(string name) => Neutral($"lock table {name}", name) with { Reads = [name], LocksReads = true };

    public static Step Update(string name) => Rewrite($"update {name} set n = n + 1", name, _ => true,
        (rows, matched) => rows.SetItems(matched.Select(row => KeyValuePair.Create(row.Key, row.Value + 1))));

    public static Step Delete(string name) => Rewrite($"delete from {name} where n % 2 = 1", name, n => n % 2 == 1,
        (rows, matched) => rows.RemoveRange(matched.Select(row => row.Key)));

    public static Step Truncate(string name) => Atomic($"truncate {name}", now => now.Change(name, rows => rows.Clear()));

    public static Step Merge(string name) => Atomic(
        $"merge into {name} t using (select '{Counter}' id, 1 n) s on t.id = s.id when matched then update set n = t.n + 1 "
            + "when not matched then insert (id, n) values (s.id, s.n)",
        now => now.Change(name, Increment));

    public static Step Upsert(string name) => Atomic(
        $"insert into {name} as t (id, n) values ('{Counter}', 1) on conflict (id) do update set n = t.n + 1",
        now => now[name] is ModelTable { HasKey: true } ? now.Change(name, Increment) : null);

    public static Step Rename(string name, string newName) => Atomic(
        $"alter table {name} rename to {newName}", now => now[name] is { } found ? now.Create(newName, found)?.Without(name) : null);

    /// <summary>A rename to a name that its transaction has freed. The history cannot follow, so the recycle bin keeps it.</summary>
    public static Step RenameOver(string name, string newName) => Atomic($"alter table {name} rename to {newName}", now =>
        now[name] is ModelTable table && now.Create(newName, table) is { } moved
            ? moved.Without(name) with { Dropped = moved.Dropped.SetItem(name, table) } : null);

    public static Step Drop(string name, string clause = "") => new($"drop table {name} {clause}", seen =>
    {
        if (seen[name] is not ModelTable meant) return null;
        return now => now[name] is ModelTable table && table.Identity == meant.Identity
            ? now.Without(name) with { Dropped = now.Dropped.SetItem(name, table) } : null;
    });

    public static Step Undrop(string name) =>
        Atomic($"undrop table {name}", now => now.Dropped.TryGetValue(name, out var table) ? now.Create(name, table) : null);

    public static Step DefineView(string name, string source) => new($"create or replace view {name} as select id, n from {source}",
        seen => seen.RowsOf(source) is null ? null : now => now.With(name, new ModelView(source)));

    public static Step DropView(string name) => new($"drop view {name}", seen => seen[name] is null ? null : now => now.Without(name));

    public static Step Materialize(string name, string source) => new(
        $"create or replace materialized view {name} as select id, n from {source}",
        seen => seen.RowsOf(source) is { } rows ? now => now.With(name, new ModelSnapshot(source, rows)) : null);

    /// <summary>The same over a table that its transaction has changed.</summary>
    public static Step MaterializeStaged(string name, string source)
    {
        var step = Materialize(name, source);
        return step with { Plan = seen => seen[name] is ModelSnapshot { PrecedesErasure: true } ? null : step.Plan(seen) };
    }

    public static Step Refresh(string name) => new($"refresh materialized view {name}",
        seen => seen[name] is ModelSnapshot view ? Materialize(name, view.Source).Plan(seen) : null);

    /// <summary>A statement that changes no rows, and needs some names.</summary>
    public static Step Neutral(string sql, params string[] needed) =>
        new(sql, seen => needed.Any(name => seen[name] is null) ? null : now => now);

    public int NextNumber() => ++_last;

    public Step Create(string name)
    {
        var table = new ModelTable(NextNumber(), s_noRows, HasKey: true);
        return Atomic($"create table {name} (id varchar primary key, n int)", now => now.Create(name, table));
    }

    public Step Copy(string name, string source)
    {
        var identity = NextNumber();
        return new($"create table {name} as select id, n from {source}",
            seen => seen.RowsOf(source) is { } rows ? now => now.Create(name, new ModelTable(identity, rows)) : null)
        {
            Reads = [source],
        };
    }

    public Step Replace(string name)
    {
        var number = NextNumber();
        return Atomic($"create or replace table {name} as select 'r{number}' as id, 0 as n",
            now => now.With(name, new ModelTable((now[name] as ModelTable)?.Identity ?? number, s_noRows.Add($"r{number}", 0))));
    }

    public Step Insert(string name, string prefix = "r", int n = 1)
    {
        var id = $"{prefix}{NextNumber()}";
        return Atomic($"insert into {name} (id, n) values ('{id}', {n})", now => now.Change(name, rows => rows.SetItem(id, n)));
    }

    public Step InsertFrom(string name, string source)
    {
        var suffix = $".{NextNumber()}";
        return new($"insert into {name} (id, n) select id || '{suffix}', n from {source} where length(id) < {MaxIdLength}", seen =>
        {
            if (seen.RowsOf(source) is not { } all || seen[name] is not ModelTable) return null;
            var added = all.Where(row => row.Key.Length < MaxIdLength).ToDictionary(row => row.Key + suffix, row => row.Value);
            return now => added.Count == 0 ? now : now.Change(name, rows => rows.SetItems(added));
        })
        {
            Reads = [source],
        };
    }

    public Step Load(string name)
    {
        var id = $"r{NextNumber()}";
        File.WriteAllText(Path.Combine(lake, $"{id}.csv"), $"id,n\n{id},0\n");
        return Atomic($"copy into {name} from 'lake:{id}.csv'", now => now.Change(name, rows => rows.SetItem(id, 0)));
    }

    public Step Upload(string name)
    {
        var number = NextNumber();
        return Upload(name, $"{number}.csv", $"r{number}", now => Deliver(now, name, number));
    }

    /// <summary>Uploads an edition of a file. It replaces the file's row, unless the table has that edition.</summary>
    public Step Deliver(string name, string file, int edition)
    {
        var id = $"{file}.{edition}";
        return Upload(name, $"{file}.csv", id, now => now.Change(name, rows => rows.ContainsKey(id) ? rows
            : rows.RemoveRange(rows.Keys.Where(other => other.StartsWith($"{file}.", StringComparison.Ordinal))).Add(id, 0)));
    }

    /// <summary>Uploads a file with one row, always from the same folder.</summary>
    public RequestStep Upload(string name, string file, string id, Effect effect)
    {
        var terms = $"?upload={NextNumber():D12}&folder=home";
        return new RequestStep($"upload {id} as {name}/{file}", effect, async session =>
            await session.SendAsync(HttpMethod.Put, $"datasets/{name}/files/{file}{terms}", $"id,n\n{id},0\n") is var sent
                and not Reply.Done ? sent : await session.SendAsync(HttpMethod.Post, $"datasets/{name}/complete{terms}"));
    }

    public Step CopyBlob(string name)
    {
        var number = NextNumber();
        return new BlobStep($"{name}/{number}.parquet", $"select 'r{number}' as id, 0 as n", now => Deliver(now, name, number));
    }

    public static Step Compact(string name) => new RequestStep(
        $"compact {name}", now => now[name] is null ? null : now, session => session.CompactAsync(name));

    private static ModelState? Deliver(ModelState now, string name, int number) =>
        (now.Create(name, new ModelTable(number, s_noRows)) ?? now).Change(name, rows => rows.SetItem($"r{number}", 0));

    // Nothing may come between what it reads and its commit.
    private static Step Atomic(string sql, Effect effect) => new(sql, _ => effect);

    private static ImmutableDictionary<string, int> Increment(ImmutableDictionary<string, int> rows) =>
        rows.SetItem(Counter, rows.GetValueOrDefault(Counter) + 1);

    // It changes the rows that it has seen, which must still be the same at its commit.
    private static Step Rewrite(
        string sql, string name, Func<int, bool> matches,
        Func<ImmutableDictionary<string, int>, List<KeyValuePair<string, int>>, ImmutableDictionary<string, int>> change) =>
        new(sql, seen =>
        {
            if (seen[name] is not ModelTable table) return null;
            var matched = table.Rows.Where(row => matches(row.Value)).ToList();
            if (matched.Count == 0) return now => now;
            return now => matched.Except(now.RowsOf(name) ?? s_noRows).Any() ? null : now.Change(name, rows => change(rows, matched));
        })
        {
            Reads = [name],
        };
}
