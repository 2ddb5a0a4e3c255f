using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the runs without rows whose periods a later run has read again, and whose records that run therefore replaces.</summary>
/// <remarks>Two filters can name one month in other words, so both are tried on each day around the years that they name.</remarks>
internal static partial class EmptyPeriods
{
    private const int MaxYears = 20;
    private const int AnyLeapYear = 2000;

    /// <summary>The records of a table's runs without rows that a plan's reads cover.</summary>
    public static Task<List<ReadRecord>> FindCoveredAsync(BatchPlan plan, DeltaSnapshot? table, CancellationToken ct) =>
        FindCoveredAsync(plan, ReadRecord.Of(table).Where(record => record.IsOfEmptyPeriod()), ct);

    /// <summary>Rejects a run without rows if a report by period still has the partition of an earlier run for that period.</summary>
    /// <exception cref="SpecException">It has. Without a row, the run cannot name a partition to replace.</exception>
    public static async Task EnsureLeavesNoRowsAsync(BatchPlan plan, DeltaSnapshot table, CancellationToken ct)
    {
        if (table.Metadata.PartitionColumns is not [var column] || plan.Reads?.Any(read => read.Period is not null) != true) return;
        var partitions = table.Files.Values.ToLookup(file => ReadRecord.KeyOf(file.PartitionValues));
        var earlier = ReadRecord.Of(table).Where(record =>
            record is { ReplacesAll: false, Partitions: [var key] } && partitions.Contains(key)
            && record.Reads.Any(read => read.Period is not null));
        if (await FindCoveredAsync(plan, earlier, ct) is not [var only]) return;
        var value = partitions[only.Partitions[0]].First().PartitionValues.GetValueOrDefault(column);
        var condition = $"{SqlText.Name(column)} {(value is null ? "IS NULL" : $"= {SqlText.Literal(value)}")}";
        throw new SpecException("/output/mode",
            $"The query has no rows for a period of which '{table.Dataset}' has those of an earlier run. "
            + $"If they no longer count, run DELETE FROM {SqlText.Name(table.Dataset)} WHERE {condition}, and then the job again.");
    }

    private static async Task<List<ReadRecord>> FindCoveredAsync(BatchPlan plan, IEnumerable<ReadRecord> records, CancellationToken ct)
    {
        var covered = new List<ReadRecord>();
        foreach (var record in records)
        {
            if (await record.Reads.Where(read => read.Period is not null).ToAsyncEnumerable().AllAsync(IsCoveredAsync, ct))
                covered.Add(record);
        }

        return covered;

        async ValueTask<bool> IsCoveredAsync(SourceRead earlier, CancellationToken token)
        {
            if (plan.Reads!.FirstOrDefault(read => read.Dataset == earlier.Dataset) is not { } later) return false;
            // A query that uses the current time has no known period.
            return later.Period is null ? plan.IsDeterministic : await CoversAsync(later, earlier, token);
        }
    }

    private static async Task<bool> CoversAsync(SourceRead later, SourceRead earlier, CancellationToken ct)
    {
        var (own, other) = (later.Period!, earlier.Period!);
        if (own.Predicate == other.Predicate) return true;
        if (!own.Types.SequenceEqual(other.Types) || own.Types.ToList() is not [var (name, type)]) return false;
        if (type != "DATE" && !type.StartsWith("TIMESTAMP", StringComparison.Ordinal)) return false;
        var (years, otherYears) = (YearsOf(own), YearsOf(other));
        if (years.Count > 0 && otherYears.Count > 0 && years.Min() > otherYears.Max() + 1) return false;
        var probes = ProbesOf([.. years.Concat(otherYears).DefaultIfEmpty(AnyLeapYear)], name, type);
        List<ColumnSchema> columns = [new(name, type)];
        if (probes.Count == 0) return false;
        var isInPeriod = await earlier.KeepAsync(columns, probes, ct);
        var ofPeriod = probes.Where((_, i) => isInPeriod[i]).ToList();
        return ofPeriod.Count > 0 && !(await later.KeepAsync(columns, ofPeriod, ct)).Contains(false);
    }

    private static List<int> YearsOf(PeriodFilter period) =>
        [.. Year().Matches(period.Predicate).Select(year => int.Parse(year.Value, CultureInfo.InvariantCulture))];

    // The statistics of one row for each day, or for the first and the last moment of each day. None if the years are too far apart.
    private static List<RowGroupStatistics> ProbesOf(List<int> years, string column, string type)
    {
        if (years.Max() - years.Min() > MaxYears) return [];
        var (first, last) = (new DateOnly(years.Min() - 1, 1, 1), new DateOnly(years.Max() + 1, 12, 31));
        string[] times = type == "DATE" ? [""] : [" 00:00:00", " 23:59:59"];
        return
        [
            .. from day in Enumerable.Range(0, last.DayNumber - first.DayNumber + 1).Select(first.AddDays)
            from time in times
            let value = day.ToString("O", CultureInfo.InvariantCulture) + time
            select new RowGroupStatistics(1, new Dictionary<string, ColumnStatistics> { [column] = new(value, value, 0) }),
        ];
    }

    [GeneratedRegex("(?<![0-9])(?:19|20)[0-9]{2}")]
    private static partial Regex Year();
}
