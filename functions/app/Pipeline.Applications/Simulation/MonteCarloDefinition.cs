namespace Pipeline.Simulation.Programs;

/// <summary>Monte Carlo with random streams that are the same for any number of ranks.</summary>
internal sealed class MonteCarloDefinition : ProgramDefinition
{
    public override string Name => "monte-carlo";

    public override string Summary => "the price of a call option from random paths, compared with the Black-Scholes price";

    public override SpecTable Parameters => Fields.Table;

    private static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<long> Samples = Table.Integer("samples", 2, 1L << 40, 10_000_000, "Number of random paths.");
        public static readonly SpecField<long> Seed = Table.Integer("seed", 0, long.MaxValue, 2001, "Random seed.");
        public static readonly SpecField<double> Spot = Table.Number("spot", 1e-6, 1e9, 100, "The spot price.");
        public static readonly SpecField<double> Strike = Table.Number("strike", 1e-6, 1e9, 105, "The strike price.");
        public static readonly SpecField<double> Rate = Table.Number("rate", -1, 1, 0.03, "The annual interest rate.");
        public static readonly SpecField<double> Volatility = Table.Number("volatility", 1e-6, 10, 0.2, "The annual volatility.");
        public static readonly SpecField<double> Years = Table.Number("years", 1e-6, 100, 1, "Years to expiry.");
    }

    public override Task<ProgramPlan?> PlanAsync(SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        run.RefuseSteps("This program stops once all samples are drawn. Remove 'steps'.");
        var problem = new OptionProblem(
            parameters.Read(Fields.Samples), (ulong)parameters.Read(Fields.Seed), parameters.Read(Fields.Spot), parameters.Read(Fields.Strike),
            parameters.Read(Fields.Rate), parameters.Read(Fields.Volatility), parameters.Read(Fields.Years));
        return Task.FromResult<ProgramPlan?>(new ProgramPlan(() => new MonteCarloProgram(problem), problem.LastSuperstep(run.Ranks),
            [$"{problem.Samples:N0} samples, seed {problem.Seed}"])
        {
            TimeUnit = "supersteps",
        });
    }
}
