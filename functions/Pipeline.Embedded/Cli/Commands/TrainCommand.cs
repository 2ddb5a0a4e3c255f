using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>train FILE --label COLUMN</c>: a training job without a spec.</summary>
internal sealed class TrainCommand : Verb
{
    private readonly Argument<string> _file = new("FILE") { Description = "A table file, a folder or quoted glob of them, or a dataset" };
    private readonly Option<string?> _label =
        Text("--label", "COLUMN", "The column to predict, or a SQL expression; for images, their folder");
    private readonly Option<string?> _name = Text("--name", "MODEL", "The model's name [default: the file's name]");
    private readonly Option<string?> _features = Text("--features", "COLUMNS", "The input columns, e.g. age,fare [default: all others]");
    private readonly Option<string?> _exclude = Text("--exclude", "COLUMNS", "Columns to leave out, such as IDs");
    private readonly Option<string?> _where = Text("--where", "CONDITION", "Use only the rows that match a SQL condition");
    private readonly Option<string?> _validation =
        Text("--validation", "ROWS", "The rows to hold out: a fraction, or a SQL condition [default: 0.1]");
    private readonly Option<string?> _time = Text("--validation-time", "COLUMN", "Hold out the latest fifth of the rows by this column");
    private readonly Option<string?> _group = Text("--validation-group", "COLUMN", "Hold out whole groups, such as customers");
    private readonly Option<string?> _loss = Text("--loss", "LOSS", "cross-entropy for classes; mse or huber for a regression");
    private readonly Option<string?> _model =
        Text("--model", "KIND", "trees, linear, mlp (a network), or best to try all three; for photos, resnet18 [default: mlp]");
    private readonly Option<string?> _weights = Text("--weights", "FILE", "A .pth or .safetensors file with weights to fine-tune");
    private readonly Option<int?> _freeze = CommonArguments.Number("--freeze", "N", "Leading layers that keep those weights", 0, 200);
    private readonly ImageOptions _images = new();
    private readonly Option<string?> _text = Text("--text", "COLUMNS", "Columns of free text [default: detected, except for mlp]");
    private readonly Option<string?> _sample = Text("--sample", "FRACTION", "Use only a random fraction of the rows, e.g. 0.1");
    private readonly Option<int?> _rounds =
        CommonArguments.Number("--rounds", "N", "Maximum boosting rounds of trees [default: automatic]", 1, 100_000);
    private readonly Option<int?> _seed = CommonArguments.Number("--seed", "N", "The random seed [default: 1]", 0, int.MaxValue);
    private readonly Option<int?> _epochs =
        CommonArguments.Number("--epochs", "N", "A network's passes over the data [default: automatic]", 1, 100_000);
    private readonly TableOptions _table = new();
    private readonly SpecOptions _fields;

    public TrainCommand()
        : base("train", "Train a model that predicts one column of a file from the others, and show its metrics")
    {
        Arguments.Add(_file);
        foreach (var option in new Option[] { _label, _name, _features, _exclude, _where, _validation, _loss, _model, _epochs })
            Options.Add(option);
        foreach (var option in new Option[] { _time, _group, _rounds, _text, _sample, _seed, _weights, _freeze })
            Options.Add(option);
        _fields = new SpecOptions(this);
        _fields.Add("--class-weights", "balanced", "classWeights", "Give rare classes as much weight as frequent ones");
        _fields.Add("--threshold", "[CLASS=]RULE", "threshold",
            "When to predict one of two classes: a probability, or f1 or balanced-accuracy to choose it", Threshold);
        _fields.AddFlag("--replace-label", "replaceLabel", "Let an existing model predict another label from now on");
        _fields.Add("--batch-size", "N", "batchSize", "A network's samples per step [default: automatic]", SpecOptions.NumberOrText);
        _fields.Add("--slices", "N", "options", "Parts of a batch; more need less memory [default: automatic]",
            text => new JsonObject { ["slices"] = SpecOptions.NumberOrText(text) });
        _fields.Add("--workers", "N", "workers", "A network's workers [default: automatic]", SpecOptions.NumberOrText);
        _fields.AddList("--requires", "LABEL", "requires", "Train only on runners or members with this label");
        _images.AddTo(this);
        _table.AddTo(this, briefly: true);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("train passengers.csv --label survived", "train the model 'passengers'"),
        ("train passengers.csv --label survived --model best", "keep the best of a linear model, trees and a network"),
        ("train sales.csv --label units --exclude id --validation-time day", "validate on the latest rows"),
        ("train photos/ --model resnet18 --weights resnet18.pth", "fine-tune on a folder of photos for each class"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_file);
        var rows = await SelectAllAsync(context, file, _table, parsed);
        var stem = Path.GetFileName(Path.TrimEndingDirectorySeparator(file)).Split('.')[0];
        var name = parsed.GetValue(_name) ?? ModelName.From(stem);
        if (ModelName.Fault(name) is { } fault)
            throw new CliException(CliFault.Usage(fault));
        var weights = FindWeights(parsed, context);
        var document = _fields.ApplyTo(Spec(parsed, name, rows.Datasets()[0]), parsed);
        var data = document["data"]!.AsObject();
        rows = _images.ApplyTo(data, rows, parsed.GetValue(_model), parsed, context);
        if (data["label"] is null)
            throw new CliException(CliFault.Usage("Option '--label' is required.", "Name the column to predict."));
        var spec = rows with { Document = SpecJson.Parse(Encoding.UTF8.GetBytes(document.ToJsonString())), IsQuery = false };

        await using var app = await context.ConnectAsync();
        await TorchDownload.EnsureAsync(context, app, spec);
        await NearbyData.UploadDataAsync(context, app.Client, spec);
        await _images.DetectAsync(data, parsed.GetValue(_model), parsed, app.Client, context);
        var json = Encoding.UTF8.GetBytes(document.ToJsonString());
        if (weights is not null)
            await new DatasetUploader(app.Client).UploadFileAsync(weights, WeightsFolder(name), context);
        context.Interrupted.ThrowIfCancellationRequested();
        var accepted = await app.Client.SubmitAsync(json, CancellationToken.None);
        var job = await JobRunner.WaitOrCancelAsync(context, app, accepted.Id);
        var version = job.Output!.Statistics["version"];
        var model = await ModelsCommand.FindAsync(app.Client, $"{name}/{version}", context.Interrupted);
        if (spec.TrainedPreset == Algorithms.Best)
            await TrainingText.NoteCandidatesAsync(context, app.Client, job);
        ModelText.Answer(context, model);
        foreach (var notice in job.Output.Warnings ?? [])
            context.Note(Shown.Text(notice));
        await TrainingText.NoteTrainedAsync(context, app.Client, job, name);
        if (model.Promoted is { } promoted)
            context.Note($"Version {promoted} is still the default. To change that: models promote {name}/{version}");
    }

    /// <summary>The batch spec that selects all rows of a file or dataset.</summary>
    public static async Task<SpecFile> SelectAllAsync(CliContext context, string file, TableOptions table, ParseResult parsed)
    {
        if (string.IsNullOrWhiteSpace(file))
            throw new CliException(CliFault.Usage("FILE is empty. Specify a table file or a dataset."));
        var folder = context.Environment.WorkingFolder;
        // In a query, a bare name is a dataset's.
        var isFolder = file.AsSpan().IndexOfAny('/', '\\', '.') < 0 && Directory.Exists(Path.Combine(folder, file));
        var sql = $"select * from {SqlText.Name(isFolder ? $"./{file}" : file)}";
        var spec = await QueryFile.ToSpecAsync(sql, "predict", [], folder, context.Owner, context.Interrupted, table.Lines(parsed));
        return spec.Datasets().Count == 1
            ? spec with { Text = table.Read(parsed) }
            : throw new CliException(CliFault.InvalidInput($"{file} is not a table file or a dataset."));
    }

    private JsonObject Spec(ParseResult parsed, string name, string dataset)
    {
        var data = Given(
            ("dataset", dataset), ("label", parsed.GetValue(_label)), ("where", parsed.GetValue(_where)),
            ("features", Columns(parsed.GetValue(_features))), ("exclude", Columns(parsed.GetValue(_exclude))),
            ("text", Columns(parsed.GetValue(_text))), ("sample", Sample(parsed)),
            ("validation", Validation(parsed)));
        return Given(
            ("kind", "training"), ("name", name), ("output", name), ("data", data), ("seed", parsed.GetValue(_seed)),
            ("model", Model(parsed, name)), ("loss", parsed.GetValue(_loss)), ("epochs", parsed.GetValue(_epochs)));
    }

    private JsonObject? Validation(ParseResult parsed)
    {
        var rows = parsed.GetValue(_validation);
        var isFraction = double.TryParse(rows, CultureInfo.InvariantCulture, out var fraction) && double.IsFinite(fraction);
        var validation = Given(
            isFraction ? ("fraction", fraction) : ("where", rows), ("time", parsed.GetValue(_time)), ("group", parsed.GetValue(_group)));
        return validation.Count > 0 ? validation : null;
    }

    private JsonNode? Model(ParseResult parsed, string name)
    {
        var model = parsed.GetValue(_model);
        string[] known = [.. Algorithms.All, .. ModelSpec.Presets];
        if (model is not null && !known.Contains(model))
        {
            var advice = Algorithms.Alternative(model) ?? "Use best, trees, linear, mlp or logistic. For photos, use resnet18.";
            throw new CliException(CliFault.Usage($"There is no --model '{Shown.Text(model)}'. {advice}"));
        }
        var rounds = parsed.GetValue(_rounds);
        if (rounds is not null && model is not (Algorithms.Trees or Algorithms.Best))
            throw new CliException(CliFault.Usage("--rounds is for --model trees or best. A network has --epochs."));
        var weights = parsed.GetValue(_weights) is { } file ? $"{WeightsFolder(name)}/{WeightsName(file)}" : null;
        var fields = Given(("preset", model), ("rounds", rounds), ("weights", weights), ("freeze", parsed.GetValue(_freeze)));
        return fields.Count > 1 ? fields : model;
    }

    private static string WeightsFolder(string model) => $"{model}-weights";

    // The app stores files by the extensions that it knows, and Hugging Face calls a state_dict pytorch_model.bin.
    private static string WeightsName(string file) => Path.GetFileName(file) + (DatasetFolders.IsFileByName(file) ? "" : ".pth");

    private LocalDataset? FindWeights(ParseResult parsed, CliContext context)
    {
        if (parsed.GetValue(_weights) is not { } file)
            return parsed.GetValue(_freeze) is null ? null : throw new CliException(CliFault.Usage("--freeze needs --weights."));
        if (parsed.GetValue(_model) is null)
            throw new CliException(CliFault.Usage($"--weights needs the network's --model: {string.Join(", ", VisionModels.Names)}."));
        var path = Path.GetFullPath(file, context.Environment.WorkingFolder);
        return File.Exists(path)
            ? new LocalDataset(file, [LocalDataset.DataFile.Named(path, WeightsName(file))])
            : throw MissingFile.Of($"There is no file {file}.", path);
    }

    private double? Sample(ParseResult parsed)
    {
        if (parsed.GetValue(_sample) is not { } text)
            return null;
        return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var fraction) && fraction is > 0 and <= 1
            ? fraction
            : throw new CliException(CliFault.Usage("--sample must be a fraction above 0 and up to 1, such as 0.1."));
    }

    private static JsonObject Threshold(string text)
    {
        var separator = text.LastIndexOf('=');
        var rule = SpecOptions.NumberOrText(text[(separator + 1)..]);
        var field = rule.GetValueKind() == JsonValueKind.Number ? "probability" : "maximize";
        return Given((field, rule), ("class", separator < 0 ? null : text[..separator]));
    }

    private static JsonObject Given(params (string Name, JsonNode? Value)[] fields) =>
        new(fields.Where(f => f.Value is not null).Select(f => KeyValuePair.Create(f.Name, f.Value)));

    private static JsonArray? Columns(string? list) => list is null ? null
        : [.. list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(name => (JsonNode)name)];

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };
}
