using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>predict MODEL FILE</c>: the rows of a file with a model's predictions, as a batch job.</summary>
internal sealed class PredictCommand : Verb
{
    private readonly Argument<string> _model = new("MODEL") { Description = "The model, or a version such as passengers/2" };
    private readonly Argument<string> _file = new("FILE")
    {
        Description = "A table file or a photo, a folder or quoted glob of them, or a dataset",
    };


    private readonly SpecOptions _score;
    private readonly ResultOutput _output = new();
    private readonly TableOptions _table = new();

    public PredictCommand()
        : base("predict", "Add a model's predictions to the rows of a file, and show or save them")
    {
        Arguments.Add(_model);
        Arguments.Add(_file);
        _score = new SpecOptions(this);
        _score.Add("--as", "COLUMN", "as", "The new column's name [default: prediction]");
        _score.Add("--probability-of", "CLASS", "probabilityOf", "Add the probability of this class");
        _score.AddFlag("--probabilities", "probabilities", "Add the probability of each class");
        _score.AddFlag("--explain", "explain", "Add the features that moved each prediction most");
        _score.AddFlag("--features", "features", "Write a network's features, to train another model on, instead of its inputs");
        _score.AddFlag("--drop-inputs", "dropInputs", "Leave out the columns that the model reads");
        _score.Add("--on-drift", "ACTION", "onDrift", "If the rows differ from the training rows: warn, notify or fail [default: warn]");
        _score.Add("--drift-tolerance", "SHARE", "driftTolerance",
            "The allowed increase in a column's share of unusual values [default: 0.05]", SpecOptions.NumberOrText);
        _output.AddTo(this);
        _table.AddTo(this, briefly: true);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("predict passengers new.csv --save scored.csv", "write the rows of new.csv with their predictions"),
        ("predict passengers new.csv --probability-of 1 --explain", "show how likely the class 1 is, and why"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var target = _output.Read(context, parsed);
        var rows = await TrainCommand.SelectAllAsync(context, parsed.GetRequiredValue(_file), _table, parsed);
        await using var app = await context.ConnectAsync();
        var model = await ModelsCommand.FindAsync(app.Client, parsed.GetRequiredValue(_model), context.Interrupted);
        var version = ModelText.InUse(model).Version;
        var document = JsonObject.Create(rows.Document)!;
        var score = _score.ApplyTo(new JsonObject { ["model"] = model.Name, ["version"] = version }, parsed);
        var wouldPrintImages = target is { Format: OutputFormat.Table, File: null } && rows.LocalTables is [{ Local.Photos: not null }];
        if (wouldPrintImages || score.ContainsKey("features"))
            score["dropInputs"] = true;
        document["score"] = score;
        var json = Encoding.UTF8.GetBytes(document.ToJsonString());
        var spec = rows with { Json = json, Document = SpecJson.Parse(json), Updates = DataUpdates.None };

        await TorchDownload.EnsureAsync(context, app, spec);
        await NearbyData.UploadMissingAsync(context, app.Client, spec);
        await MatchTypesAsync(context, app.Client, spec, await app.Client.GetModelVersionAsync(model.Name, version, context.Interrupted));
        context.Interrupted.ThrowIfCancellationRequested();
        var accepted = await app.Client.SubmitAsync(json, CancellationToken.None);
        await JobRunner.FinishAsync(context, app, accepted.Id, target);
    }

    // The types of a text file are detected from its values. In a few new rows, strings may all look like numbers, and an empty
    // column looks like strings: such a file is read again, with the model's types.
    public static async Task MatchTypesAsync(CliContext context, PipelineClient client, SpecFile spec, JsonObject model)
    {
        if (spec.LocalTables is not [var (dataset, local)] || !local.Files.All(file => TableFile.Is(file.Path)))
            return;
        var types = new Dictionary<string, string>(spec.Text.Types, StringComparer.OrdinalIgnoreCase);
        var given = types.Count;
        var needed = model["columns"]!.AsArray().ToDictionary(c => (string)c!["name"]!, c => (string)c!["type"]!, types.Comparer);
        foreach (var column in (await client.GetDatasetAsync(dataset, context.Interrupted)).Columns ?? [])
        {
            if (needed.TryGetValue(column.Name, out var type) && (type == "VARCHAR") != (column.Type == "VARCHAR"))
                types.TryAdd(column.Name, ModelColumns.IsExact(type) ? "DOUBLE" : type);
        }
        var uploader = new DatasetUploader(client, spec.Text with { Types = [.. types] }) { Terms = new() { IsCopy = true } };
        if (types.Count > given) await uploader.UploadAsync(local, dataset, context, replace: true);
    }
}
