using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>models</c>: the models of an app, or the versions of one; and the commands that manage them.</summary>
internal sealed class ModelsCommand : Verb
{
    private readonly Argument<string?> _model = new("MODEL")
    {
        Description = "Show the versions of this model, with their metrics, features and settings",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public ModelsCommand()
        : base("models", "List models with their metrics; or show, import, promote or delete one")
    {
        Arguments.Add(_model);
        Subcommands.Add(new ModelImportCommand());
        Subcommands.Add(new ActionCommand(
            "promote", "Make a version the default for predictions and scoring",
            new("MODEL/VERSION") { Description = "The version, such as passengers/2" }, "Model {0} was promoted.", PromoteAsync));
        Subcommands.Add(new ActionCommand(
            "delete", "Delete a model with all its versions, or one version",
            new("MODEL") { Description = "The model, or a version such as passengers/2" }, "Model {0} was deleted.", DeleteAsync));
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("models passengers", "show the versions of a model, with metrics and baselines"),
        ("models promote passengers/2", "use version 2 by default"),
        ("models delete passengers/1", "delete version 1"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        if (parsed.GetValue(_model) is { } reference)
            ModelText.Answer(context, await FindAsync(app.Client, reference, context.Interrupted));
        else
            ModelText.Answer(context, await app.Client.ListModelsAsync(context.Interrupted));
    }

    /// <summary>A model with all its versions; for <c>name/version</c>, with only that one.</summary>
    public static async Task<ModelView> FindAsync(PipelineClient client, string reference, CancellationToken cancellationToken)
    {
        var (name, version) = ModelName.Split(reference);
        var model = await client.GetModelAsync(name, cancellationToken);
        return version is null ? model
            : model.Versions.FirstOrDefault(v => v.Version == version) is { } found ? model with { Versions = [found] }
            : throw new CliException(CliFault.NotFound($"Model '{name}' has no version {version}.", $"See: models {name}"));
    }

    private static Task PromoteAsync(PipelineClient client, string reference, CancellationToken cancellationToken) =>
        ModelName.Split(reference) is (var name, { } version)
            ? client.PromoteModelAsync(name, version, cancellationToken)
            : throw new CliException(CliFault.Usage($"Specify the version to promote, such as {reference}/2."));

    private static Task DeleteAsync(PipelineClient client, string reference, CancellationToken cancellationToken)
    {
        var (name, version) = ModelName.Split(reference);
        return client.DeleteModelAsync(name, version, cancellationToken);
    }
}
