namespace Pipeline.NetCdf;

/// <summary>Daily values and their monthly means have no time in common, so they do not overlap, but must not be added up either.</summary>
internal static class Frequencies
{
    /// <summary>Checks that the files of a variable have about equally many steps wherever their periods meet.</summary>
    /// <exception cref="NetCdfException">Two files differ.</exception>
    public static void EnsureAreEqual(List<Part> parts, string fileColumn)
    {
        var variables = from part in parts
                        from name in part.Dimensions
                        where part.Variables.Count > 0 && part[name] is { IsTime: true, Keys.Count: > 1 }
                        group (part.File, Time: part[name]) by (part.Layer, name);
        foreach (var files in variables)
        {
            var sorted = files.DistinctBy(file => file.Time.Identity)
                .Select(file => new Steps(file.File.Name, [.. file.Time.Keys!.Order()])).OrderBy(steps => steps.Keys[0]).ToList();
            foreach (var (index, one) in sorted.Index())
            {
                var concurrent = sorted.Skip(index + 1).TakeWhile(later => later.Keys[0] < one.Keys[^1]);
                if (concurrent.FirstOrDefault(later => Differ(one, later)) is not { } other) continue;
                throw new NetCdfException($"'{one.File}' and '{other.File}' cover one period at different frequencies, as daily values and "
                    + $"monthly means do. Choose files with a glob, or tell them apart by the column '{fileColumn}'.");
            }
        }
    }

    // Observations have gaps, and a period's ends may cut off a step each.
    private static bool Differ(Steps earlier, Steps later)
    {
        var (start, end) = (later.Keys[0], Math.Min(earlier.Keys[^1], later.Keys[^1]));
        var (one, other) = (earlier.CountBetween(start, end), later.CountBetween(start, end));
        return Math.Max(one, other) > (2 * Math.Min(one, other)) + 2;
    }

    private sealed record Steps(string File, long[] Keys)
    {
        public int CountBetween(long start, long end) => CountBefore(end) - CountBefore(start);

        private int CountBefore(long key) => Array.BinarySearch(Keys, key) is var found && found >= 0 ? found : ~found;
    }
}
