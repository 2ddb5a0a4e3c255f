using System.Globalization;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>A random query over the source <c>s</c> in three stages, which can be cut between any two of them.</summary>
internal sealed class CutQuery
{
    // Each has the columns id, k, v and t.
    private static readonly string[] s_filters =
    [
        "select id, k, v, t from s where v % 2 = 0",
        "select id, k, v + 1 as v, t from s where v % 3 > 0",
        "select id, upper(k) as k, v, t from s",
        "select id, k, v, t from s where id % 2 = 1",
    ];

    // Over one or two filters. Each has the columns k and n.
    private static readonly string[] s_operators =
    [
        "select k, window_start, sum(v)::bigint as n from {0} group by k, tumble(t, '20 seconds')",
        "select a.id, a.k, a.v as n from {0} a left join {1} b on lower(b.k) = lower(a.k) and b.id <> a.id "
            + "and b.t between a.t and a.t + interval '4 seconds' where b.id is null",
        "select id, k, v - lag(v) over (partition by k order by t) as n from {0}",
        "select a.id, a.k, b.v as n from {0} a join {1} b on b.v = a.v and b.t between a.t - interval '9 seconds' and a.t",
        "select k, window_start, count(*) as n from (select k, t from {0} union all select k, t from {1}) "
            + "group by k, tumble(t, '20 seconds')",
        "select a.id, a.k, b.v as n from {0} a asof left join {1} b on b.k = a.k and a.t >= b.t",
    ];

    private static readonly string[] s_results =
        ["select * from {0}", "select * from {0} where n is distinct from 2", "select k, n from {0}"];

    private readonly string[] _filters;
    private readonly string _operator;
    private readonly string _result;

    public CutQuery(Random random, int kind)
    {
        _operator = s_operators[kind % s_operators.Length];
        _filters = random.GetItems(s_filters, _operator.Contains("{1}", StringComparison.Ordinal) ? 2 : 1);
        _result = s_results[random.Next(s_results.Length)];
    }

    private enum Cut
    {
        Subquery,
        Cte,
        View,
    }

    /// <summary>The query with subqueries only.</summary>
    public string Flat => Write("flat", _ => Cut.Subquery)[^1].Query;

    /// <summary>The flat query for DuckDB.</summary>
    public string InDuckDb =>
        Flat.Replace("window_start,", "time_bucket(interval '20 seconds', t) as window_start,", StringComparison.Ordinal)
        .Replace("tumble(t, '20 seconds')", "window_start", StringComparison.Ordinal);

    /// <summary>The views of the query cut at random places, each after those that it reads. The last has the given name.</summary>
    public List<(string Name, string Query)> CutAtRandom(string name, Random random)
    {
        // Where only one filter is a view, the operator reads a view and a source.
        var cuts = _filters.Index().ToDictionary(filter => $"filter{filter.Index}", _ => random.Next(3) > 0 ? Cut.View : Cut.Cte);
        cuts["operator"] = cuts.ContainsValue(Cut.View) ? random.GetItems(Enum.GetValues<Cut>(), 1)[0] : Cut.View;
        return Write(name, stage => cuts[stage]);
    }

    private List<(string Name, string Query)> Write(string name, Func<string, Cut> cutAfter)
    {
        var (views, ctes) = (new List<(string, string)>(), new List<string>());
        var inputs = _filters.Select((filter, i) => Refer($"filter{i}", filter)).ToArray<object>();
        var rows = Refer("operator", string.Format(CultureInfo.InvariantCulture, _operator, inputs));
        return [.. views, (name, WithCtes(string.Format(CultureInfo.InvariantCulture, _result, rows)))];

        string Refer(string stage, string query)
        {
            if (cutAfter(stage) == Cut.Subquery) return $"({query})";
            if (cutAfter(stage) == Cut.Cte) ctes.Add($"{name}_{stage} as ({query})");
            else views.Add(($"{name}_{stage}", stage == "operator" ? WithCtes(query) : query));
            return $"{name}_{stage}";
        }

        string WithCtes(string query)
        {
            var whole = ctes.Count == 0 ? query : $"with {string.Join(", ", ctes)} {query}";
            ctes.Clear();
            return whole;
        }
    }
}
