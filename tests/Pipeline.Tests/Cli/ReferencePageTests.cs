using System.CommandLine;
using System.Text.RegularExpressions;
using Pipeline.Embedded.Cli;
using Pipeline.Tests.Api;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Cli;

/// <summary>The manual's pages of commands and of routes are generated from the code.</summary>
public sealed class ReferencePageTests(AppSchemas app) : IClassFixture<AppSchemas>
{
    [Fact]
    public void CommandsPage_HasEveryCommandAndOption()
    {
        var root = CommandLine.Root;
        AssertIsCurrent("commands.md",
        [
            "# Commands",
            "This page lists what `--help` prints for each command. The [guide](../Pipeline.Embedded/Cli/README.md) has examples.",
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
    public void RoutesPage_HasEveryRoute()
    {
        var document = OpenApiDocument.Make(PipelineModules.Assemblies, [.. app.All.Values]);
        var rows = from path in document["paths"]!.AsObject()
                   from method in path.Value!.AsObject()
                   orderby path.Key, method.Key
                   let operation = method.Value!
                   let route = $"`{method.Key.ToUpperInvariant()} {path.Key}`"
                   group $"| {route} | {operation["x-role"]} | {Escape((string?)operation["summary"])} |" by $"{operation["tags"]![0]}";
        AssertIsCurrent("routes.md",
        [
            "# Routes",
            "This page lists the routes of the [HTTP API](../Pipeline.Api/README.md), each with the lowest role that may call it.\n"
                + "A running app describes their parameters, bodies and responses at `/api/docs`.",
            .. rows.OrderBy(tag => tag.Key, StringComparer.Ordinal)
                .Select(tag => $"## {tag.Key}\n\n| route | role | purpose |\n|---|---|---|\n{string.Join('\n', tag)}"),
        ]);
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
