using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Onnx;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>The inputs and outputs of an ONNX model from another library, as far as predictions need them.</summary>
internal sealed class ImportedGraph
{
    private const int MaxBatch = 4096;

    private readonly ModelProto _model;

    /// <exception cref="InvalidDataException">It is no ONNX model, or one that cannot score rows.</exception>
    public ImportedGraph(byte[] file)
    {
        _model = Parse(file);
        var graph = _model.Graph;
        Labels = ReadLabels();
        UnzipProbabilities();
        var constants = graph.Initializer.Select(tensor => tensor.Name).ToHashSet();
        Inputs = [.. graph.Input.Where(input => !constants.Contains(input.Name)).Select(OnnxTensor.Of)];
        if (Inputs.Count == 0)
            throw new InvalidDataException("The model has no input.");
        if (Inputs.FirstOrDefault(input => !input.IsColumns && !(input.IsImage && Inputs.Count == 1)) is { } wrong)
        {
            throw new InvalidDataException($"The input {wrong} is not supported. Inputs must be numbers or strings of the shape [rows] or "
                + "[rows, features], or one float image of the shape [rows, channels, height, width] or with channels last.");
        }
        if (Inputs.Select(input => input.Shape[0]).Distinct().ToList() is not [<= MaxBatch])
            throw new InvalidDataException("The model has a fixed number of rows. Export it with a dynamic first dimension.");

        var outputs = graph.Output.Where(output => output.Type?.TensorType is not null).Select(OnnxTensor.Of).ToList();
        Label = outputs.Find(output => output.Type is DataType.Int64 or DataType.String);
        Scores = outputs.Find(output => output.Type is DataType.Float or DataType.Double)
            ?? throw new InvalidDataException("The model has no float output with values, scores or probabilities.");
        if (Scores.Shape.Count > 2)
            throw new InvalidDataException($"The output {Scores} is not supported. Its shape must be [rows] or [rows, classes].");
        HasLogits = Label is null && Producer(Scores.Name) is not ("Softmax" or "Sigmoid");
    }

    public IReadOnlyList<OnnxTensor> Inputs { get; }

    /// <summary>The output with the predicted class; null if there is none.</summary>
    public OnnxTensor? Label { get; }

    /// <summary>The output with the value, or with a score for each class.</summary>
    public OnnxTensor Scores { get; }

    /// <summary>The classes as the model names them; null if it does not.</summary>
    public IReadOnlyList<string>? Labels { get; }

    /// <summary>Whether class scores become probabilities by softmax.</summary>
    public bool HasLogits { get; }

    /// <summary>Whether the model replaces NaN itself, so that missing numbers can be passed to it.</summary>
    public bool Imputes => _model.Graph.Node.Any(node => node.OpType is "Imputer" or "IsNaN");

    public string Software => $"{_model.ProducerName} {_model.ProducerVersion}".Trim();

    /// <summary>The model for ONNX Runtime.</summary>
    public byte[] ToBytes() => _model.ToByteArray();

    private static ModelProto Parse(byte[] file)
    {
        ModelProto? model = null;
        try
        {
            model = ModelProto.Parser.ParseFrom(file);
        }
        catch (InvalidProtocolBufferException)
        {
            // Reported below.
        }
        if (model?.Graph is null)
            throw new InvalidDataException("The file is not an ONNX model. Export the model with torch.onnx.export or skl2onnx.");
        // ONNX Runtime would read such weights from the server's disk.
        return HasExternalData(model)
            ? throw new InvalidDataException("The model keeps weights in another file. Export it as one file (external_data=False).")
            : model;
    }

    private static bool HasExternalData(object? value)
    {
        Nesting.EnsureStack();
        return value switch
        {
            TensorProto tensor => tensor.DataLocation == TensorProto.Types.DataLocation.External || tensor.ExternalData.Count > 0,
            IMessage message => message.Descriptor.Fields.InDeclarationOrder()
                .Any(field => field.FieldType == FieldType.Message && HasExternalData(field.Accessor.GetValue(message))),
            IEnumerable items => items.Cast<object>().Any(HasExternalData),
            _ => false,
        };
    }

    private List<string>? ReadLabels()
    {
        var graph = _model.Graph;
        if (graph.Node.SelectMany(node => node.Attribute).LastOrDefault(a => a.Name.StartsWith("classlabels_", StringComparison.Ordinal)
            && a.Strings.Count + a.Ints.Count > 0) is { } labels)
        {
            return Names(labels.Strings, labels.Ints);
        }
        // skl2onnx keeps them here for models without a classifier operator, and Pipeline's own export in the metadata.
        if (graph.Initializer.FirstOrDefault(tensor => tensor is { Name: "classes", RawData.IsEmpty: true }) is { } classes)
            return Names(classes.StringData, classes.Int64Data.Concat(classes.Int32Data.Select(number => (long)number)));
        try
        {
            return _model.MetadataProps.FirstOrDefault(entry => entry.Key == "classes") is { } entry
                ? JsonSerializer.Deserialize<List<JsonElement>>(entry.Value)?.ConvertAll(name => name.ToString())
                : null;
        }
        catch (JsonException)
        {
            return null;
        }

        static List<string> Names(IEnumerable<ByteString> strings, IEnumerable<long> numbers) =>
            [.. strings.Select(name => name.ToStringUtf8()), .. numbers.Select(number => number.ToString(CultureInfo.InvariantCulture))];
    }

    // By default skl2onnx outputs a map for each row. The tensor that it is made from is faster to read.
    private void UnzipProbabilities()
    {
        var graph = _model.Graph;
        foreach (var node in graph.Node.Where(node => node is { OpType: "ZipMap", Output.Count: 1 }))
        {
            if (graph.Output.FirstOrDefault(output => output.Name == node.Output[0]) is not { } output)
                continue;
            (node.OpType, node.Domain) = ("Identity", "");
            node.Attribute.Clear();
            output.Type = new TypeProto { TensorType = new TypeProto.Types.Tensor { ElemType = (int)DataType.Float } };
            if (!_model.OpsetImport.Any(opset => opset.Domain is "" or "ai.onnx"))
                _model.OpsetImport.Add(new OperatorSetIdProto { Domain = "", Version = 13 });
        }
    }

    // The last operator before an output that changes values.
    private string? Producer(string name)
    {
        foreach (var node in _model.Graph.Node.Reverse())
        {
            if (!node.Output.Contains(name))
                continue;
            if (node is not { OpType: "Identity" or "Cast" or "Reshape" or "Squeeze" or "Flatten", Input: [var source, ..] })
                return node.OpType;
            name = source;
        }
        return null;
    }
}
