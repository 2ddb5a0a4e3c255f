using Pipeline.Sql;

namespace Pipeline.Tests.Commits;

/// <summary>What one session does. It stops at its first error.</summary>
internal sealed record Workload(params Step[] Steps)
{
    /// <summary>The statement that ends its transaction; null if each step commits by itself.</summary>
    public string? End { get; init; }

    /// <summary>The isolation level of its transaction.</summary>
    public string Isolation { get; init; } = TransactionModes.ReadCommitted;

    /// <summary>What the session does afterwards; null for nothing.</summary>
    public Workload? Then { get; init; }

    public IEnumerable<Step> AllSteps => Steps.Concat(Then?.AllSteps ?? []);
}

/// <summary>The names that a workload uses. At first, A and B are tables, and C is free.</summary>
internal sealed record Names(string A, string B, string C, string View, string Materialized)
{
    public string[] All => [A, B, C, View, Materialized];
}

/// <summary>The kinds of workloads.</summary>
internal static class Workloads
{
    public static string[] IsolationLevels { get; } =
        [TransactionModes.ReadCommitted, TransactionModes.RepeatableRead, TransactionModes.Serializable];

    /// <summary>Those that change names or rows, or read rows.</summary>
    public static IReadOnlyDictionary<string, Func<Steps, Names, Workload>> Main { get; } =
        new SortedDictionary<string, Func<Steps, Names, Workload>>(StringComparer.Ordinal)
        {
            ["select"] = (_, n) => new(Steps.Select(n.A, n.B)),
            ["insert"] = (s, n) => new(s.Insert(n.A)),
            ["insert from"] = (s, n) => new(s.InsertFrom(n.B, n.A)),
            ["load"] = (s, n) => new(s.Load(n.A)),
            ["upload"] = (s, n) => new(s.Upload(n.A)),
            ["blob"] = (s, n) => new(s.CopyBlob(n.A)),
            ["dbt"] = (s, n) => Transaction(s.Copy($"{n.A}_tmp", n.B), Steps.Rename(n.A, n.C), Steps.Rename($"{n.A}_tmp", n.A)) with
            {
                Then = new(Steps.Drop(n.C), Steps.Undrop(n.C)),
            },
            ["update"] = (_, n) => new(Steps.Update(n.A)),
            ["delete"] = (_, n) => new(Steps.Delete(n.A)),
            ["merge"] = (_, n) => new(Steps.Merge(n.A)),
            ["truncate"] = (_, n) => new(Steps.Truncate(n.A)),
            ["optimize"] = (_, n) => new(Steps.Neutral($"optimize {n.A}", n.A)),
            ["create"] = (s, n) => new(s.Create(n.C), s.Insert(n.C)),
            ["copy"] = (s, n) => new(s.Copy(n.C, n.A)),
            ["replace"] = (s, n) => new(s.Replace(n.A)),
            ["rename"] = (_, n) => new(Steps.Rename(n.A, n.C)),
            ["rotate"] = (s, n) => new(Steps.Rename(n.A, n.C), s.Create(n.A)),
            ["recreate"] = (s, n) => new(Steps.Drop(n.A), s.Create(n.A), s.Insert(n.A)),
            ["purge"] = (_, n) => new(Steps.Drop(n.A, "purge")),
            ["undrop"] = (_, n) => new(Steps.Drop(n.A), Steps.Undrop(n.A)),
            ["view"] = (_, n) => new(Steps.DefineView(n.View, n.A), Steps.Select(n.View, n.B)),
            ["refresh"] = (s, n) => new(Steps.Materialize(n.Materialized, n.A), s.Insert(n.A), Steps.Refresh(n.Materialized)),
            ["transfer"] = (_, n) => Transaction(Steps.Update(n.A), Steps.Update(n.B)),
            ["write and read"] = (s, n) => Transaction(s.Insert(n.A), s.Insert(n.B), Steps.Update(n.A), Steps.Select(n.A, n.B)),
            ["upsert"] = (_, n) => Transaction(Steps.Upsert(n.A)),
            ["reload"] = (s, n) => Transaction(Steps.Truncate(n.A), s.Load(n.A)),
            ["rebuild"] = (s, n) => Transaction(Steps.Rename(n.A, n.C), Steps.Drop(n.B), s.Copy(n.B, n.C), Steps.Drop(n.C)),
            ["swap"] = (_, n) => Transaction(Steps.Rename(n.A, n.C), Steps.RenameOver(n.B, n.A)),
            ["rollback"] = (s, n) => new(Steps.Update(n.A), Steps.Rename(n.A, n.C), s.Create(n.A)) { End = "rollback" },
        };

    /// <summary>The other statements.</summary>
    public static IReadOnlyList<Func<Steps, Names, Workload>> Others { get; } =
    [
        (_, n) => new(Steps.DropView(n.View)),
        (s, n) => new(s.Insert(n.A), Steps.Compact(n.A)),
        (_, n) => new(Steps.Neutral($"alter table {n.A} alter n type bigint", n.A)),
        (_, n) => new(Steps.Neutral($"alter table {n.A} cluster by (id)", n.A), Steps.Neutral($"optimize {n.A}", n.A)),
        (s, n) => Transaction(s.Insert(n.A), Steps.MaterializeStaged(n.Materialized, n.A)),
        (s, n) => Transaction(s.Copy(n.C, n.B), Steps.Neutral($"grant select on {n.C} to {History.Auditor}")),
        (_, n) => Transaction(Steps.DefineView(n.View, n.B)),
        (s, n) => Transaction(Steps.Lock(n.A), s.InsertFrom(n.B, n.A)),
        (_, n) => Transaction(Steps.SelectForUpdate(n.A), Steps.Update(n.B)),
        (_, n) => Transaction(Steps.Select(n.A), Steps.Delete(n.B)),
        (_, n) => Transaction(Steps.Select(n.A), Steps.Select(n.B), Steps.Select(n.A)),
        (s, n) => new(Steps.Neutral($"alter table {n.A} add column c{s.NextNumber()} int default 1", n.A)),
        (s, n) => new(Steps.Neutral($"copy (from {n.A}) to 'lake:export{s.NextNumber()}.csv'", n.A)),
        (_, n) => new(Steps.Neutral($"grant select on {n.A} to {History.Auditor}", n.A), Steps.Neutral($"show grants on {n.A}")),
        (_, n) => new(Steps.Neutral($"show create table {n.A}", n.A), Steps.Neutral($"create index on {n.A} (n)")),
        (s, _) => new(Steps.Neutral($"create schema s{s.NextNumber()}"), Steps.Neutral("flush")),
        (s, _) => new(Steps.Neutral($"create postgres type public.type{s.NextNumber()} as 'int'")),
        (s, _) => new(Steps.Neutral($"create source source{s.NextNumber()} (page varchar) with (hub = 'events')")),
    ];

    public static IReadOnlyList<Func<Steps, Names, Workload>> All { get; } = [.. Main.Values, .. Others];

    public static Workload Transaction(params Step[] steps) => new(steps) { End = "commit" };
}
