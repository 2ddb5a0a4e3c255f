namespace Pipeline.Grid.Spec;

/// <summary>How many results a work unit gets, and how long they may take.</summary>
/// <param name="MinQuorum">Results that must agree before one is canonical.</param>
/// <param name="TargetResults">Results that are made from the start.</param>
/// <param name="MaxErrorResults">Failed results that are borne; with one more the unit is given up.</param>
/// <param name="MaxTotalResults">Results of a unit in all.</param>
/// <param name="MaxSuccessResults">Successful results among which a quorum must be found.</param>
/// <param name="DelayBound">From sending a result to its deadline.</param>
/// <param name="MaxResultBytes">Bytes that a result's file may have.</param>
/// <param name="Adaptive">When one result is enough; null for never.</param>
internal sealed record UnitPolicy(
    int MinQuorum,
    int TargetResults,
    int MaxErrorResults,
    int MaxTotalResults,
    int MaxSuccessResults,
    TimeSpan DelayBound,
    long MaxResultBytes,
    AdaptiveSpec? Adaptive)
{
    /// <summary>Whether a quorum of results that failed alike ends a unit.</summary>
    public bool FailuresMayAgree { get; init; }

    /// <summary>The most results that a unit may have.</summary>
    public const int MostResults = 100;

    /// <summary>How many results must agree where a spec does not say.</summary>
    public const int UsualQuorum = 2;

    private const string AdaptiveAbout =
        "Accepts a reliable host's result without a quorum, even if the result is wrong. Off by default; true uses the default limits.";

    internal sealed class Fields(SpecTable table)
    {
        private readonly SpecField<int> _quorum = table.Integer("minQuorum", 1, MostResults, UsualQuorum,
            "Number of results per work unit that must agree.");
        private readonly SpecField<int?> _target = table.Integer("targetResults", 1, MostResults, "Number of results created at the start; the quorum by default.");
        private readonly SpecField<int> _errors = table.Integer("maxErrorResults", 0, MostResults, 3, "Maximum number of failed results; one more fails the work unit.");
        private readonly SpecField<int?> _success = table.Integer("maxSuccessResults", 1, MostResults,
            "Maximum number of successful results without a quorum. By default 3 more than targetResults, at least 6.");
        private readonly SpecField<int?> _total = table.Integer("maxTotalResults", 1, MostResults,
            "Maximum number of results per work unit; at least 10 by default.");
        private readonly SpecField<TimeSpan> _delay = table.Time("delayBound", TimeSpan.FromSeconds(1), TimeSpan.FromDays(60), TimeSpan.FromDays(1), "Time from sending a task to its deadline.");
        private readonly SpecField<long> _bytes = table.Size("maxResultSize", 1, 1L << 30, 16L << 20, "Maximum size of a result file.");
        private readonly SpecField<bool?> _isAdaptive = table.Flag("adaptive", AdaptiveAbout);
        private readonly SpecField<SpecReader?> _adaptive = table.Section("adaptive", AdaptiveSpec.Fields.Table, AdaptiveAbout);

        public UnitPolicy Read(SpecReader reader)
        {
            var (quorum, errors) = (reader.Read(_quorum), reader.Read(_errors));
            var target = reader.Read(_target) ?? quorum;
            var success = reader.Read(_success) ?? Math.Min(MostResults, Math.Max(6, target + 3));
            var total = reader.Read(_total) ?? Math.Min(MostResults, Math.Max(10, success + errors));
            if (target < quorum)
                reader.Fault("targetResults", $"{target} results cannot reach a quorum of {quorum}. Use at least {quorum}.");
            if (success < target)
                reader.Fault("maxSuccessResults", $"Must be at least {target}, the initial number of results.");
            if (total < success)
                reader.Fault("maxTotalResults", $"Must be at least {success}, the limit on successful results.");
            return new UnitPolicy(quorum, target, errors, total, success, reader.Read(_delay), reader.Read(_bytes), ReadAdaptive(reader));
        }

        private AdaptiveSpec? ReadAdaptive(SpecReader reader)
        {
            if (reader.IsObject("adaptive"))
                return AdaptiveSpec.Read(reader.Read(_adaptive)!);
            return reader.Read(_isAdaptive) is true ? AdaptiveSpec.Default : null;
        }
    }
}
