using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>evaluate MODEL… FILE</c>: an evaluation job without a spec.</summary>
internal sealed class EvaluateCommand : Verb
{
    private readonly Argument<string[]> _arguments = new("MODEL... FILE")
    {
        Description = "Models, or versions such as passengers/2; then the test set: a table file, a folder or quoted glob, or a dataset",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly SpecOptions _fields;
    private readonly ResultOutput _output = new();
    private readonly TableOptions _table = new();

    public EvaluateCommand()
        : base("evaluate", "Compare model versions on a test set, and promote the better one")
    {
        Arguments.Add(_arguments);
        _fields = new SpecOptions(this);
        _fields.Add("--metric", "METRIC", "metric", "The metric that ranks the versions [default: auc, balanced-accuracy or rmse]");
        _fields.Add("--label", "COLUMN", "label", "The column with the true values [default: the models' label]");
        _fields.Add("--where", "CONDITION", "where", "Use only the rows that match a SQL condition");
        _fields.AddFlag("--promote", "promote", "Promote the best version if it beats the baseline and the current one");
        _fields.Add("--minimum-change", "N", "minimumChange", "By how much it must beat the current one", SpecOptions.NumberOrText);
        _output.AddTo(this);
        _table.AddTo(this, briefly: true);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("evaluate passengers test.csv", "compare the newest version with the promoted or previous one"),
        ("evaluate passengers/1 passengers/3 test.csv", "compare two versions"),
        ("evaluate passengers test.csv --promote", "use the newest version only if it is better"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        if (parsed.GetRequiredValue(_arguments) is not [.. { Length: > 0 } models, var file])
            throw new CliException(CliFault.Usage("Specify a model and a test set, such as: evaluate passengers test.csv"));
        var target = _output.Read(context, parsed);
        var rows = await TrainCommand.SelectAllAsync(context, file, _table, parsed);
        var document = new JsonObject
        {
            ["kind"] = EvaluationSpec.Kind,
            ["name"] = "evaluate",
            ["models"] = new JsonArray([.. models.Select(model => (JsonNode)model)]),
            ["dataset"] = rows.Datasets()[0],
        };
        var json = Encoding.UTF8.GetBytes(_fields.ApplyTo(document, parsed).ToJsonString());
        var spec = rows with { Json = json, Document = SpecJson.Parse(json), IsQuery = false, Updates = DataUpdates.None };

        await using var app = await context.ConnectAsync();
        var first = await ModelsCommand.FindAsync(app.Client, models[0], context.Interrupted);
        await NearbyData.UploadMissingAsync(context, app.Client, spec);
        var definition = await app.Client.GetModelVersionAsync(first.Name, ModelText.InUse(first).Version, context.Interrupted);
        await PredictCommand.MatchTypesAsync(context, app.Client, spec, definition);
        context.Interrupted.ThrowIfCancellationRequested();
        var accepted = await app.Client.SubmitAsync(json, CancellationToken.None);
        await JobRunner.FinishAsync(context, app, accepted.Id, target);
    }
}
