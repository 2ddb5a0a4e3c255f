using System.Globalization;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Releases in each of the formats.</summary>
internal static class ReleaseText
{
    /// <summary>Writes all releases as the answer.</summary>
    public static void Answer(CliContext context, ReleaseList list) => context.AnswerList(
        list, CliJson.Readable.ReleaseList, (writer, all) => WriteCsv(writer, all.Releases), Table(list.Releases, context.Time.LocalTimeZone), none: "There are no releases yet; 'release apply FILE' approves one.");

    /// <summary>Writes one release as the answer.</summary>
    public static void Answer(CliContext context, ReleaseView release) => context.Answer(release, CliJson.Readable.ReleaseView, (writer, one) => WriteCsv(writer, [one]), one =>
    {
        foreach (var line in Lines(one, context.Time.LocalTimeZone))
            context.Out.WriteLine(line);
    });

    private static TextTable Table(IReadOnlyList<ReleaseView> releases, TimeZoneInfo zone) => TextTable.Of(
        [new("release"), new("dataset"), new("to"), new("approved"), new("by"), new("next update"), new("budget spent")],
        releases,
        r => [r.Name, r.Dataset, string.Join(", ", r.To), Shown.Moment(r.ApprovedAt, zone), r.ApprovedBy, Shown.Moment(r.NextAnswer, zone), Spent(r)]);

    // Times are UTC.
    private static void WriteCsv(TextWriter writer, IEnumerable<ReleaseView> releases) => CsvText.Write(
        writer, ["name", "dataset", "to", "approvedAt", "approvedBy", "nextAnswer", "epsilon", "period", "spent"], releases,
        r =>
        [
            r.Name, r.Dataset, string.Join(' ', r.To), r.ApprovedAt.UtcDateTime.ToString("O", CultureInfo.InvariantCulture), r.ApprovedBy, r.NextAnswer.UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
            r.Budget?.Epsilon.ToString(CultureInfo.InvariantCulture), r.Budget?.Period, r.Budget?.Spent.ToString(CultureInfo.InvariantCulture),
        ]);

    // A fact a line.
    private static IEnumerable<string> Lines(ReleaseView release, TimeZoneInfo zone)
    {
        yield return $"release      {Shown.Text(release.Name)}: totals of {Shown.Text(release.Dataset)} for {Shown.Text(string.Join(", ", release.To))}";
        yield return $"approved     {Shown.Moment(release.ApprovedAt, zone)} by {Shown.Text(release.ApprovedBy)}";
        yield return $"groups       shown with about {CsvText.Number(release.ShownFrom)} members or more";
        if (release.Margins.Count > 0)
            yield return $"noise        {string.Join(", ", release.Margins.Select(m => string.Create(CultureInfo.InvariantCulture, $"{Shown.Text(m.Column)} ± {m.Margin:#,0.###}")))}, in 19 of 20 totals";
        yield return $"next update  {Shown.Moment(release.NextAnswer, zone)}; totals do not change until then";
        yield return $"budget       {Spent(release)}";
    }

    private static string Spent(ReleaseView release) =>
        release.Budget is { } budget ? string.Create(CultureInfo.InvariantCulture, $"{budget.Spent:0.###} of {budget.Epsilon:0.###} in {budget.Period}") : "none";
}
