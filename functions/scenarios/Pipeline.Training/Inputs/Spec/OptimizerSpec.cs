namespace Pipeline.Training;

/// <summary>How weights follow gradients.</summary>
/// <param name="Type"><c>sgd</c>, <c>adam</c> or <c>adamw</c>.</param>
/// <param name="LearningRate">The length of a step, before the schedule.</param>
/// <param name="Momentum">Momentum of <c>sgd</c>; default 0.9.</param>
/// <param name="Nesterov">Whether that is Nesterov's.</param>
/// <param name="WeightDecay">What pulls weights to zero; default 0, or 0.01 for <c>adamw</c>.</param>
/// <param name="Beta1">Adam's decay of the mean gradient; default 0.9.</param>
/// <param name="Beta2">Adam's decay of the mean square; default 0.999.</param>
/// <param name="Epsilon">Adam's guard against division by zero; default 1e-8.</param>
public sealed record OptimizerSpec(
    string Type, double LearningRate, double Momentum = 0.9, bool Nesterov = false, double WeightDecay = 0, double Beta1 = 0.9, double Beta2 = 0.999, double Epsilon = 1e-8)
{
    /// <summary>The kinds of optimiser.</summary>
    public static IReadOnlyList<string> Types { get; } = ["sgd", "adam", "adamw"];

    /// <summary>How many numbers it keeps for each weight.</summary>
    public int Slots() => Type != "sgd" ? 2 : Momentum > 0 ? 1 : 0;

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Type = Table.Choice("type", Types, "The optimiser's type.", required: true);
        public static readonly SpecField<SpecReader?> Schedule = Table.Section("schedule", ScheduleSpec.Fields.Table, "Learning-rate schedule, for jobs that themselves run on a schedule.", shorthand: "type");
        public static readonly SgdFields Sgd = new(Table.When(Type, "sgd"));
        public static readonly AdamFields Adam = new(Table.When(Type, "adam"), weightDecay: 0);
        public static readonly AdamFields AdamW = new(Table.When(Type, "adamw"), weightDecay: 0.01);
    }

    internal static OptimizerSpec Read(SpecReader reader, out ScheduleSpec? schedule)
    {
        var type = reader.Read(Fields.Type) ?? "sgd";
        var optimizer = type switch
        {
            "adam" => Fields.Adam.Read(reader, type),
            "adamw" => Fields.AdamW.Read(reader, type),
            _ => Fields.Sgd.Read(reader),
        };
        schedule = reader.Read(Fields.Schedule) is { } scheduleReader ? ScheduleSpec.Read(scheduleReader) : null;
        reader.End();
        return optimizer;
    }

    private static SpecField<double> WeightDecayIn(SpecTable table, double otherwise) => table.Number("weightDecay", 0, 10, otherwise, "Weight decay.");

    internal sealed class SgdFields(SpecTable table)
    {
        private readonly SpecField<double> _learningRate = table.Number("learningRate", 1e-9, 1_000, 0.01, "The base learning rate.");
        private readonly SpecField<double> _weightDecay = WeightDecayIn(table, 0);
        private readonly SpecField<double> _momentum = table.Number("momentum", 0, 0.9999, 0.9, "Momentum.");
        private readonly SpecField<bool> _nesterov = table.Flag("nesterov", false, "Whether to use Nesterov momentum.");

        public OptimizerSpec Read(SpecReader reader)
        {
            var optimizer = new OptimizerSpec("sgd", reader.Read(_learningRate), reader.Read(_momentum), reader.Read(_nesterov), reader.Read(_weightDecay));
            if (optimizer is { Nesterov: true, Momentum: 0 })
                reader.Fault("nesterov", "Nesterov momentum requires 'momentum' above 0.");
            return optimizer;
        }
    }

    internal sealed class AdamFields(SpecTable table, double weightDecay)
    {
        private readonly SpecField<double?> _learningRate = table.Number("learningRate", 1e-9, 1_000,
            "The base learning rate; by default chosen from the network and the number of steps.");
        private readonly SpecField<double> _weightDecay = WeightDecayIn(table, weightDecay);
        private readonly SpecField<double> _beta1 = table.Number("beta1", 0, 0.999999, 0.9, "Decay rate of the mean gradient.");
        private readonly SpecField<double> _beta2 = table.Number("beta2", 0, 0.999999, 0.999, "Decay rate of the mean squared gradient.");
        private readonly SpecField<double> _epsilon = table.Number("epsilon", 1e-16, 1, 1e-8, "Added to avoid division by zero.");

        public OptimizerSpec Read(SpecReader reader, string type) => new(
            type, reader.Read(_learningRate) ?? 0.001, WeightDecay: reader.Read(_weightDecay),
            Beta1: reader.Read(_beta1), Beta2: reader.Read(_beta2), Epsilon: reader.Read(_epsilon));
    }
}
