using System.CommandLine;
using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>stream apply FILE</c>: makes a stream, or changes it.</summary>
internal sealed class StreamApplyCommand : Verb
{
    private readonly Argument<string> _spec = new("FILE") { Description = "Stream spec file, or - for standard input" };
    private readonly Option<string?> _name = new("--name")
    {
        Description = "Stream name [default: the name in the spec, or the file name]",
        HelpName = "NAME",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Show the effect on the stream's windows without changing anything" };

    public StreamApplyCommand()
        : base("apply", "Create or update a stream from a spec; missing reference datasets are uploaded from the data folder near the spec")
    {
        Arguments.Add(_spec);
        Options.Add(_name);
        Options.Add(_dryRun);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples => [("stream apply samples/trading/vwap.json", "create or update the stream 'vwap'")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_spec);
        var spec = await SpecFile.ReadAsync(file, context);
        spec.Expect(stream: true);
        var name = parsed.GetValue(_name) ?? NameOf(spec, file);
        await using var app = await context.ConnectAsync();
        var isTrial = parsed.GetValue(_dryRun);
        if (!isTrial)
            await NearbyData.UploadMissingAsync(context, app.Client, spec);
        var stream = await app.Client.PutStreamAsync(name, spec.Json, isTrial, context.Interrupted);
        context.Answer(stream, CliJson.Readable.StreamView, (writer, one) => StreamText.WriteCsv(writer, [one]), one =>
        {
            context.Out.WriteLine($"Stream {Shown.Text(one.Name)} reads {Shown.Text(one.Hub)}: {one.Status}, generation {one.Generation}");
            foreach (var line in one.Plan ?? [])
                context.Out.WriteLine($"  {Shown.Text(line)}");
            if (one.Change is { } change)
                context.Out.WriteLine(Shown.Text(change));
        });
        JobText.Warn(context, stream.Warnings);
        if (isTrial)
            context.Note("Nothing was changed.");
        else if (app.InProcess)
            context.Note("It runs while an app is running: start 'serve'.");
    }

    /// <summary>The name of the stream that a spec makes, where nobody says another: the spec's, or that of its file.</summary>
    public static string NameOf(SpecFile spec, string file) =>
        spec.Document.ValueKind == JsonValueKind.Object && spec.Document.TryGetProperty("name", out var name) && name.ValueKind == JsonValueKind.String ? name.GetString()!
            : file != "-" ? Path.GetFileNameWithoutExtension(file)
            : throw new CliException(CliFault.Usage("A spec from standard input has no file name: set the spec's 'name' field, or use 'stream apply --name'."));
}
