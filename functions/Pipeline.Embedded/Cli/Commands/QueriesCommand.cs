using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>queries</c>: the query history.</summary>
internal sealed class QueriesCommand : Verb
{
    private const int DefaultTop = 50;

    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", $"Max queries to show [default: {DefaultTop}]", 1, 1_000);
    private readonly Option<string?> _user = new("--user") { HelpName = "NAME", Description = "Only the queries of this user" };

    public QueriesCommand()
        : base("queries", "List the queries that the app has received, newest first")
    {
        Options.Add(_top);
        Options.Add(_user);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("queries --top 10", "show the last ten queries"), ("queries --user anna", "show one user's queries, as an operator")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var page = await app.Client.ListQueriesAsync(parsed.GetValue(_user), parsed.GetValue(_top) ?? DefaultTop, context.Interrupted);
        context.AnswerList(page, CliJson.Readable.QueryPage, WriteCsv, Table(page, context.Time.LocalTimeZone), none: "No queries.");
    }

    private static TextTable Table(QueryPage page, TimeZoneInfo zone) => TextTable.Of(
        [new("time"), new("user"), new("outcome"), new("duration", true), new("rows", true), new("sql")],
        page.Queries,
        query =>
        [
            Shown.Moment(query.At, zone), query.User, query.JobId is { } job ? $"job {job}" : query.Outcome,
            Shown.Duration(TimeSpan.FromMilliseconds(query.DurationMs)), query.Rows is { } rows ? Shown.Number(rows) : "",
            query.Sql?.ReplaceLineEndings(" ") ?? "(not shown in this region)",
        ]);

    private static void WriteCsv(TextWriter writer, QueryPage page) => CsvText.Write(
        writer,
        ["at", "user", "outcome", "jobId", "durationMs", "rows", "sql"],
        page.Queries,
        query =>
        [
            query.At.ToString("O", CultureInfo.InvariantCulture), query.User, query.Outcome, query.JobId ?? "",
            CsvText.Number(query.DurationMs), query.Rows is { } rows ? CsvText.Number(rows) : "", query.Sql ?? "",
        ]);
}
