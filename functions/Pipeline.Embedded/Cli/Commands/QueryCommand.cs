using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Batch;
using Pipeline.Embedded.Cli.Prompting;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>query SQL</c>: rows of datasets and files; without a query, a prompt for them.</summary>
internal sealed class QueryCommand : Verb
{
    private readonly Argument<string?> _sql = new("SQL")
    {
        Description = "A SELECT over datasets (by name), files (by quoted path) or stream('HUB'), which returns a hub's events "
            + "from the last minute (up to LIMIT, or 20) and then new ones until LIMIT or Ctrl-C. MERGE, UPDATE, DELETE, INSERT and "
            + "CREATE TABLE change a dataset. Several statements run in order",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _file = new("--file", "-f") { Description = "Read the query from a file, or from standard input (-)", HelpName = "FILE" };
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the plan, or the spec of a stream, and change nothing" };
    private readonly ResultOutput _output = new();
    private readonly TableOptions _table = new();

    public QueryCommand()
        : base("query", "Query datasets and files and show the rows; without a query, open a prompt or run queries from standard input")
    {
        Arguments.Add(_sql);
        Options.Add(_file);
        Options.Add(_set);
        Options.Add(_dryRun);
        _output.AddTo(this);
        _table.AddTo(this, briefly: true);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("query \"select region, sum(amount) from 'sales.csv' group by region\"", "aggregate a CSV file"),
        ("query \"select count(*) from 'days/*.csv'\"", "query all files that match a glob"),
        ("query \"from flights where day = \\$day\" --set day=2026-12-01", "show rows of a dataset"),
        ("query \"select symbol, price from stream('trades') where price > 100 limit 5\"", "show a hub's events as they arrive"),
        ("query", "open a prompt with history and completion"),
        ("query -f report.sql --save report.xlsx", "write the rows to an Excel workbook"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (sql, file) = (parsed.GetValue(_sql), parsed.GetValue(_file));
        if (sql is not null && file is not null)
            throw new CliException(CliFault.Usage("Specify one query, either as a quoted argument or with --file FILE."));
        var parameters = QueryFile.Parameters(parsed.GetValue(_set));
        if (sql is null && file is null)
        {
            if (parsed.GetValue(_dryRun))
                throw new CliException(CliFault.Usage("--dry-run needs a statement, or a file with --file FILE."));
            await RunSessionAsync(context, parsed, parameters);
            return;
        }

        var lines = _table.Lines(parsed);
        var spec = file is null
            ? await QueryFile.ToSpecAsync(
                sql!, "query", parameters, context.Environment.WorkingFolder, context.Owner, context.Interrupted, lines)
            : await SpecFile.ReadQueryAsync(file, context, parameters, lines);
        if (parsed.GetValue(_dryRun)) await PlanCommand.ExplainAsync(context, ReadOnly(spec, parsed));
        else await QueryRunner.RunAsync(context, ReadOnly(spec, parsed), _output.Read(context, parsed));
    }

    private SpecFile ReadOnly(SpecFile spec, ParseResult parsed) => spec with { Text = _table.Read(parsed), Updates = DataUpdates.None };

    private async Task RunSessionAsync(CliContext context, ParseResult parsed, JsonObject parameters)
    {
        if (_output.Read(context, parsed).File is not null)
            throw new CliException(CliFault.Usage("--save requires a single query: pass it as a quoted argument or with --file FILE."));
        await using var app = context.ConnectToData();
        await using var state = new ScriptSession(context, app);
        var session = new QuerySession(context, app.Client, async (one, sql) =>
        {
            if (state.TrySet(sql)) return;
            var own = QuerySpec.UsedBy(sql, parameters);
            var spec = await QueryFile.ToSpecAsync(
                sql, "query", own, one.Environment.WorkingFolder, one.Owner, one.Interrupted, _table.Lines(parsed));
            await QueryRunner.RunAsync(one, app, ReadOnly(state.Apply(spec, sql), parsed), _output.Read(one, parsed));
        });
        await (context.Environment.PromptConsole is { } console ? session.PromptAsync(console()) : session.ReadAsync());
    }
}
