using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.DataLineage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>lineage</c>: what feeds what, how fresh each is, and what has failed.</summary>
internal sealed class LineageCommand : Verb
{
    public LineageCommand()
        : base("lineage", "List datasets, views, streams and models with their inputs, how fresh each is, and what has failed")
    {
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var lineage = await app.Client.GetLineageAsync(context.Interrupted);
        var names = lineage.Nodes.ToDictionary(node => node.Id, node => node.Name);
        context.AnswerList(
            lineage, CliJson.Readable.LineageView,
            (writer, all) => CsvText.Write(writer, ["name", "kind", "inputs", "state", "updatedAt", "detail"], all.Nodes,
                node => Row(node, time => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z")),
            TextTable.Of([new("name"), new("kind"), new("inputs"), new("state"), new("updated"), new("detail")], lineage.Nodes,
                node => Row(node, time => Shown.Moment(time, context.Time.LocalTimeZone))),
            none: "There are no datasets, streams or models yet; 'upload FILE NAME' creates a dataset.");

        string[] Row(LineageNode node, Func<DateTimeOffset, string> moment) =>
        [
            node.Name, node.Kind, string.Join(", ", node.Inputs.Select(input => names[input])), node.State.ToString(),
            node.UpdatedAt is { } time ? moment(time) : "", node.Detail ?? "",
        ];
    }
}
