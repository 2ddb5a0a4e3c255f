using System.Text.Json;
using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>A network: its layers, listed explicitly or taken from a preset.</summary>
/// <param name="Layers">The layers, first to last.</param>
public sealed record ModelSpec(IReadOnlyList<LayerSpec> Layers)
{
    /// <summary>The pretrained model that it starts from, as <c>name</c> or <c>name/version</c>; null to train from scratch.</summary>
    public string? From { get; init; }

    /// <summary>The number of leading layers that are frozen at the weights of <see cref="From"/>.</summary>
    public int Freeze { get; init; }

    /// <summary>The <see cref="TrainingProgram"/> that supplies its network, loss or optimiser; null for none.</summary>
    public string? Program { get; init; }

    /// <summary>The program's parameters, as given in the spec.</summary>
    public JsonElement? Parameters { get; init; }

    /// <summary>The embeddings in front of the first layer; null for none.</summary>
    public IReadOnlyList<EmbeddingSpec>? Embeddings { get; init; }

    /// <summary>A safetensors file with the initial weights, as <c>dataset/file</c>; null for none.</summary>
    public string? Weights { get; init; }

    /// <summary>The version of that file when the job was planned.</summary>
    public string? WeightsETag { get; init; }

    /// <summary><c>trees</c> or <c>linear</c>, which have no layers; <c>best</c> in a plan; null for a network.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Algorithm { get; init; }

    /// <summary>One of <see cref="VisionModels.Names"/>, whose layers the planner adds; null for other models.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Architecture { get; init; }

    /// <summary>The settings of trees; null for other models.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TreeSpec? Trees { get; init; }

    /// <summary>Whether one worker trains it, without PyTorch.</summary>
    internal bool IsEstimator => Algorithm is Algorithms.Trees or Algorithms.Linear;

    private static readonly LayerSpec Relu = new("relu");
    private static readonly LayerSpec Flatten = new("flatten");

    /// <summary>The names of ready-made networks.</summary>
    public static IReadOnlyList<string> Presets { get; } = ["logistic", "mlp", "lenet", "resnet-small", .. VisionModels.Names];

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Preset = Table.Choice("preset", [.. Algorithms.All, .. Presets],
            "Instead of layers: gradient-boosted trees, a linear model, the best of these two and mlp, or a predefined network.");
        public static readonly TreeSpec.Fields Trees = new(Table.When(Preset, Algorithms.Trees, Algorithms.Best));
        public static readonly SpecField<IReadOnlyList<SpecReader>> Layers = LayerSpec.Fields.In(Table, required: false);
        public static readonly SpecField<string?> From = Table.Text("from",
            "A model to resume or fine-tune, such as digits/3, instead of layers. Default version: the promoted one, or else the latest.", maxLength: ModelName.MaxLength + 11);
        public static readonly SpecField<string?> Program = Table.Text("program", "A custom network, loss or optimiser: the name of a TrainingProgram registered on every host.", maxLength: 100);
        public static readonly SpecField<SpecReader?> Parameters = Table.Section("parameters", SpecTable.Anything, "The program's parameters.");
        public static readonly SpecField<string?> Weights = Table.Text("weights",
            "A safetensors file in the datasets container with the initial weights of the layers.");
        public static readonly SpecField<int> Freeze = Table.Integer("freeze", 0, 200, 0,
            "With 'from' or 'weights': the number of leading layers to freeze.");
    }

    internal static ModelSpec Read(SpecReader reader)
    {
        if (AlternativeToPreset(reader) is { } alternative)
        {
            reader.Fault(null, alternative);
            return new ModelSpec([]);
        }
        var preset = reader.Read(Fields.Preset);
        if (preset is not null && Algorithms.All.Contains(preset))
            return ReadAlgorithm(preset, reader);
        var (from, freeze) = (reader.Read(Fields.From), reader.Read(Fields.Freeze));
        var layers = LayerSpec.ReadAll(reader.Read(Fields.Layers));
        var (program, parameters) = (reader.Read(Fields.Program), reader.Read(Fields.Parameters));
        if (program is null && parameters is not null)
            reader.Fault("parameters", "Only a program takes parameters. Set 'program'.");
        var weights = reader.Read(Fields.Weights);
        if (from is not null)
            CheckFrom(from, reader);
        else if (weights is null && reader.Has("freeze"))
            reader.Fault("freeze", "Only layers from another model can be frozen. Set 'from'.");
        else if (preset is not null && reader.Has("layers"))
            reader.Fault("layers", "Set either 'preset' or 'layers', not both.");
        else if (!reader.Has("preset") && program is null && !reader.Has("layers"))
            reader.Fault("layers", "The field 'layers' is missing.");
        else if (preset is null && reader.Has("layers") && layers.Count == 0)
            reader.Fault("layers", "Must have at least one layer.");
        reader.End();
        var architecture = VisionModels.Names.FirstOrDefault(name => name == preset);
        return new ModelSpec(preset is null || architecture is not null ? layers : Preset(preset))
        {
            Architecture = architecture,
            From = from,
            Freeze = freeze,
            Program = program,
            Parameters = parameters?.Element.Clone(),
            Weights = weights,
        };
    }

    private static string? AlternativeToPreset(SpecReader reader) =>
        reader.Element.TryGetProperty("preset", out var preset) && preset.ToString() is { Length: < 50 } name
            && !Algorithms.All.Contains(name) && Algorithms.Alternative(name) is { } advice
            ? $"There is no model '{name}'. {advice}"
            : null;

    private static ModelSpec ReadAlgorithm(string algorithm, SpecReader reader)
    {
        var trees = algorithm == Algorithms.Linear ? null : Fields.Trees.Read(reader);
        var ofNetworks = reader.Which(["layers", "from", "program", "parameters", "weights", "freeze"]);
        foreach (var field in ofNetworks)
            reader.Fault(field, $"'{field}' is for networks, not for '{algorithm}'. Remove it.");
        if (ofNetworks.Count == 0)
            reader.End();
        return new ModelSpec(algorithm == Algorithms.Best ? Preset(Candidates.Network) : []) { Algorithm = algorithm, Trees = trees };
    }

    private static void CheckFrom(string from, SpecReader reader)
    {
        foreach (var other in (string[])["preset", "layers", "program", "weights"])
        {
            if (reader.Has(other))
                reader.Fault(other, "The layers come from the model in 'from'. Remove one of the two.");
        }
        if (ModelName.Fault(ModelName.Split(from).Name) is not null)
            reader.Fault("from", $"'{from}' is not a model name, such as digits, or a model version, such as digits/3.");
    }

    /// <summary>The same model with the layers of its <see cref="Architecture"/>.</summary>
    internal ModelSpec WithLayers() =>
        this is { Architecture: { } name, Layers: [] } ? this with { Layers = TorchVisionLayers.Of(name) } : this;

    /// <summary>The layers of a ready-made network.</summary>
    internal static IReadOnlyList<LayerSpec> Preset(string name) => name switch
    {
        "logistic" => [Flatten, Linear(null)],
        "mlp" => [Flatten, Linear(128), Relu, Linear(64), Relu, Linear(null)],
        "lenet" =>
        [
            Convolution(6, 5, padding: 2), Relu, Pool, Convolution(16, 5), Relu, Pool,
            Flatten, Linear(120), Relu, Linear(84), Relu, Linear(null),
        ],
        "resnet-small" =>
        [
            Convolution(16, 3, padding: 1, bias: false), new("batch-norm"), Relu,
            Block(16, 1), Relu, Block(32, 2), Relu, Block(64, 2), Relu,
            new("global-average-pool"), Linear(null),
        ],
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "There is no such preset."),
    };

    private static LayerSpec Pool { get; } = new("max-pool") { Kernel = 2, Stride = 2 };

    private static LayerSpec Linear(int? units) => new("linear") { Units = units };

    private static LayerSpec Convolution(int filters, int kernel, int stride = 1, int padding = 0, bool bias = true) =>
        new("conv2d") { Filters = filters, Kernel = kernel, Stride = stride, Padding = padding, Bias = bias };

    private static LayerSpec Block(int filters, int stride) => new("residual")
    {
        Layers =
        [
            Convolution(filters, 3, stride, 1, bias: false), new("batch-norm"), Relu,
            Convolution(filters, 3, 1, 1, bias: false), new("batch-norm"),
        ],
    };
}
