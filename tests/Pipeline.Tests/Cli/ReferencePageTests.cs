using System.CommandLine;
using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Batch;
using Pipeline.Embedded.Cli;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Tests.Api;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Infra;

namespace Pipeline.Tests.Cli;

/// <summary>The manual's pages of commands, routes, statements and triggers are generated from the code.</summary>
public sealed class ReferencePageTests(AppSchemas app) : IClassFixture<AppSchemas>
{
    [Fact]
    public void CommandsPage_HasEveryCommandAndOption()
    {
        var root = CommandLine.Root;
        AssertIsCurrent("reference/commands.md",
        [
            "# Commands",
            "This page lists what `--help` prints for each command. The [guide](../guides/command-line.md) has examples.",
            "Every command takes these options.",
            .. ParametersOf(root),
            .. root.Subcommands.OrderBy(command => command.Name, StringComparer.Ordinal).SelectMany(command => Describe(command, "##")),
        ]);

        static IEnumerable<string> Describe(Command command, string heading) => command.Hidden ? [] :
        [
            $"{heading} {command.Name}",
            $"{Escape(command.Description).TrimEnd('.')}.",
            .. ParametersOf(command),
            .. command.Subcommands.SelectMany(inner => Describe(inner, $"#{heading} {command.Name}")),
        ];
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void RoutesPage_HasEveryRoute()
    {
        var document = OpenApiDocument.Make(PipelineModules.Assemblies, [.. app.All.Values]);
        var rows = from path in document["paths"]!.AsObject()
                   from method in path.Value!.AsObject()
                   orderby path.Key, method.Key
                   let operation = method.Value!
                   let route = $"`{method.Key.ToUpperInvariant()} {path.Key}`"
                   group $"| {route} | {operation["x-role"]} | {Escape((string?)operation["summary"])} |" by $"{operation["tags"]![0]}";
        AssertIsCurrent("reference/routes.md",
        [
            "# Routes",
            "This page lists the routes of the [HTTP API](../guides/http-api.md), each with the lowest role that may call it.\n"
                + "A running app describes their parameters, bodies and responses at `/api/docs`.",
            .. rows.OrderBy(tag => tag.Key, StringComparer.Ordinal)
                .Select(tag => $"## {tag.Key}\n\n| route | role | purpose |\n|---|---|---|\n{string.Join('\n', tag)}"),
        ]);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void TriggersPage_LinksEveryOrchestratorAndTriggerToItsSource()
    {
        var sources = Repository.Files(".cs").Where(file => file.StartsWith("functions/", StringComparison.Ordinal))
            .ToLookup(file => file.Split('/').FirstOrDefault(folder => folder.StartsWith("Pipeline.", StringComparison.Ordinal)));
        AssertIsCurrent("reference/triggers.md",
        [
            "# Orchestrators and triggers",
            "This page lists the app's Azure Functions with their source, except for the [HTTP routes](routes.md) and the activities.\n"
                + "A name between percent signs is a [setting](settings.md).",
            $"## Orchestrators\n\n| function | source |\n|---|---|\n{Rows<OrchestrationTriggerAttribute>(_ => "")}",
            Section<BlobTriggerAttribute>("Blob triggers", "path", trigger => trigger.BlobPath),
            Section<EventHubTriggerAttribute>("Event Hub triggers", "hub", trigger => trigger.EventHubName),
            Section<TimerTriggerAttribute>("Timers", "schedule, in UTC and with seconds", trigger => trigger.Schedule),
        ]);

        string Section<T>(string heading, string column, Func<T, string> value) =>
            $"## {heading}\n\n| function | {column} | source |\n|---|---|---|\n{Rows<T>(trigger => $" `{value(trigger)}` |")}";

        string Rows<T>(Func<T, string> cells) => string.Join('\n',
            from function in AppFunction.All.OrderBy(function => function.Name, StringComparer.Ordinal)
            from trigger in new[] { function.Trigger }.OfType<T>()
            select $"| `{function.Name}` |{cells(trigger)} {LinkTo(function.Method.DeclaringType!)} |");

        string LinkTo(Type type)
        {
            var file = sources[type.Assembly.GetName().Name!].Single(path => Regex.IsMatch(Repository.Read(path), $@"class {type.Name}\b"));
            return $"[{type.Name}](../../{file["functions/".Length..]})";
        }
    }

    [Fact]
    public void StatementsPage_HasTheFormsOfEveryHandler_WithTheirRolesAndAuditActions()
    {
        var handlers = typeof(StatementHandler).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(StatementHandler)) && !type.IsAbstract);
        var rows = from handler in handlers
                   let forms = handler.GetProperty("Forms", BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly)
                   from form in (IReadOnlyList<StatementForm>)forms!.GetValue(null)!
                   orderby form.Example
                   select RowOf(handler, form);
        AssertIsCurrent("sql/statements.md",
        [
            "# SQL statements",
            "This page has an example of each kind of statement, with a link to the page that explains it. The role is the lowest that\n"
                + "may run it; [grants](../operate/grants.md) may ask for more. "
                + "The action is its name in the audit log.",
            "They work in `pipeline query`, in `.sql` files and specs, over HTTP, in the dashboard and through the SQL endpoint.",
            $"| statement | purpose | role | action |\n---|---|---|---|\n{string.Join('\n', rows)}",
            "## Transactions and sessions",
            """
            | statement | purpose |
            |---|---|
            | [`BEGIN`, `COMMIT`, `ROLLBACK`](transactions.md#examples) | Makes several changes take effect together, or not at all. |
            | [`SAVEPOINT s`, `ROLLBACK TO s`](transactions.md#syntax) | Undoes a part of a transaction. |
            | [`LOCK TABLE t`, `SELECT … FOR UPDATE`](transactions.md#locks) | Fails the transaction if others change the table. |
            | [`SET search_path = sales`](create-schema.md#syntax) | Sets the default schemas of a script, a prompt or a connection. |
            | [`EXPLAIN SELECT * FROM t`](show.md#syntax) | Returns the plan of a statement. It cannot be a job's query. |
            | [`SHOW TABLES`](show.md#syntax) | Lists the tables and views. It cannot be a job's query either. |
            """.ReplaceLineEndings("\n"),
            "[SQL clients](../guides/sql-clients.md) also have cursors, prepared statements, session settings and `COPY … FROM STDIN`.\n"
                + "A statement that is not supported is rejected with an error that names it.",
        ]);

        static string RowOf(Type handler, StatementForm form)
        {
            // The app replaces the temporary schema by the session's own before it checks the role.
            var temporary = SchemaNames.TemporaryOf(new string('0', 32));
            var query = form.Example == SqlSession.Discard ? $"DROP SCHEMA IF EXISTS {temporary} CASCADE" : form.Example;
            var json = JsonSerializer.SerializeToUtf8Bytes(new { kind = "batch", name = "example", query });
            var spec = BatchSpec.Read(JobSpec.Parse(json, null));
            Assert.IsType(handler, spec.Handler);
            var role = AccessSettings.Word(form.NeedsOperator ? Role.Operator : spec.Handler.RoleOf(spec));
            var action = spec.Statement is AccessStatement ? "the whole statement" : $"`{spec.Handler.CommandOf(spec)}`";
            action = action.Replace(temporary, "pg_temp_…", StringComparison.Ordinal);
            return $"| [`{form.Example}`]({form.Page}) | {form.Summary} | {role} | {action} |";
        }
    }

    private static string[] ParametersOf(Command command)
    {
        var arguments = command.Arguments.Where(one => !one.Hidden).Select(one => $"| `{one.Name}` | {Escape(one.Description)} |");
        var options = command.Options.Where(one => !one.Hidden).Select(one => $"| `{UsageOf(one)}` | {Escape(one.Description)} |");
        var rows = string.Join('\n', arguments.Concat(options));
        return rows.Length == 0 ? [] : [$"| parameter | meaning |\n|---|---|\n{rows}"];

        static string UsageOf(Option option) => $"{option.Name} {option.HelpName}".Trim().Replace("|", @"\|", StringComparison.Ordinal);
    }

    private static string Escape(string? text) => Regex.Replace((text ?? "").ReplaceLineEndings(" "), "[|*<]", @"\$0");

    private static void AssertIsCurrent(string name, string[] paragraphs)
    {
        var page = $"functions/docs/{name}";
        var text = string.Join("\n\n", [.. paragraphs, "<!-- Generated: run ReferencePageTests with UPDATE_PAGES=1. -->\n"]);
        if (Environment.GetEnvironmentVariable("UPDATE_PAGES") == "1") File.WriteAllText(Path.Combine(Repository.Root, page), text);

        Assert.True(text == Repository.Read(page).ReplaceLineEndings("\n"), $"{page} is outdated. Run this test with UPDATE_PAGES=1.");
    }
}
