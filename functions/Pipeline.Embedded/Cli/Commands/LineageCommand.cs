using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.DataLineage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>lineage</c>: what feeds what, how fresh each is, and what has failed.</summary>
internal sealed class LineageCommand : Verb
{
    private readonly CopiesOption _all = new();

    public LineageCommand()
        : base("lineage", "List datasets, views, streams and models with their inputs, how fresh each is, and what has failed")
    {
        Options.Add(_all);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var lineage = await app.Client.GetLineageAsync(context.Interrupted);
        var names = lineage.Nodes.ToDictionary(node => node.Id, node => node.Name);
        var datasets = _all.HidesCopies(context, parsed) ? await app.Client.ListDatasetDetailsAsync(context.Interrupted) : [];
        var copies = datasets.Where(one => one.IsCopy == true).Select(one => Storage.DataUse.Dataset(one.Name)).ToHashSet();
        var shown = lineage.Nodes.Where(node => !copies.Contains(node.Id)).ToList();
        context.AnswerList(
            lineage, CliJson.Readable.LineageView,
            (writer, all) => CsvText.Write(writer, ["name", "kind", "inputs", "state", "updatedAt", "detail"], all.Nodes,
                node => Row(node, time => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z")),
            TextTable.Of([new("name"), new("kind"), new("inputs"), new("state"), new("updated"), new("detail")], shown,
                node => Row(node, time => Shown.Moment(time, context.Time.LocalTimeZone))),
            none: "There are no datasets, streams or models yet; 'upload FILE NAME' creates a dataset.");
        CopiesOption.NoteHidden(context, lineage.Nodes.Count - shown.Count);

        string[] Row(LineageNode node, Func<DateTimeOffset, string> moment) =>
        [
            node.Name, node.Kind, string.Join(", ", node.Inputs.Select(input => names[input])), node.State.ToString(),
            node.UpdatedAt is { } time ? moment(time) : "", node.Detail ?? "",
        ];
    }
}
