namespace Pipeline.Training;

/// <summary>The numbers of the rows that one model is trained on, and of those that it is measured on.</summary>
internal sealed record Fold(List<int> Training, List<int> Test);

/// <summary>Divides rows for cross-validation.</summary>
internal static class Folds
{
    public const int Count = 5;

    // The first blocks of time are too little to learn from.
    private const int FirstTestedBlock = 3;

    /// <summary>At random, with the same share of each class.</summary>
    public static IEnumerable<Fold> Stratified(Samples samples, bool classifies)
    {
        var shuffled = new SeededRandom(1).Permutation(samples.Count).OrderBy(row => classifies ? samples.Labels[row] : 0);
        return Rotate(shuffled.Index().ToLookup(row => row.Index % Count, row => row.Item));
    }

    /// <summary>With all rows of a group on one side.</summary>
    public static IEnumerable<Fold> ByGroup(IEnumerable<double> groups) => Rotate(groups.Index().GroupBy(row => row.Item, row => row.Index)
        .SelectMany((rows, i) => rows.Select(row => (Part: i % Count, Row: row))).ToLookup(one => one.Part, one => one.Row));

    /// <summary>Each of the last fifths of the rows, after all that are earlier.</summary>
    public static IEnumerable<Fold> ByTime(IEnumerable<double> times)
    {
        var rows = times.Index().Where(row => !double.IsNaN(row.Item)).OrderBy(row => row.Item).ToList();
        for (var block = FirstTestedBlock; block < Count; block++)
        {
            var start = rows[rows.Count * block / Count].Item;
            var end = block + 1 < Count ? rows[rows.Count * (block + 1) / Count].Item : double.PositiveInfinity;
            var isEarlier = rows.Where(row => row.Item < end).ToLookup(row => row.Item < start, row => row.Index);
            yield return new Fold([.. isEarlier[true]], [.. isEarlier[false]]);
        }
    }

    private static IEnumerable<Fold> Rotate(ILookup<int, int> parts) =>
        parts.Select(test => new Fold([.. parts.Where(other => other.Key != test.Key).SelectMany(other => other)], [.. test]));
}
