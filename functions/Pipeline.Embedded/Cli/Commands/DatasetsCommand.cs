using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>datasets</c>: the datasets of an app, or the columns of one; and the verbs about them.</summary>
internal sealed class DatasetsCommand : Verb
{
    private readonly Argument<string?> _dataset = new("DATASET") { Description = "Show the columns of this dataset", Arity = ArgumentArity.ZeroOrOne };
    private readonly CopiesOption _all = new();

    public DatasetsCommand()
        : base("datasets", "List or manage datasets, or show the columns of one")
    {
        Arguments.Add(_dataset);
        Options.Add(_all);
        Subcommands.Add(new DatasetHistoryCommand());
        Subcommands.Add(new DatasetPseudonymsCommand());
        Subcommands.Add(new DatasetRestoreCommand());
        Subcommands.Add(new DatasetRepairCommand());
        Subcommands.Add(new DatasetDeleteCommand());
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("datasets flights", "show the columns of the dataset 'flights'"), ("datasets history flights", "list its versions"), ("datasets delete flights", "delete it")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_dataset) is { } name && (name != "list" || await ExistsAsync(name)))
            AnswerOne(context, await app.Client.GetDatasetAsync(name, context.Interrupted));
        else if (_all.HidesCopies(context, parsed))
            AnswerWithoutCopies(context, await app.Client.ListDatasetDetailsAsync(context.Interrupted));
        else
            DatasetText.Answer(context, await app.Client.ListDatasetsAsync(context.Interrupted));

        async Task<bool> ExistsAsync(string dataset) =>
            (await app.Client.ListDatasetsAsync(context.Interrupted)).Any(one => one.Name == dataset);
    }

    private static void AnswerOne(CliContext context, DatasetView dataset)
    {
        DatasetText.AnswerColumns(context, dataset);
        DatasetText.NoteHealth(context, dataset);
    }

    private static void AnswerWithoutCopies(CliContext context, DatasetView[] datasets)
    {
        var shown = Array.FindAll(datasets, dataset => dataset.IsCopy != true);
        DatasetText.Answer(context, shown);
        CopiesOption.NoteHidden(context, datasets.Length - shown.Length);
    }
}

/// <summary><c>datasets history DATASET</c>: the versions that can be read.</summary>
internal sealed class DatasetHistoryCommand : Verb
{
    private const int Usual = 20;

    private readonly Argument<string> _dataset = new("DATASET") { Description = "The dataset" };
    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", $"Max versions to show [default: {Usual}]", 1, 1_000);

    public DatasetHistoryCommand()
        : base("history", "List the versions of a dataset; a job reads one with \"tables\": { \"t\": { \"dataset\": …, \"version\": … } }")
    {
        Arguments.Add(_dataset);
        Options.Add(_top);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        DatasetText.Answer(context, await app.Client.GetDatasetHistoryAsync(parsed.GetRequiredValue(_dataset), parsed.GetValue(_top) ?? Usual, context.Interrupted));
    }
}

/// <summary><c>datasets restore DATASET VERSION</c>: makes an earlier version the latest.</summary>
internal sealed class DatasetRestoreCommand : Verb
{
    private readonly Argument<string> _dataset = new("DATASET") { Description = "The dataset" };
    private readonly Argument<long> _version = new("VERSION") { Description = "The version to restore, as 'datasets history' lists it" };

    public DatasetRestoreCommand()
        : base("restore", "Make an earlier version of a dataset the latest")
    {
        Arguments.Add(_dataset);
        Arguments.Add(_version);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var table = await app.Client.RestoreDatasetAsync(parsed.GetRequiredValue(_dataset), parsed.GetValue(_version), context.Interrupted);
        DatasetText.Answer(context, table);
        foreach (var notice in table.Notices ?? []) context.Note(Shown.Text(notice));
    }
}

/// <summary><c>datasets repair DATASET</c>: makes what version 1.0 wrote readable by other engines.</summary>
internal sealed class DatasetRepairCommand : Verb
{
    private readonly Argument<string> _dataset = new("DATASET") { Description = "The dataset" };

    public DatasetRepairCommand()
        : base("repair", "Make a dataset that Pipeline 1.0 wrote readable by other Delta engines") => Arguments.Add(_dataset);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        DatasetText.Answer(context, await app.Client.RepairDatasetAsync(parsed.GetRequiredValue(_dataset), context.Interrupted));
    }
}

/// <summary><c>datasets delete DATASET</c>: a dataset with all its versions, or one of its files.</summary>
internal sealed class DatasetDeleteCommand : Verb
{
    private readonly Argument<string> _dataset = new("DATASET") { Description = "The dataset" };
    private readonly Option<string?> _file = new("--file") { Description = "Delete only this file", HelpName = "PATH" };

    public DatasetDeleteCommand()
        : base("delete", "Delete a dataset with all its versions, or one of its files")
    {
        Arguments.Add(_dataset);
        Options.Add(_file);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (name, file) = (parsed.GetRequiredValue(_dataset), parsed.GetValue(_file));
        await using var app = await context.ConnectAsync();
        await app.Client.DeleteDatasetAsync(name, file, context.Interrupted);
        context.Note(file is null
            ? $"Dataset {Shown.Text(name)} was deleted."
            : $"File {Shown.Text(file)} of dataset {Shown.Text(name)} was deleted.");
    }
}
