using System.Globalization;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Onnx;
using AttributeType = Onnx.AttributeProto.Types.AttributeType;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>An ONNX graph that is being written: inputs first, then what is made of them, then outputs. All that it names is named once.</summary>
/// <param name="network">Whose weights it may use; null for an estimator.</param>
/// <param name="weights">Their values.</param>
/// <param name="buffers">The values of its buffers.</param>
internal sealed class OnnxGraph(Network? network, float[] weights, float[] buffers)
{
    // The first set of operators that compares texts. ONNX Runtime has it since version 1.16.
    private const int Operators = 19;
    private const int Format = 9;

    // The first version of the classical operators with 64-bit thresholds.
    private const string MachineLearning = "ai.onnx.ml";
    private const int MachineLearningOperators = 3;

    private const string Rows = "rows";

    private readonly GraphProto _graph = new() { Name = "model" };
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<object, string> _constants = [];

    /// <summary>Declares an input, and gives its name.</summary>
    /// <param name="name">The name.</param>
    /// <param name="type">What it holds.</param>
    /// <param name="shape">What it holds of each row.</param>
    public string Input(string name, DataType type, params IEnumerable<int> shape)
    {
        name = Unique(name);
        _graph.Input.Add(Value(name, type, shape));
        return name;
    }

    /// <summary>Declares an output.</summary>
    /// <param name="name">The name; with an underscore where an input has it.</param>
    /// <param name="value">What comes out.</param>
    /// <param name="type">What it holds.</param>
    /// <param name="shape">What it holds of each row.</param>
    public void Output(string name, string value, DataType type, params IEnumerable<int> shape)
    {
        name = Unique(name);
        _graph.Node.Add(new NodeProto { Name = $"/{name}", OpType = "Identity", Input = { value }, Output = { name } });
        _graph.Output.Add(Value(name, type, shape));
    }

    /// <summary>Adds an operation, and names what comes out.</summary>
    public string Add(string operation, IEnumerable<string> inputs, params IEnumerable<(string Name, object Value)> attributes)
    {
        var output = Unique(string.Create(CultureInfo.InvariantCulture, $"/{_graph.Node.Count}/{operation}"));
        _graph.Node.Add(new NodeProto { Name = output, OpType = operation, Input = { inputs }, Output = { output }, Attribute = { attributes.Select(Attribute) } });
        return output;
    }

    /// <summary>The same for an operator of classical machine learning.</summary>
    public string AddMachineLearning(string operation, string input, params IEnumerable<(string Name, object Value)> attributes)
    {
        var output = Add(operation, [input], attributes);
        _graph.Node[^1].Domain = MachineLearning;
        return output;
    }

    /// <summary>A matrix, from its rows.</summary>
    public string Matrix(float[] values, int columns) => Constant<float>(values, [values.Length / columns, columns], values);

    /// <summary>Adds a change of type.</summary>
    public string Cast(string input, DataType type) => Add("Cast", [input], ("to", (int)type));

    /// <summary>A weight tensor of the network.</summary>
    public string Weight(int index) => Slot(network!.Weights[index], weights);

    /// <summary>The same where there may be none.</summary>
    public IEnumerable<string> Weights(int? index) => index is { } number ? [Weight(number)] : [];

    /// <summary>A buffer of the network.</summary>
    public string Buffer(int index) => Slot(network!.Buffers[index], buffers);

    /// <summary>A single number.</summary>
    public string Number<T>(T value)
        where T : unmanaged => Constant(value, [], [value]);

    /// <summary>Some numbers in a row.</summary>
    public string Numbers<T>(T[] values)
        where T : unmanaged => Constant(string.Join(' ', values.Select(v => $"{v.GetType().Name}{v}")), [values.Length], values);

    /// <summary>Some texts in a row.</summary>
    public string Texts(IReadOnlyList<string> values)
    {
        var name = Unique(string.Create(CultureInfo.InvariantCulture, $"/texts/{_graph.Initializer.Count}"));
        _graph.Initializer.Add(new TensorProto { Name = name, DataType = (int)DataType.String, Dims = { values.Count }, StringData = { values.Select(ByteString.CopyFromUtf8) } });
        return name;
    }

    /// <summary>The model as a file.</summary>
    /// <param name="about">What it is, for people.</param>
    /// <param name="metadata">What else there is to know.</param>
    public byte[] ToBytes(string about, IReadOnlyDictionary<string, string> metadata) => new ModelProto
    {
        IrVersion = Format,
        ProducerName = "Pipeline",
        DocString = about,
        OpsetImport = { _graph.Node.Select(node => node.Domain).Distinct().Select(OperatorSet) },
        MetadataProps = { metadata.Select(m => new StringStringEntryProto { Key = m.Key, Value = m.Value }) },
        Graph = _graph,
    }.ToByteArray();

    private static OperatorSetIdProto OperatorSet(string domain) =>
        new() { Domain = domain, Version = domain == MachineLearning ? MachineLearningOperators : Operators };

    private string Slot(TensorSlot slot, float[] values) => Constant(slot, slot.Shape, values.AsSpan(slot.Offset, slot.Length), slot.Name);

    private string Constant<T>(object key, IEnumerable<long> shape, ReadOnlySpan<T> values, string? name = null)
        where T : unmanaged
    {
        if (_constants.TryGetValue(key, out var known))
            return known;
        name = Unique(name ?? string.Create(CultureInfo.InvariantCulture, $"/constants/{_constants.Count}"));
        var type = default(T) switch
        {
            float => DataType.Float,
            double => DataType.Double,
            long => DataType.Int64,
            _ => throw new NotSupportedException($"Unsupported constant type {typeof(T)}."),
        };
        _graph.Initializer.Add(new TensorProto { Name = name, DataType = (int)type, Dims = { shape }, RawData = ByteString.CopyFrom(MemoryMarshal.AsBytes(values)) });
        return _constants[key] = name;
    }

    // All values of a graph share one set of names, and inputs are called what a column is.
    private string Unique(string name)
    {
        while (!_names.Add(name))
            name += "_";
        return name;
    }

    private static ValueInfoProto Value(string name, DataType type, IEnumerable<int> shape)
    {
        var sizes = shape.Select(size => new TensorShapeProto.Types.Dimension { DimValue = size }).Prepend(new TensorShapeProto.Types.Dimension { DimParam = Rows });
        return new ValueInfoProto { Name = name, Type = new TypeProto { TensorType = new TypeProto.Types.Tensor { ElemType = (int)type, Shape = new TensorShapeProto { Dim = { sizes } } } } };
    }

    private static AttributeProto Attribute((string Name, object Value) attribute) => attribute.Value switch
    {
        int number => new AttributeProto { Name = attribute.Name, Type = AttributeType.Int, I = number },
        float number => new AttributeProto { Name = attribute.Name, Type = AttributeType.Float, F = number },
        int[] numbers => new AttributeProto { Name = attribute.Name, Type = AttributeType.Ints, Ints = { numbers.Select(n => (long)n) } },
        string[] texts => new()
        {
            Name = attribute.Name,
            Type = AttributeType.Strings,
            Strings = { texts.Select(ByteString.CopyFromUtf8) },
        },
        double[] numbers => new()
        {
            Name = attribute.Name,
            Type = AttributeType.Tensor,
            T = new TensorProto { DataType = (int)DataType.Double, Dims = { numbers.Length }, DoubleData = { numbers } },
        },
        _ => throw new NotSupportedException($"Unsupported attribute type {attribute.Value.GetType()}."),
    };
}
