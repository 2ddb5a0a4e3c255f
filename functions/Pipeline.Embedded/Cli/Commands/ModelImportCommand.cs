using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>models import FILE [MODEL]</c>: an ONNX file as a new version of a model.</summary>
internal sealed class ModelImportCommand : Verb
{
    private readonly Argument<string> _file = new("FILE") { Description = "An ONNX file, such as one from PyTorch or scikit-learn" };
    private readonly Argument<string?> _model = new("MODEL")
    {
        Description = "The model's name [default: the file's]",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _features = new("--features")
    {
        Description = "The columns that it reads, in order and comma-separated [default: the names of its inputs]",
        HelpName = "COLUMNS",
    };

    private readonly Option<string?> _classes = new("--classes")
    {
        Description = "The names of its classes, in order and comma-separated [default: those in the file, or numbers]",
        HelpName = "NAMES",
    };

    private readonly PreprocessingOptions _preprocessing = new();

    public ModelImportCommand()
        : base("import", "Import an ONNX file as a new version of a model")
    {
        Arguments.Add(_file);
        Arguments.Add(_model);
        Options.Add(_features);
        Options.Add(_classes);
        _preprocessing.AddTo(this);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("models import price.onnx --features rooms,area", "make the model 'price', which reads these two columns")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var file = parsed.GetRequiredValue(_file);
        var request = await RequestAsync(await ReadAsync(context, file), parsed);
        var name = parsed.GetValue(_model) ?? ModelName.From(Path.GetFileNameWithoutExtension(file));
        await using var app = await context.ConnectAsync();
        var model = await app.Client.ImportModelAsync(name, request, context.Interrupted);
        var (columns, classes) = (model["columns"]!.AsArray().Select(c => c!["name"]), model["data"]!["label"]!["classes"]!.AsArray());
        context.Note($"It predicts {(classes.Count == 0 ? "a number" : $"one of the classes {List(classes)}")} from {List(columns)}.");
        context.Answer(model, CliJson.Readable.JsonObject,
            (writer, _) => CsvText.Write(writer, ["model", "version"], [model], _ => [name, $"{model["version"]}"]),
            _ => context.Out.WriteLine($"{name}/{model["version"]}"));

        static string List(IEnumerable<JsonNode?> names) =>
            Shown.Text(string.Join(", ", names.Take(20)) + (names.Count() > 20 ? ", …" : ""));
    }

    private static async Task<byte[]> ReadAsync(CliContext context, string file)
    {
        var path = Path.GetFullPath(file, context.Environment.WorkingFolder);
        if (!File.Exists(path))
            throw MissingFile.Of($"There is no file {file}.", path, "*.onnx", "Export the model with torch.onnx.export or skl2onnx.");
        if (new FileInfo(path).Length > ModelImport.MaxBytes)
            throw new CliException(CliFault.InvalidInput($"{file} exceeds the limit of {ByteSize.Format(ModelImport.MaxBytes)}."));
        try
        {
            return await PortableFile.ReadAllBytesAsync(path, context.Interrupted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read {file}: {e.Message}"), e);
        }
    }

    private async Task<ReadOnlyMemory<byte>> RequestAsync(byte[] onnx, ParseResult parsed)
    {
        using var request = new MemoryStream();
        await using (var json = new Utf8JsonWriter(request))
        {
            json.WriteStartObject();
            // In segments, because the writer limits the size of a single value.
            json.WritePropertyName("onnx");
            foreach (var segment in onnx.Chunk(1 << 20))
                json.WriteBase64StringSegment(segment, isFinalSegment: false);
            json.WriteBase64StringSegment([], isFinalSegment: true);
            foreach (var option in new[] { _features, _classes }.Where(option => parsed.GetValue(option) is not null))
            {
                json.WriteStartArray(option.Name.TrimStart('-'));
                foreach (var name in parsed.GetValue(option)!.Split(',', StringSplitOptions.TrimEntries))
                    json.WriteStringValue(name);
                json.WriteEndArray();
            }
            if (_preprocessing.Read(parsed) is { } image)
            {
                json.WritePropertyName("image");
                image.WriteTo(json);
            }
            json.WriteEndObject();
        }
        return request.ToArray();
    }
}
