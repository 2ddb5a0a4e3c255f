using Pipeline.Grid.Applications;

namespace Pipeline.Tests.Grid.Applications;

public sealed record Interval(long First, long Last);

public sealed record PrimeCount(long First, long Last, int Primes);

public sealed class PrimeCounts : GridProgram<Interval, PrimeCount>
{
    private static readonly SpecTable Fields = new();
    private static readonly SpecField<long> To = Fields.Integer("to", 2L, 1_000_000_000, 1_000_000, "The last number.");

    public override string Name => "prime-counts";

    public override int Version => 1; // of what units and rows are: a new one is another application to volunteers

    public override SpecTable Parameters => Fields;

    protected override IEnumerable<Interval> Split(SpecReader parameters) // on the server
    {
        var to = parameters.Read(To);
        for (var first = 2L; first <= to; first += 100_000)
            yield return new Interval(first, Math.Min(to, first + 99_999));
    }

    protected override IEnumerable<PrimeCount> Compute(Interval unit) // on a volunteer's machine
    {
        var primes = 0;
        for (var number = unit.First; number <= unit.Last; number++)
        {
            var divisor = 2L;
            while (divisor * divisor <= number && number % divisor != 0)
                divisor++;
            primes += divisor * divisor > number ? 1 : 0;
        }
        yield return new PrimeCount(unit.First, unit.Last, primes);
    }
}
