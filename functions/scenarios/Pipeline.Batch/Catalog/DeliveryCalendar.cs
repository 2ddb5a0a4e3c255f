using System.Globalization;
using System.Text.RegularExpressions;

namespace Pipeline.Batch;

/// <summary>The current version of a delivered file.</summary>
/// <param name="Path">Its path in the table's folder.</param>
/// <param name="At">When it was delivered.</param>
/// <param name="State">As <c>information_schema.files</c> has it.</param>
/// <param name="Notes">What is wrong, and what to do.</param>
internal sealed record DeliveredFile(string Path, DateTimeOffset At, string State, string? Notes);

/// <summary>A table's deliveries by folder and period (<c>GET /api/datasets/{name}/deliveries</c>).</summary>
/// <param name="Basis">Where a file's period is from: <c>day</c> or <c>month</c> in its path, or <c>arrival</c>, the day in UTC.</param>
/// <param name="Periods">Consecutive days or months, as <c>2026-11-30</c> or <c>2026-11</c>.</param>
/// <param name="Folders">The folders: first those that have a gap or a file that is not simply loaded.</param>
/// <param name="FolderCount">The number of folders, which may exceed those that are listed.</param>
/// <param name="Undated">The number of files that are in no cell, because their paths lack a date of that kind.</param>
/// <param name="Earlier">The <c>until</c> of the periods before these; absent if there are none.</param>
/// <param name="Later">The <c>until</c> of the periods after these; absent if there are none.</param>
internal sealed record DeliveriesView(
    string Basis, IReadOnlyList<string> Periods, IReadOnlyList<DeliveryFolder> Folders, int FolderCount, int Undated,
    DateOnly? Earlier, DateOnly? Later);

/// <summary>The deliveries of one folder.</summary>
/// <param name="Name">The path of its files' folder, without the parts that are their date; empty for the table's own folder.</param>
/// <param name="Cells">One for each period.</param>
internal sealed record DeliveryFolder(string Name, IReadOnlyList<DeliveryCell> Cells);

/// <summary>The files of one folder and period.</summary>
/// <param name="State">
/// The worst state of its files. Without files, it is <c>gap</c> if the folder has delivered before and the paths have dates, otherwise
/// <c>none</c>.
/// </param>
/// <param name="Files">The number of files.</param>
/// <param name="File">The path of a file in that state.</param>
/// <param name="Notes">That file's notes, unless it is loaded.</param>
internal sealed record DeliveryCell(string State, int Files = 0, string? File = null, string? Notes = null);

/// <summary>Arranges delivered files by folder and period, so that a gap or a rejected file stands out.</summary>
internal static partial class DeliveryCalendar
{
    private const int PeriodsShown = 31;
    private const int MaxFolders = 200;
    private const string Loaded = "loaded";
    private const string None = "none";

    private static readonly string[] s_worstLast = [Loaded, "waiting", "flagged", "not loaded"];

    private enum Basis { Arrival, Month, Day }

    /// <param name="files">The table's files.</param>
    /// <param name="until">The last period to show; null for the last that has a file.</param>
    public static DeliveriesView Of(IReadOnlyList<DeliveredFile> files, DateOnly? until)
    {
        var dated = files.Select(Date).ToList();
        var basis = dated.CountBy(file => file.Basis).OrderByDescending(kind => kind.Value).ThenByDescending(kind => kind.Key)
            .FirstOrDefault().Key;
        var placed = basis == Basis.Arrival ? files.Select(OnArrival).ToList() : dated.FindAll(file => file.Basis == basis);
        var name = basis.ToString().ToLowerInvariant();
        if (placed.Count == 0)
            return new DeliveriesView(name, [], [], 0, 0, null, null);
        var (first, last) = (placed.Min(file => file.Period), placed.Max(file => file.Period));
        var end = Math.Clamp(until is { } day ? PeriodOf(day, basis) : last, first, last);
        var start = Math.Max(first, end - PeriodsShown + 1);
        var periods = Enumerable.Range(start, end - start + 1).ToList();
        var folders = placed.GroupBy(file => file.Folder, StringComparer.Ordinal).Select(own => FolderOf(own, periods, basis))
            .OrderBy(folder => folder.Cells.All(cell => cell.State is Loaded or None)).ThenBy(folder => folder.Name, StringComparer.Ordinal)
            .ToList();
        return new DeliveriesView(
            name, periods.ConvertAll(period => Label(period, basis)), [.. folders.Take(MaxFolders)], folders.Count,
                files.Count - placed.Count,
            start > first ? DayOf(start - 1, basis) : null, end < last ? DayOf(Math.Min(last, end + PeriodsShown), basis) : null);
    }

    private static DeliveryFolder FolderOf(IGrouping<string, PlacedFile> files, List<int> periods, Basis basis)
    {
        var (byPeriod, first) = (files.ToLookup(file => file.Period, file => file.File), files.Min(file => file.Period));
        return new DeliveryFolder(files.Key, periods.ConvertAll(period =>
        {
            if (byPeriod[period].MaxBy(file => Array.IndexOf(s_worstLast, file.State)) is not { } worst)
                return new DeliveryCell(basis != Basis.Arrival && period > first ? "gap" : None);
            return new DeliveryCell(worst.State, byPeriod[period].Count(), worst.Path, worst.State == Loaded ? null : worst.Notes);
        }));
    }

    private static PlacedFile OnArrival(DeliveredFile file) =>
        new(file, Basis.Arrival, DateOnly.FromDateTime(file.At.UtcDateTime).DayNumber, FolderWithout(file.Path, 0, 0));

    // The last date of a path counts: in 2026-11/2026-11-30.csv, the name is more exact than the folder.
    private static PlacedFile Date(DeliveredFile file)
    {
        if (DateInPath().Matches(file.Path).LastOrDefault() is not { } match)
            return OnArrival(file);
        var (year, month, day) = (Number(match.Groups["year"]), Number(match.Groups["month"]), match.Groups["day"]);
        if (day.Success && Number(day) > DateTime.DaysInMonth(year, month))
            return OnArrival(file);
        var basis = day.Success ? Basis.Day : Basis.Month;
        var period = PeriodOf(new DateOnly(year, month, day.Success ? Number(day) : 1), basis);
        return new PlacedFile(file, basis, period, FolderWithout(file.Path, match.Index, match.Length));

        static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    // Leaves out the folders that a date overlaps, and those that only repeat its year or month.
    private static string FolderWithout(string path, int start, int length)
    {
        var folders = new List<string>();
        foreach (var range in path.AsSpan(0, Math.Max(0, path.LastIndexOf('/'))).Split('/'))
        {
            var isDate = length > 0
                && ((range.Start.Value < start + length && range.End.Value > start) || DateFolder().IsMatch(path[range]));
            if (!isDate)
                folders.Add(path[range]);
        }
        return string.Join('/', folders);
    }

    private static int PeriodOf(DateOnly day, Basis basis) => basis == Basis.Month ? (day.Year * 12) + day.Month - 1 : day.DayNumber;

    private static DateOnly DayOf(int period, Basis basis) =>
        basis == Basis.Month ? new DateOnly(period / 12, (period % 12) + 1, 1) : DateOnly.FromDayNumber(period);

    private static string Label(int period, Basis basis) =>
        DayOf(period, basis).ToString(basis == Basis.Month ? "yyyy-MM" : "yyyy-MM-dd", CultureInfo.InvariantCulture);

    // The year comes first, as any other order is ambiguous: 2026-11-30, 2026/11/30, year=2026/month=11/day=30, 20261130, or 2026-11.
    [GeneratedRegex("""
        (?<![0-9])(?<year>(?:19|20)[0-9]{2})
        (?: (?:[-_./]|/month=)(?<month>0[1-9]|1[0-2]) (?:(?:[-_./]|/day=)(?<day>0[1-9]|[12][0-9]|3[01]))?
          | (?<month>0[1-9]|1[0-2])(?<day>0[1-9]|[12][0-9]|3[01]) )
        (?![0-9])
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex DateInPath();

    [GeneratedRegex(@"^(\w+=)?(19|20)[0-9]{2}([-_.][01][0-9])?$|^month=[01][0-9]$")]
    private static partial Regex DateFolder();

    private sealed record PlacedFile(DeliveredFile File, Basis Basis, int Period, string Folder);
}
