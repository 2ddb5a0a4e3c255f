using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Pipeline.Embedded.Cli.Commands;

namespace Pipeline.Embedded.Cli;

/// <summary>Writes <c>--help</c>: a command's options and examples, or all commands by task with the exit codes.</summary>
internal sealed class HelpText(HelpAction library, IReadOnlyList<CommandGroup> groups, CliEnvironment environment)
    : SynchronousCommandLineAction
{
    private const string HowToCall = "dotnet run --project functions/Pipeline.Embedded --";
    private const int NameWidth = 24;
    private const int MinWidth = 40;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var output = parseResult.InvocationConfiguration.Output;
        var command = parseResult.CommandResult.Command;
        if (command is RootCommand)
        {
            WriteOverview(output, command);
            return ExitCode.Ok;
        }
        library.Invoke(parseResult);
        if (command is Verb verb)
            WriteExamples(output, verb.Examples);
        return ExitCode.Ok;
    }

    private void WriteOverview(TextWriter output, Command root)
    {
        WriteSection(output, "Description", [("", root.Description)]);
        WriteSection(output, "Usage", [("", "pipeline [command] [options]")]);
        foreach (var group in groups)
            WriteSection(output, group.Title, group.Commands.Select(command => (command.Name, command.Description)));
        WriteSection(output, "Options", root.Options.Where(option => !option.Hidden).Select(one => (UsageOf(one), one.Description)));
        WriteExamples(output, groups[0].Commands.SelectMany(command => command.Examples.Take(1)));
        output.WriteLine("For a command's options and examples: pipeline COMMAND --help");
        output.WriteLine($"In a clone, 'pipeline' stands for: {HowToCall}");
        output.WriteLine("The manual is there too: functions/docs/README.md");
        output.WriteLine();
        output.WriteLine("Exit codes:");
        foreach (var (code, meaning) in ExitCode.All)
            output.WriteLine($"  {code,3}  {meaning}");
        output.WriteLine();
    }

    private void WriteSection(TextWriter output, string title, IEnumerable<(string Name, string? Description)> rows)
    {
        var width = environment.OutIsTerminal ? Math.Max(environment.Width ?? Console.WindowWidth, MinWidth) : int.MaxValue;
        output.WriteLine($"{title}:");
        foreach (var (name, description) in rows)
            WriteWrapped(output, name.Length == 0 ? " " : $"  {name}".PadRight(NameWidth), description ?? "", width);
        output.WriteLine();
    }

    private static void WriteWrapped(TextWriter output, string label, string text, int width)
    {
        var line = label;
        foreach (var word in text.Split(' '))
        {
            if (line.Length > label.Length && line.Length + 1 + word.Length >= width)
            {
                output.WriteLine(line);
                line = new string(' ', label.Length);
            }
            line += $" {word}";
        }
        output.WriteLine(line);
    }

    private static string UsageOf(Option option)
    {
        var names = string.Join(", ", option.Aliases.Where(alias => alias.StartsWith('-')).Append(option.Name));
        return option.HelpName is { } value ? $"{names} <{value}>" : names;
    }

    private static void WriteExamples(TextWriter output, IEnumerable<(string Line, string Meaning)> examples)
    {
        var any = false;
        foreach (var (line, meaning) in examples)
        {
            if (!any)
                output.WriteLine("Examples:");
            any = true;
            output.WriteLine($"  # {meaning}");
            output.WriteLine($"  pipeline {line}");
        }
        if (any)
            output.WriteLine();
    }
}
