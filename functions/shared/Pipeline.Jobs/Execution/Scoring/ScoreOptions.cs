using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>What a scoring adds beside the prediction, and what it does about drift.</summary>
internal sealed record ScoreOptions
{
    public const string Warn = "warn";
    public const string Notify = "notify";
    public const string Fail = "fail";

    public static ScoreOptions Default { get; } = new();

    /// <summary>The class whose probability gets a column; null for none.</summary>
    public string? ProbabilityOf { get; init; }

    /// <summary>Whether the probability of each class gets a column.</summary>
    public bool Probabilities { get; init; }

    public bool Explain { get; init; }

    /// <summary>Whether a network's features take the place of its prediction.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Features { get; init; }

    /// <summary>Whether the columns that the model reads are left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool DropInputs { get; init; }

    public string OnDrift { get; init; } = Warn;

    public double DriftTolerance { get; init; } = DriftCounts.DefaultTolerance;

    /// <summary>Adds the options to the fields of a spec, and reads them.</summary>
    internal sealed class Fields(SpecTable table)
    {
        private readonly SpecField<string?> _probabilityOf =
            table.Text("probabilityOf", "Adds a column with the probability of this class.");
        private readonly SpecField<bool> _probabilities =
            table.Flag("probabilities", false, "Adds a column with the probability of each class.");
        private readonly SpecField<bool> _explain =
            table.Flag("explain", false, "Adds a column with the features that moved each prediction most.");
        private readonly SpecField<bool> _features = table.Flag("features", false,
            "Adds the inputs of a network's last layer, or the outputs of an imported model, instead of the prediction.");
        private readonly SpecField<bool> _dropInputs =
            table.Flag("dropInputs", false, "Leaves out the columns that the model reads, such as images. Not for streams.");
        private readonly SpecField<string> _onDrift = table.Choice("onDrift", [Warn, Notify, Fail], Warn,
            "What happens if the rows differ from the training rows: a warning, also a notification, or the job fails.");
        private readonly SpecField<double> _driftTolerance = table.Number("driftTolerance", 0, 1, DriftCounts.DefaultTolerance,
            "By how much a column's share of missing, unseen or out-of-range values may exceed that in the training rows.");

        public ScoreOptions Read(SpecReader reader) => new()
        {
            ProbabilityOf = reader.Read(_probabilityOf),
            Probabilities = reader.Read(_probabilities),
            Explain = reader.Read(_explain),
            Features = reader.Read(_features),
            DropInputs = reader.Read(_dropInputs),
            OnDrift = reader.Read(_onDrift),
            DriftTolerance = reader.Read(_driftTolerance),
        };
    }
}
