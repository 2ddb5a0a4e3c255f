namespace Pipeline.Grid.Applications.Modules;

/// <summary>Whole numbers, divided over work units.</summary>
/// <param name="From">The first.</param>
/// <param name="To">The last.</param>
/// <param name="PerUnit">How many a unit has; the last one may have fewer.</param>
internal sealed record NumberRange(long From, long To, UInt128 PerUnit)
{
    private const int UsualUnits = 100;

    public static NumberRange Of(long from, long to, long? perUnit)
    {
        var count = (UInt128)((Int128)to - from) + 1;
        return new NumberRange(from, to, perUnit is { } given ? (UInt128)(ulong)given : (count + UsualUnits - 1) / UsualUnits);
    }

    public IEnumerable<(long First, long Last)> Units()
    {
        for (Int128 first = From; first <= To; first += (Int128)PerUnit)
            yield return ((long)first, (long)Int128.Min(To, first + (Int128)PerUnit - 1));
    }
}
