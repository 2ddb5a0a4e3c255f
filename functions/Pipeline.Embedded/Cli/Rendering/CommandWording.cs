using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>The app's errors speak of specs, routes and copies of files. This rewords them for somebody who has typed a command.</summary>
/// <param name="command">What they have typed.</param>
/// <param name="copies">The local files that it has read, by the names of their datasets.</param>
internal sealed partial class CommandWording(CommandResult command, IReadOnlyDictionary<string, LocalDataset> copies)
{
    // Their users have never seen the spec, so a pointer into it tells them nothing.
    private bool WritesSpec => command.Command.Name is "query" or "train" or "predict" or "evaluate" or "exec"
        || command.Parent is CommandResult { Command.Name: "schedules" };

    public CliFault Apply(CliFault fault)
    {
        if (WritesSpec && fault.Errors is { Count: > 0 } errors)
            fault = fault with { Detail = string.Join('\n', errors.Select(Describe)), Errors = null };
        if (WritesSpec && fault.Advice == JobFaults.CorrectTheSpec)
            fault = fault with { Detail = Pointer().Replace(fault.Detail, ""), Advice = null };
        return fault with
        {
            Detail = Reword(fault.Detail),
            Advice = fault.Advice is { } advice ? Reword(advice) : null,
            Blob = fault.Blob is { } blob ? Reword(blob) : null,
        };
    }

    private static string OptionFor(string field) => $"--{JsonNamingPolicy.KebabCaseLower.ConvertName(field)}";

    private string Describe(SpecFault error)
    {
        var fields = error.Pointer.Split('/').Where(segment => !segment.All(char.IsAsciiDigit)).ToList();
        var given = command.Command.Options.Where(IsGiven).Select(option => option.Name).ToHashSet();
        // An option that can be repeated is the singular of its field.
        var subject = fields.Select(OptionFor).SelectMany(name => new[] { name, name.TrimEnd('s') }).FirstOrDefault(given.Contains);
        if (error.Detail.StartsWith("Must ", StringComparison.Ordinal))
            subject ??= fields.LastOrDefault();
        return subject is null ? error.Detail : $"{subject}: {error.Detail}";
    }

    private bool IsGiven(Option option) => command.GetResult(option) is { Implicit: false };

    private string Reword(string text)
    {
        text = ListingRoute().Replace(text, route => $"'pipeline {route.Groups[1].Value}' lists");
        text = text.Replace("GET /api/streams lists", "'pipeline stream' lists", StringComparison.Ordinal);
        foreach (var (dataset, local) in copies)
            text = WithLocalNames(text, dataset, local);
        return WritesSpec ? SpecField().Replace(text, AsOption) : text;
    }

    private string AsOption(Match field)
    {
        var name = OptionFor(field.Groups["name"].Value);
        return command.Command.Options.Any(option => option.Name == name) ? name : field.Value;
    }

    private static string WithLocalNames(string text, string dataset, LocalDataset local)
    {
        var name = Regex.Escape(dataset);
        text = Regex.Replace(text, $@"(?:{DatasetFolders.Container}/)?{name}/(.+?\.parquet)", copy =>
        {
            var path = DatasetUploads.ShownName(copy.Groups[1].Value);
            return local.Files.Select(file => file.Path).FirstOrDefault(file => DatasetFolders.DataName(file) == path) ?? path;
        });
        return Regex.Replace(text, $"(?:(?:[Tt]he )?[Dd]ataset )?'{name}'", _ => $"'{local.Source}'");
    }

    [GeneratedRegex(@"GET /api/(datasets|groups|hubs|jobs|models|schedules|subscriptions|users)(?:\?\S+)? lists")]
    private static partial Regex ListingRoute();

    // In the error of a job that has started.
    [GeneratedRegex(@"(?<=^|[.?):] )(?:/[\w~.-]+)+: ")]
    private static partial Regex Pointer();

    [GeneratedRegex(@"(?<= )(?:data|score|output)\.(?<name>[a-zA-Z]+)\b(?!\.[a-z])")]
    private static partial Regex SpecField();
}
