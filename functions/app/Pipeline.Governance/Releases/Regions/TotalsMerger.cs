using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Governance;

/// <summary>Puts the totals of several regions together: sums of sums, and averages by the numbers of their values.</summary>
internal sealed partial class TotalsMerger
{
    // With this probability all noise in a total is within its margin.
    private const double Sure = 0.95;

    private readonly IReadOnlyList<ReleaseAnswer> _answers;
    private readonly IReadOnlyList<ReleasedColumn> _columns;
    private readonly bool _hasOthers;

    /// <param name="answers">The answers, at least one.</param>
    /// <exception cref="SpecException">They do not fit together.</exception>
    public TotalsMerger(IReadOnlyList<ReleaseAnswer> answers)
    {
        (_answers, _columns, _hasOthers) = (answers, answers[0].Columns, answers.Any(a => a.Others));
        if (answers.FirstOrDefault(a => !a.Columns.Select(c => (c.Name, c.Type, c.Kind)).SequenceEqual(_columns.Select(c => (c.Name, c.Type, c.Kind)))) is { } other)
            throw new SpecException("/release", $"Release '{other.Release}' has different columns in {other.Region} and {answers[0].Region}. Ask their operators to approve the same query.");
    }

    /// <summary>The columns of the result.</summary>
    public IReadOnlyList<ColumnSchema> Columns =>
    [
        .. _columns.SelectMany(c => c.Kind == ReleasedKind.Group ? [new ColumnSchema(c.Name, c.Type)] : new[] { new ColumnSchema(c.Name, c.Type), new ColumnSchema(c.Name + ReleaseApprovals.Margin, c.Type) }),
        .. _hasOthers ? [new ColumnSchema(ReleaseApprovals.Others, "BOOLEAN")] : Array.Empty<ColumnSchema>(),
        new ColumnSchema(ReleaseApprovals.Regions, "VARCHAR"),
    ];

    /// <summary>What is wrong with an answer; null where it is as it should be.</summary>
    public static string? Fault(ReleaseAnswer answer)
    {
        if (answer is not { Columns: { Count: > 0 } columns, Rows: { } rows, Region: not null, Release: not null })
            return "a field is missing";
        if (columns.Any(c => c is not { Name: not null, Type: not null, Noise: not null } || !Type().IsMatch(c.Type) || c.Noise.Count != (c.Kind switch { ReleasedKind.Group => 0, ReleasedKind.Average => 2, _ => 1 })))
            return "it has an unsupported column";
        var (groups, totals) = (columns.Count(c => c.Kind == ReleasedKind.Group), columns.Sum(c => c.Noise.Count));
        return rows.Any(r => r is not { Group: not null, Totals: not null } || r.Group.Count != groups || r.Totals.Count != totals) ? "a row has the wrong length" : null;
    }

    /// <summary>How far a count or a sum of one region may be off.</summary>
    public static double MarginOf(ReleasedColumn column)
    {
        var (margin, grain) = (Margin([new Part(column, [])], 0, 1), Math.Pow(10, column.Kind == ReleasedKind.Count ? 0 : DigitsOf(Margin([new Part(column, [])], 0, 1))));
        return Math.Ceiling(margin * grain) / grain;
    }

    /// <summary>The rows of the result, each with a value for each column; the others come last.</summary>
    public IEnumerable<IReadOnlyList<object?>> Rows() => _answers.SelectMany(answer => answer.Rows.Select(row => (Answer: answer, Row: row)))
        .GroupBy(part => (part.Row.Others, Key: ReleaseNoise.KeyOf(part.Row)))
        .OrderBy(group => group.Key.Others).ThenBy(group => group.Key.Key, StringComparer.Ordinal)
        .Select(group => Merge([.. group]));

    private List<object?> Merge(IReadOnlyList<(ReleaseAnswer Answer, ReleasedRow Row)> parts)
    {
        var values = new List<object?>();
        var (group, total) = (0, 0);
        foreach (var (index, column) in _columns.Index())
        {
            if (column.Kind == ReleasedKind.Group)
            {
                values.Add(parts[0].Row.Group[group++]);
                continue;
            }
            var numbers = parts.Select(part => new Part(part.Answer.Columns[index], [.. part.Row.Totals.Skip(total).Take(column.Noise.Count)])).ToList();
            total += column.Noise.Count;
            var (value, margin) = column.Kind == ReleasedKind.Average ? Average(numbers) : (numbers.Sum(n => n.Totals[0]), Margin(numbers, 0, numbers.Count));
            var digits = column.Kind == ReleasedKind.Count ? 0 : DigitsOf(margin);
            var (shown, off) = (value is { } v ? Math.Round(v, digits) : (double?)null, margin is { } m ? Math.Ceiling(m * Math.Pow(10, digits)) / Math.Pow(10, digits) : (double?)null);
            values.AddRange(column.Kind == ReleasedKind.Count ? [(long)shown!.Value, (long)off!.Value] : [shown, off]);
        }
        if (_hasOthers)
            values.Add(parts[0].Row.Others);
        values.Add(string.Join(", ", parts.Select(part => part.Answer.Region).Order(StringComparer.Ordinal)));
        return values;
    }

    private static (double? Value, double? Margin) Average(List<Part> parts)
    {
        var count = parts.Sum(p => p.Totals[1]);
        if (count < 1)
            return (null, null);
        var average = parts.Sum(p => p.Totals[0] + p.Column.Middle * p.Totals[1]) / count;
        var draws = 2 * parts.Count;
        var off = Margin(parts, 0, draws) + parts.Sum(p => Math.Abs(average - p.Column.Middle) * Margin([p], 1, draws));
        return (average, off / Math.Max(1, count - Margin(parts, 1, draws)));
    }

    // Digits behind the point that say anything beside the noise, and two more.
    private static int DigitsOf(double? margin) => margin is > 0 ? Math.Clamp(2 - (int)Math.Floor(Math.Log10(margin.Value)), 0, 12) : 12;

    // How far the noise of one place is off at most, if each of some draws may be further off with its share of the probability.
    private static double Margin(List<Part> parts, int place, int draws) => parts.Sum(p => p.Column.Noise[place]) * Math.Log(draws / (1 - Sure));

    [GeneratedRegex(@"^[A-Z]+( WITH TIME ZONE)?(\([0-9]{1,2}(,[0-9]{1,2})?\))?$")]
    private static partial Regex Type();

    private sealed record Part(ReleasedColumn Column, IReadOnlyList<double> Totals);
}
