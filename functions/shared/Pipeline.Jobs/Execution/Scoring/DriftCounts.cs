using System.Globalization;
using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>The number of scored rows with one kind of unusual value in a column.</summary>
/// <param name="Column">The column or expression.</param>
/// <param name="Kind">One of the constants of <see cref="DriftCounts"/>.</param>
/// <param name="Rows">The number of rows.</param>
/// <param name="TrainingShare">The share of such values in the training rows.</param>
/// <param name="IsExpected">Whether any share is normal, as that of dates after the training period.</param>
internal sealed record DriftCount(string Column, string Kind, long Rows, double TrainingShare, bool IsExpected = false);

/// <summary>The unusual values in some scored rows. The counts of tasks and partitions add up, and are judged as a whole.</summary>
/// <param name="Rows">The number of scored rows.</param>
/// <param name="Counts">The counts above zero.</param>
internal sealed record DriftCounts(long Rows, IReadOnlyList<DriftCount> Counts)
{
    public const string Missing = "missing";
    public const string Unseen = "unseen";
    public const string OutOfRange = "out-of-range";
    public const string Extreme = "extreme";
    public const string Invalid = "invalid";
    public const string Distribution = "distribution";

    public const double DefaultTolerance = 0.05;

    // A report passes through the task hub.
    private const int MaxEntries = 50;

    private const double SignificanceLevel = 0.001;

    // Extreme values are valid ones, so only a shift of most of the distribution counts, such as a change of unit.
    private const double ExtremeTolerance = 0.5;
    private const int MinExtremeRows = 20;

    public static DriftCounts Empty { get; } = new(0, []);

    /// <summary>The distributions of features and predictions; none for a model that has stored none.</summary>
    public IReadOnlyList<DriftHistogram> Histograms { get => field ?? []; init; }

    /// <summary>The rows that have no prediction because of their images; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnreadableImages? Unreadable { get; init; }

    public DriftCounts Add(DriftCounts other)
    {
        var sums = Counts.Concat(other.Counts).GroupBy(count => (count.Column, count.Kind))
            .Select(same => same.First() with { Rows = same.Sum(count => count.Rows) });
        var histograms = Histograms.Concat(other.Histograms).GroupBy(one => one.Column).Select(same => same.Aggregate((a, b) => a.Add(b)));
        var unreadable = Unreadable?.Add(other.Unreadable) ?? other.Unreadable;
        return new DriftCounts(Rows + other.Rows, [.. sums]) { Histograms = [.. histograms], Unreadable = unreadable };
    }

    /// <summary>The shares by column: first those with a warning, then by their increase.</summary>
    public IReadOnlyList<ColumnDrift> Report(double tolerance)
    {
        var entries = Counts.Select(count => new ColumnDrift
        {
            Column = count.Column,
            Kind = count.Kind,
            Rows = count.Rows,
            Share = ShareOf(count),
            TrainingShare = count.TrainingShare,
            Warning = HasDrifted(count, tolerance) ? Describe(count) : null,
        }).ToList();
        // Unusual values tell more than the shift that they cause.
        var warned = entries.Where(entry => entry.Warning is not null).Select(entry => entry.Column).ToHashSet();
        entries.AddRange(Histograms.Where(one => !warned.Contains(one.Column)).Select(one => one.FindShift(tolerance, SignificanceLevel))
            .OfType<ColumnDrift>());
        return
        [
            .. entries.Where(entry => entry.Kind != Extreme || entry.Warning is not null)
                .OrderBy(entry => entry.Warning is null).ThenByDescending(entry => entry.Share - entry.TrainingShare).Take(MaxEntries),
        ];
    }

    public static List<string> WarningsOf(IEnumerable<ColumnDrift>? report) =>
        [.. (report ?? []).Select(entry => entry.Warning).OfType<string>()];

    private double ShareOf(DriftCount count) => (double)count.Rows / Rows;

    private bool HasDrifted(DriftCount count, double tolerance)
    {
        var share = ShareOf(count);
        var increase = share - count.TrainingShare;
        if (count.IsExpected || increase <= tolerance)
            return false;
        if (count.Kind == Extreme && (increase <= ExtremeTolerance || count.Rows < MinExtremeRows))
            return false;
        // The Chernoff bound on the probability that rows like those of the training have such a share by chance.
        var divergence = RelativeEntropy(share, count.TrainingShare) + RelativeEntropy(1 - share, 1 - count.TrainingShare);
        return Math.Exp(-Rows * divergence) < SignificanceLevel;
    }

    private static double RelativeEntropy(double p, double q) => p == 0 ? 0 : p * Math.Log(p / q);

    private string Describe(DriftCount count)
    {
        var value = count.Kind switch
        {
            Missing => $"no value for '{count.Column}'",
            Unseen => $"a category of '{count.Column}' that the model does not know",
            OutOfRange => $"a value of '{count.Column}' outside the training range",
            Extreme => $"an unusually low or high value of '{count.Column}'",
            _ => "a value that a feature cannot be computed from, and got no prediction",
        };
        var rows = Rows == 1 ? "The row" : string.Create(CultureInfo.InvariantCulture, $"{count.Rows:N0} of {Rows:N0} rows");
        return string.Create(CultureInfo.InvariantCulture,
            $"{rows} had {value} ({100 * ShareOf(count):0.#} %; {100 * count.TrainingShare:0.#} % in training).");
    }
}
