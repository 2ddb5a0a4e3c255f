using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>A column of a table, and a function of it that keeps the order of its values.</summary>
/// <param name="Column">The column.</param>
/// <param name="Function">The function's SQL, with <see cref="Argument"/> in place of the column.</param>
internal sealed record KeySource(string Column, string Function = KeySource.Argument)
{
    public const string Argument = "#";

    /// <summary>The key for a value of the column.</summary>
    public string Apply(string value) => Function.Replace(Argument, value, StringComparison.Ordinal);
}

/// <summary>
/// A result column that divides a query: the result rows with one of its values depend only on the rows of some tables with that value.
/// It is a grouping key, a partition key of windows and a key of DISTINCT wherever it passes one.
/// </summary>
/// <param name="Position">Its position in the result.</param>
/// <param name="Sources">Those tables, each with the origin of the key in it.</param>
internal sealed partial record RangeKey(int Position, IReadOnlyDictionary<string, KeySource> Sources)
{
    /// <summary>The key that a result column is; null if logs have no usable bounds for its type.</summary>
    public static RangeKey? Of(PlanNode root, int position)
    {
        if (!HasBounds(root.Columns[position])) return null;
        var tracer = new Tracer();
        tracer.Visit(root, new KeyPath(root.Columns[position], KeySource.Argument));
        // Every reference to a table must agree.
        var sources = tracer.Found.GroupBy(scan => scan.Table, scan => scan.Source).Where(table => table.ToList() is [not null]);
        return new RangeKey(position, sources.ToDictionary(table => table.Key, table => table.Single()!));
    }

    // Not floats, whose bounds leave out NaN, and not types that Delta stores as strings of another order.
    private static bool HasBounds(PlanColumn column) => column.Type is "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "VARCHAR"
        || IsTime(column);

    private static bool IsTime(PlanColumn column) => column.Type is "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE";

    [GeneratedRegex(
        @"^(?:CAST\(# AS ""?DATE""?\)|date_trunc\('(?:year|quarter|month|week|day|hour|minute)', #\))$", RegexOptions.IgnoreCase)]
    private static partial Regex Truncation();

    /// <summary>The key as a function of one column of an operator.</summary>
    private sealed record KeyPath(PlanColumn Column, string Function);

    /// <summary>Follows a key down to the scans. Below an operator that mixes rows with different keys, it is null.</summary>
    private sealed class Tracer
    {
        private readonly HashSet<(SharedPlan, KeyPath?)> _visited = [];

        public HashSet<(string Table, KeySource? Source)> Found { get; } = [];

        public void Visit(PlanNode node, KeyPath? key)
        {
            if (key is not null && !node.Columns.Contains(key.Column)) key = null;
            if (node is ScanNode scan)
            {
                Found.Add((scan.Table.Name, key is null ? null : new KeySource(key.Column.Title, key.Function)));
            }
            else if (node is SharedNode { Plan: var cte } shared)
            {
                var inner = key is null ? null
                    : key with { Column = cte.Root.Columns[shared.Read.First(read => read.Column == key.Column).Position] };
                if (_visited.Add((cte, inner))) Visit(cte.Root, inner);
            }

            foreach (var (index, input) in node.Inputs.Index()) Visit(input, key is null ? null : Below(node, index, key));
        }

        private static KeyPath? Below(PlanNode node, int input, KeyPath key) => node switch
        {
            FilterNode or UnnestNode or SortNode { Limit: "" } => key,
            ProjectNode project => Through(project.Items, key),
            AggregateNode aggregate => Through(aggregate.CommonGroups, key),
            WindowNode window when window.CommonKeys.Any(own => own.AsColumn == key.Column) => key,
            DistinctNode distinct when distinct.Keys.Any(own => own.AsColumn == key.Column) => key,
            ApplyNode when input == 0 => key,
            SetNode set => key with { Column = set.Sides[input].Columns[set.Output.ToList().IndexOf(key.Column)] },
            InnerJoinNode join => Equal(join.Conditions, key, join.Relations[input]),
            JoinNode { IsRowWiseOnLeft: true } when input == 0 => key,
            JoinNode { IsRowWiseOnLeft: true, Method: JoinMethod.Regular } join when join.Left.Columns.Contains(key.Column) =>
                Equal(join.Conditions, key, join.Right),
            _ => null,
        };

        private static KeyPath? Through(IEnumerable<Assignment> items, KeyPath key)
        {
            var value = items.FirstOrDefault(item => item.Column == key.Column)?.Value;
            if (value?.AsColumn is { } same) return key with { Column = same };
            return value?.Columns is [var time] && IsTime(time) && value.Print(_ => KeySource.Argument) is var function
                && Truncation().IsMatch(function)
                ? new KeyPath(time, key.Function.Replace(KeySource.Argument, function, StringComparison.Ordinal)) : null;
        }

        // The column of an input that a join's conditions make equal to the key's.
        private static KeyPath? Equal(IEnumerable<SqlExpr> conditions, KeyPath key, PlanNode input)
        {
            var pairs = conditions.SelectMany(condition => condition.Conjuncts())
                .Where(c => c.Kind == SqlExpr.Equal && c.Operands.All(side => side.AsColumn?.Type == key.Column.Type)).ToList();
            List<PlanColumn> equal = [key.Column];
            for (var i = 0; i < equal.Count; i++)
                equal.AddRange([.. pairs.Where(pair => pair.Columns.Contains(equal[i])).SelectMany(pair => pair.Columns).Except(equal)]);
            return equal.Find(input.Columns.Contains) is { } column ? key with { Column = column } : null;
        }
    }
}
