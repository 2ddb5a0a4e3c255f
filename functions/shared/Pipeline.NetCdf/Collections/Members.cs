using System.Text.RegularExpressions;

namespace Pipeline.NetCdf;

/// <summary>
/// Separates the members of a collection: runs, scenarios or models, whose files have the same cells of a variable. Only their paths can
/// tell which files belong together. The paths of one member differ in nothing but the variable's name and, usually, a period.
/// </summary>
internal sealed partial class Members(List<Part> parts, IReadOnlyList<string> dimensions)
{
    /// <summary>Whether the files of a series may have some cells in common, as the query tells them apart.</summary>
    public bool AllowsOverlaps { get; init; }

    /// <summary>The name of the column that tells files apart.</summary>
    public required string FileColumn { get; init; }

    /// <summary>Set by <see cref="Split"/> if cells occur in several members, and the query does not tell those apart.</summary>
    public string? Warning { get; private set; }

    /// <summary>The parts of each member. A part without one of the dimensions, such as a mask, may be in all.</summary>
    /// <exception cref="NetCdfException">Files overlap or differ in frequency, or the members cannot be told apart.</exception>
    public List<List<Part>> Split()
    {
        if (!AllowsOverlaps) Frequencies.EnsureAreEqual(parts, FileColumn);
        if (!AllowsOverlaps && Overlaps(parts).FirstOrDefault(HasCoordinates) is ({ } one, { } other))
        {
            Warning = $"'{one.File.Name}' and '{other.File.Name}' have the same cells, as the members of an ensemble do, and all are rows. "
                + $"The column '{FileColumn}' tells them apart.";
        }

        var layers = parts.GroupBy(part => part.Layer).ToList();
        if (layers.Count == 1)
        {
            if (!AllowsOverlaps && parts[0].Variables.Count > 0) EnsureSeriesDoNotOverlap();
            return parts.ConvertAll(part => new List<Part> { part });
        }

        var shared = layers.Where(layer => !dimensions.All(layer.First().Has) && !Overlaps([.. layer]).Any())
            .SelectMany(layer => layer).ToList();
        var own = parts.Except(shared).ToList();
        if (own.Count == 0) return [parts];
        foreach (var memberOf in new Func<Part, string>[] { _ => "", WithoutPeriod, WithoutVariable })
        {
            var members = own.GroupBy(memberOf).Select(member => member.ToList()).ToList();
            if (!members.Exists(member => Overlaps(member).Any())) return members.ConvertAll(member => member.Concat(shared).ToList());
            if (!AllowsOverlaps) EnsureSeriesDoNotOverlap();
        }

        var (first, second) = Overlaps(own).First();
        throw new NetCdfException($"'{first.File.Name}' and '{second.File.Name}' have the same cells of one variable, and their paths do "
            + "not tell which files of the other variables go with each. Put the files of each member into a folder of their own.");
    }

    /// <summary>Equal for the files of one series.</summary>
    public static string WithoutPeriod(Part part) => Period().Replace(WithoutVariable(part), "");

    private static string WithoutVariable(Part part) => part.Variables.Append(part.File.Main.Name).OrderByDescending(name => name.Length)
        .Aggregate(part.File.Name, FileHeader.Without);

    private static bool HasCoordinates((Part One, Part Other) pair) => pair.One.Dimensions.Any(name => pair.One[name].HasCoordinates);

    // Counting some steps of a series twice is a mistake, whereas whole copies of a grid are members.
    private void EnsureSeriesDoNotOverlap()
    {
        foreach (var (one, other) in parts.GroupBy(WithoutPeriod).SelectMany(series => Overlaps([.. series])))
        {
            var differing = one.Dimensions.Intersect(other.Dimensions)
                .FirstOrDefault(name => one[name].HasCoordinates && !one[name].Matches(other[name]));
            if (differing is null) continue;
            throw new NetCdfException(
                $"'{one.File.Name}' and '{other.File.Name}' overlap along '{differing}', so some cells would count twice. "
                + $"Remove the overlap, choose files with a glob, or tell them apart by the column '{FileColumn}'.");
        }
    }

    // The pairs that have a cell of one variable in common. A sweep along the most varied dimension avoids comparing all of them.
    private IEnumerable<(Part One, Part Other)> Overlaps(List<Part> some)
    {
        var along = dimensions.Where(name => some.TrueForAll(part => part.Has(name)))
            .MaxBy(name => some.DistinctBy(part => part[name].Identity).Count());
        var sorted = along is null ? some : [.. some.OrderBy(part => part[along].Least)];
        for (var i = 0; i < sorted.Count; i++)
        {
            var one = sorted[i];
            foreach (var other in sorted.Skip(i + 1).TakeWhile(other => along is null || other[along].Least <= one[along].Greatest))
            {
                if ((one.Layer == other.Layer || one.Variables.Intersect(other.Variables).Any())
                    && one.Dimensions.Intersect(other.Dimensions).All(name => one[name].Overlaps(other[name])))
                    yield return (one, other);
            }
        }
    }

    // Dates and their ranges, such as 201501-210012, and versions such as v20190429, but not the values of partition folders.
    [GeneratedRegex(@"(?<![A-Za-z0-9]|=[^/]*)v?[0-9]{4,}(?:[-_T.][0-9]{2,})*(?![A-Za-z0-9])")]
    private static partial Regex Period();
}
