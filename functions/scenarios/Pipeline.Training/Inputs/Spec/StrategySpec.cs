namespace Pipeline.Training;

/// <summary>How workers learn together.</summary>
/// <param name="Type"><c>synchronous</c>, <c>local-sgd</c> or <c>federated</c>.</param>
/// <param name="Accumulate">Batches whose gradients <c>synchronous</c> workers add up before they exchange them.</param>
/// <param name="LocalSteps">Steps that a <c>local-sgd</c> worker takes by itself before weights are averaged.</param>
/// <param name="LocalEpochs">Passes over its own data that a <c>federated</c> worker makes in a round.</param>
/// <param name="Fraction">The share of workers that take part in a <c>federated</c> round.</param>
/// <param name="Proximal">FedProx's pull back to the weights that a round began with; 0 is FedAvg.</param>
/// <param name="DeadlineSeconds">When a <c>federated</c> round goes on without those that are not done; 0 waits for all.</param>
/// <param name="Aggregate">How <c>federated</c> rounds combine what workers send: <c>mean</c>, <c>median</c> or <c>trimmed-mean</c>.</param>
/// <param name="Trim">The share that <c>trimmed-mean</c> leaves out at each end.</param>
/// <param name="ShardBy">A column, or an expression of one row: each of its values is a <c>federated</c> worker with those rows.
/// Null shares rows out evenly.</param>
public sealed record StrategySpec(
    string Type = StrategySpec.Synchronous,
    int Accumulate = 1,
    int LocalSteps = 8,
    int LocalEpochs = 1,
    double Fraction = 1,
    double Proximal = 0,
    double DeadlineSeconds = 0,
    string Aggregate = "mean",
    double Trim = 0.1,
    string? ShardBy = null)
{
    /// <summary>Gradients are added up at every step.</summary>
    public const string Synchronous = "synchronous";

    /// <summary>Workers step by themselves and average weights now and then.</summary>
    public const string LocalSgd = "local-sgd";

    /// <summary>Workers keep their data; some take part in each round.</summary>
    public const string Federated = "federated";

    /// <summary>How many workers take part in a federated round.</summary>
    internal static int Participants(double fraction, int workers) => Math.Clamp((int)Math.Round(fraction * workers), 1, workers);

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Type = Table.Choice("type", [Synchronous, LocalSgd, Federated],
            "Whether workers sum gradients at every step, average weights periodically, or train federated, each on its own data.", required: true);
        public static readonly SpecField<int> Accumulate = Table.When(Type, Synchronous).Integer("accumulate", 1, 1_000, 1,
            "Batches to accumulate before gradients are exchanged.");
        public static readonly SpecField<int> LocalSteps = Table.When(Type, LocalSgd).Integer("steps", 1, 10_000, 8, "Steps before weights are averaged.");

        private static readonly SpecTable Rounds = Table.When(Type, Federated);
        public static readonly SpecField<int> LocalEpochs = Rounds.Integer("localEpochs", 1, 100, 1, "Local epochs of each worker per round.");
        public static readonly SpecField<double> Fraction = Rounds.Number("fraction", 0.001, 1, 1,
            "The fraction of workers that take part in a round.");
        public static readonly SpecField<double> Proximal = Rounds.Number("proximal", 0, 100, 0, "Proximal term of FedProx; 0 is FedAvg.");
        public static readonly SpecField<double?> DeadlineSeconds = Rounds.Number("deadlineSeconds", 0.1, 86_400, "Seconds after which a round continues without slow workers. By default it waits for all.");
        public static readonly SpecField<string> Aggregate = Rounds.Choice("aggregate", ["mean", "median", "trimmed-mean"], "mean", "How a round combines the workers' weights.");
        public static readonly SpecField<double> Trim = Rounds.Number("trim", 0, 0.49, 0.1,
            "The fraction that the trimmed mean drops at each end.");
        public static readonly SpecField<string?> ShardBy = Rounds.Text("shardBy",
            "A column or row-level expression: each distinct value gets its own worker. By default rows are distributed evenly.");
    }

    internal static StrategySpec Read(SpecReader reader)
    {
        var strategy = new StrategySpec(reader.Read(Fields.Type) ?? Synchronous);
        strategy = strategy.Type switch
        {
            Synchronous => strategy with { Accumulate = reader.Read(Fields.Accumulate) },
            LocalSgd => strategy with { LocalSteps = reader.Read(Fields.LocalSteps) },
            _ => strategy with
            {
                LocalEpochs = reader.Read(Fields.LocalEpochs),
                Fraction = reader.Read(Fields.Fraction),
                Proximal = reader.Read(Fields.Proximal),
                DeadlineSeconds = reader.Read(Fields.DeadlineSeconds) ?? 0,
                Aggregate = reader.Read(Fields.Aggregate),
                Trim = reader.Read(Fields.Trim),
                ShardBy = reader.Read(Fields.ShardBy),
            },
        };
        reader.End();
        return strategy;
    }
}
