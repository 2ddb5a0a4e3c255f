using System.Globalization;
using System.Net;
using Pipeline.Grid.Scheduling;

namespace Pipeline.Grid.Joining;

/// <summary>The section of <c>/join</c> with the project's progress and its leaderboard. The page's script loads it again.</summary>
internal sealed record Achievements(GridStatistics Statistics, IReadOnlyList<LeaderboardRow> Leaders)
{
    public const int MaxLeaders = 10;

    public string Render() => $"""
        <section id="achievements">
          <h2>What volunteers have achieved</h2>
          <p>{Totals()}</p>
          {Progress()}
          {Leaderboard()}
        </section>
        """;

    private static string Count(long number, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{number:N0} {noun}{(number == 1 ? "" : "s")}");

    private static string Row(LeaderboardRow row) => string.Create(CultureInfo.InvariantCulture,
        $"<tr><td>{row.Rank}</td><td><bdi>{WebUtility.HtmlEncode(row.Name)}</bdi></td><td>{row.ValidResults:N0}</td>"
        + $"<td>{row.Credit.ToString(row.Credit < 100 ? "N3" : "N0", CultureInfo.InvariantCulture)}</td></tr>");

    private string Totals() => Statistics.Versions.Sum(version => version.Valid) is > 0 and var valid
        ? $"The project has {Count(valid, "valid result")} from {Count(Statistics.Volunteers, "volunteer")}."
        : "No result has been validated yet.";

    private string Progress() => Statistics.Units == 0
        ? "<p>No job is running now. A computer that has joined gets work when the next job starts.</p>"
        : string.Create(CultureInfo.InvariantCulture, $"""
            <label>The running {(Statistics.Jobs == 1 ? "job has" : "jobs have")} finished {Statistics.UnitsDone:N0} of
              {Count(Statistics.Units, "work unit")}. <progress value="{Statistics.UnitsDone}" max="{Statistics.Units}"></progress></label>
            """);

    private string Leaderboard() => Leaders.Where(row => row.ValidResults > 0).ToList() is { Count: > 0 } rows
        ? $"""
            <table id="leaderboard">
              <caption>Leaderboard. A day of computing on one core earns 200 credits.</caption>
              <tr><th>Rank</th><th>Volunteer</th><th>Results</th><th>Credit</th></tr>
              {string.Concat(rows.Select(Row))}
            </table>
            """
        : "";
}
