using System.Security.Cryptography;
using System.Text;
using Pipeline.Sql;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Plans;

/// <summary>Prints what a running stream depends on: its kind of plan, its result, and the layout and partitioning of its state.</summary>
internal static class PlanSnapshot
{
    private const string Events = "SELECT i AS id, 'k' || i % 2 AS k, nullif(i, 3) * 1.5::DOUBLE AS x, make_timestamp(i * 25000000) AS t, "
        + "i = 4 AS __retracted, make_timestamp(i) AS enqueued_time, i AS sequence_number FROM range(1, 8) r(i)";

    private static readonly TableSchema s_names = new("names", [new("k", "VARCHAR"), new("name", "VARCHAR")]);

    /// <summary>Plans a line such as <c>plain+keyed 1.2: select …</c>: the kinds of the sources, the layout and the query.</summary>
    public static Task<StreamQuery> CompileAsync(string line)
    {
        var parts = line.Split(": ", 2);
        var setup = parts[0].Split(' ');
        var layout = setup[1] switch
        {
            "1.0" => StateLayout.Release10,
            "1.1" => StateLayout.Release11,
            "1.2" => StateLayout.Release12,
            _ => StateLayout.Current,
        };
        var sources = setup[0].Split('+').Zip(["events", "others", "thirds"], (kind, name) => Source(kind, name, layout))
            .Select(source => source with { Rules = source.Rules with { HasEarlierSemantics = setup[1] != "now" } });
        return StreamQuery.CompileAsync(parts[1], [.. sources], [s_names], default);
    }

    public static async Task<string> PrintAsync(string line)
    {
        try
        {
            return string.Join("\n  ", Describe(await CompileAsync(line)).Prepend(line));
        }
        catch (SqlException e)
        {
            return $"{line}\n  rejected: {e.Reason}";
        }
    }

    private static StreamSource Source(string kind, string name, StateLayout layout)
    {
        var rules = kind switch
        {
            "keyless" => new StreamRules { Changelog = ChangelogKind.Declared },
            "paths" => new StreamRules { Changelog = ChangelogKind.Implied },
            "keyed" => new StreamRules { Changelog = ChangelogKind.Declared, PrimaryKey = ["id"] },
            "expiring" => new StreamRules { Ttl = 60_000_000 },
            _ => StreamRules.None,
        };
        List<EventColumnSchema> columns =
        [
            new("id", EventColumnType.BigInt), new("k", EventColumnType.Varchar), new("x", EventColumnType.Double),
            new("t", EventColumnType.Timestamp),
        ];
        if (rules.HasDeletes) columns.Add(new(Retractions.Gone, EventColumnType.Boolean));
        return new StreamSource(name, columns, "t") { Name = name, Rules = rules with { Layout = layout } };
    }

    private static IEnumerable<string> Describe(StreamQuery query)
    {
        var key = query.Plan.ResultKey is { } columns ? $"; key ({List(columns)})" : "";
        yield return $"result: {List(query.Result.Select(column => $"{column.Name} {column.Type}"))}{key}";
        foreach (var table in query.History?.Tables ?? [])
        {
            yield return $"buffer of {table.Events.Schema.Name}: by ({List(table.Keys)}), reach {table.Reach}, keep {table.Keep}"
                + (table.KeptSql is null ? "" : " and some older") + (query.HasWaitingRows ? ", rows wait" : "");
        }

        if (query.State is not { } state) yield break;
        var kind = query.Plan is not MaintainedPlan ? query.Window!.Kind.ToString() : "Maintained";
        var layout = List(state.StateColumns.Select(column => $"{column.Name.Replace(SplitNames.Prefix, "")} {column.Type}"));
        yield return $"{kind} by {query.TimeColumn}: {layout}{(state.IsOrdered ? "; ordered" : "")}";
        if (state.Table is null && !query.HasHistory) yield return $"digest of sample states: {Sample(query)}";
        if (state.Table?.Needed.Count > 0) yield return "drops events that it does not need";
        var keys = query.Shuffle([]) == ShuffleBy.Keys ? state.Partitioning : [];
        var values = keys.Select(one => $"{one.State.Name.Replace(SplitNames.Prefix, "")} in result ({List(one.Results)})");
        var local = query.Source.Columns.Select(column => column.Name).Where(name => !query.NeedsShuffle([name]));
        yield return $"shuffle: {query.Shuffle([])} [{List(values)}], unless sent by ({List(local)})";
    }

    // Columns of the same type could swap their meanings unnoticed.
    private static string Sample(StreamQuery query)
    {
        using var session = DuckDbSession.Open();
        var states = session.Read(
            $"WITH events AS ({Events}), names AS (SELECT 'k1' AS k, 'one' AS name) "
            + $"SELECT coalesce(list_sort(list(s::VARCHAR))::VARCHAR, '') FROM ({((StatePlan)query.Plan).Partials[0]}) s",
            reader => reader.Read() ? reader.GetString(0) : "");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(states)))[..8];
    }

    private static string List<T>(IEnumerable<T> items) => string.Join(", ", items);
}
