using System.Text.Json.Serialization;

namespace Pipeline.Training;

/// <summary>A layer of a network. Which fields apply depends on its type.</summary>
/// <param name="Type">One of <see cref="Types"/>.</param>
public sealed record LayerSpec(string Type)
{
    /// <summary>The types of layers.</summary>
    public static IReadOnlyList<string> Types { get; } =
    [
        "linear", "conv2d", "max-pool", "average-pool", "global-average-pool", "batch-norm", "layer-norm", "dropout", "flatten", "residual",
        "relu", "relu6", "leaky-relu", "gelu", "silu", "tanh", "sigmoid",
    ];

    /// <summary>Outputs of a <c>linear</c> layer; null for as many as the loss needs.</summary>
    public int? Units { get; init; }

    /// <summary>Output channels of a <c>conv2d</c> layer.</summary>
    public int Filters { get; init; }

    /// <summary>Kernel size of a <c>conv2d</c> layer (default 3) or a pooling layer (default 2).</summary>
    public int Kernel { get; init; }

    /// <summary>The stride; default 1 for <c>conv2d</c>, the kernel size for pooling.</summary>
    public int Stride { get; init; }

    /// <summary>Padding of a <c>conv2d</c> or pooling layer; default 0.</summary>
    public int Padding { get; init; }

    /// <summary>Whether a <c>linear</c> or <c>conv2d</c> layer adds a bias; default true.</summary>
    public bool Bias { get; init; } = true;

    /// <summary>The rate of a <c>dropout</c> layer; default 0.5.</summary>
    public double Rate { get; init; }

    /// <summary>The layers of a <c>residual</c> block, whose output is added to its input.</summary>
    public IReadOnlyList<LayerSpec> Layers { get; init; } = [];

    /// <summary>What a <c>residual</c> block does to its input before adding it; null for a projection where one is needed.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<LayerSpec>? Shortcut { get; init; }

    /// <summary>The groups of a convolution's channels; null for one.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal int? Groups { get; init; }

    /// <summary>What the names of its tensors start with; null for its position.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal string? Name { get; init; }

    internal static class Fields
    {
        public static readonly SpecTable Table = new() { Definition = "layer" };
        public static readonly SpecField<string?> Type = Table.Choice("type", Types, "The layer's type.", required: true);

        private static readonly SpecTable Linear = Table.When(Type, "linear");
        public static readonly SpecField<int?> Units = Linear.Integer("units", 1, 100_000, "Number of outputs; by default as many as the loss needs.");
        public static readonly SpecField<bool> Bias = Linear.Flag("bias", true, "Whether a bias is added.");

        private static readonly SpecTable Convolution = Table.When(Type, "conv2d");
        public static readonly SpecField<int?> Filters = Convolution.Integer("filters", 1, 4_096, "Output channels.", required: true);
        public static readonly SpecField<int> Kernel = Convolution.Integer("kernel", 1, 31, 3, "Kernel size.");
        public static readonly SpecField<int> Stride = Convolution.Integer("stride", 1, 16, 1, "The stride.");
        public static readonly SpecField<int> Padding = Convolution.Integer("padding", 0, 15, 0, "Zero padding on each side.");
        public static readonly SpecField<bool> ConvolutionBias = Convolution.Flag("bias", true, "Whether a bias is added.");

        private static readonly SpecTable Pooling = Table.When(Type, "max-pool", "average-pool");
        public static readonly SpecField<int> PoolingKernel = Pooling.Integer("kernel", 1, 31, 2, "Kernel size.");
        public static readonly SpecField<int?> PoolingStride = Pooling.Integer("stride", 1, 16, "The stride; the kernel size by default.");
        public static readonly SpecField<int> PoolingPadding = Pooling.Integer("padding", 0, 15, 0, "Padding, up to half the kernel size.");

        public static readonly SpecField<double> Rate = Table.When(Type, "dropout").Number("rate", 0, 0.95, 0.5, "The dropout rate.");

        private static readonly SpecTable s_residual = Table.When(Type, "residual");
        public static readonly SpecField<IReadOnlyList<SpecReader>> Layers = In(s_residual, required: true);
        public static readonly SpecField<IReadOnlyList<SpecReader>> Shortcut = s_residual.Sections("shortcut", Table,
            "Layers for the input before it is added; by default a projection, if the shapes differ.", maxCount: 200, shorthand: "type");

        /// <summary>Declares a field that holds layers.</summary>
        public static SpecField<IReadOnlyList<SpecReader>> In(SpecTable table, bool required) =>
            table.Sections("layers", Table, "The layers, first to last.", maxCount: 200, required, shorthand: "type");
    }

    internal static IReadOnlyList<LayerSpec> ReadAll(IReadOnlyList<SpecReader> sections, int depth = 0)
    {
        Nesting.EnsureStack();
        var layers = new List<LayerSpec>();
        foreach (var section in sections)
        {
            if (Read(section, depth) is { } layer)
                layers.Add(layer);
            section.End();
        }
        return layers;
    }

    private static LayerSpec? Read(SpecReader reader, int depth)
    {
        if (reader.Read(Fields.Type) is not { } type)
            return null;
        var layer = new LayerSpec(type);
        switch (type)
        {
            case "linear":
                return layer with { Units = reader.Read(Fields.Units), Bias = reader.Read(Fields.Bias) };
            case "conv2d":
                return layer with
                {
                    Filters = reader.Read(Fields.Filters) ?? 1,
                    Kernel = reader.Read(Fields.Kernel),
                    Stride = reader.Read(Fields.Stride),
                    Padding = reader.Read(Fields.Padding),
                    Bias = reader.Read(Fields.ConvolutionBias),
                };
            case "max-pool" or "average-pool":
                var kernel = reader.Read(Fields.PoolingKernel);
                var padding = reader.Read(Fields.PoolingPadding);
                if (2 * padding > kernel)
                    reader.Fault("padding", $"Must be at most half the kernel size, {kernel / 2}; got {padding}.");
                return layer with { Kernel = kernel, Stride = reader.Read(Fields.PoolingStride) ?? kernel, Padding = padding };
            case "dropout":
                return layer with { Rate = reader.Read(Fields.Rate) };
            case "residual" when depth == 4:
                reader.Fault(null, "Residual blocks can be nested at most 4 deep.");
                break;
            case "residual":
                return layer with
                {
                    Layers = ReadAll(reader.Read(Fields.Layers), depth + 1),
                    Shortcut = ReadAll(reader.Read(Fields.Shortcut), depth + 1) is { Count: > 0 } shortcut ? shortcut : null,
                };
        }
        return layer;
    }
}
