namespace Pipeline.Training;

/// <summary>The settings of gradient-boosted trees. Those that are null are chosen from the data.</summary>
/// <param name="Rounds">The maximum number of boosting rounds.</param>
/// <param name="LearningRate">The shrinkage of each tree.</param>
/// <param name="Leaves">The maximum number of leaves of a tree.</param>
/// <param name="MinLeafRows">The minimum number of rows in a leaf.</param>
/// <param name="L2">The L2 penalty on the values of leaves.</param>
internal sealed record TreeSpec(int? Rounds, double? LearningRate, int Leaves, int? MinLeafRows, double L2)
{
    // A round adds one tree for each class, so many classes get fewer rounds.
    private const int MaxDefaultTrees = 20_000;

    /// <summary>Fills in what is null.</summary>
    public TreeSpec Complete(long rows, int treesPerRound) => this with
    {
        Rounds = Rounds ?? Math.Clamp(MaxDefaultTrees / treesPerRound, 20, 1_000),
        LearningRate = LearningRate ?? (rows * treesPerRound < 100_000 ? 0.05 : 0.1),
        MinLeafRows = MinLeafRows ?? (int)Math.Clamp(rows / 25, 1, 20),
    };

    internal sealed class Fields(SpecTable table)
    {
        private readonly SpecField<int?> _rounds = table.Integer("rounds", 1, 100_000,
            "Maximum boosting rounds; early stopping may end sooner. By default 1,000, or fewer with over 20 classes.");
        private readonly SpecField<double?> _learningRate = table.Number("learningRate", 1e-6, 1,
            "The shrinkage of each tree. By default 0.05, or 0.1 for large data.");
        private readonly SpecField<int> _leaves = table.Integer("leaves", 2, 1_024, 31, "Maximum leaves of a tree.");
        private readonly SpecField<int?> _minLeafRows = table.Integer("minLeafRows", 1, 1_000_000,
            "Minimum rows in a leaf. By default 20, or fewer with under 500 rows.");
        private readonly SpecField<double> _l2 = table.Number("l2", 0, 1e6, 1, "The L2 penalty on the values of leaves.");

        public TreeSpec Read(SpecReader reader) =>
            new(reader.Read(_rounds), reader.Read(_learningRate), reader.Read(_leaves), reader.Read(_minLeafRows), reader.Read(_l2));
    }
}
