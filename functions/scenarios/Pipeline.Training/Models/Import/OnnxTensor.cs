using Onnx;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>An input or output of an ONNX model.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The type of its elements.</param>
/// <param name="Shape">Its dimensions; 0 for a dynamic one.</param>
internal sealed record OnnxTensor(string Name, DataType Type, IReadOnlyList<long> Shape)
{
    /// <summary>Whether it holds one or more scalar columns.</summary>
    public bool IsColumns => Shape is [>= 0] or [>= 0, > 0 and <= DataSpec.MaxFeatures]
        && Type is DataType.Float or DataType.Double or DataType.Int64 or DataType.Int32 or DataType.Bool or DataType.String;

    public bool IsImage => Type == DataType.Float && (IsChannelsLast || Shape is [>= 0, 1 or 3, > 0 and <= 1024, > 0 and <= 1024]);

    /// <summary>Whether it has the layout of Keras, in which the channels of a pixel follow each other.</summary>
    public bool IsChannelsLast => Shape is [>= 0, > 3 and <= 1024, > 0 and <= 1024, 1 or 3];

    /// <summary>The number of elements per row; 0 if it is not known.</summary>
    public int Width => Shape.Count == 0 ? 0 : (int)Math.Clamp(Shape.Skip(1).Aggregate(1.0, (a, b) => a * b), 0, int.MaxValue);

    /// <summary>The SQL type of the columns that it takes.</summary>
    public string SqlType => Type switch
    {
        DataType.String => "VARCHAR",
        DataType.Int64 => "BIGINT",
        DataType.Int32 => "INTEGER",
        DataType.Bool => "BOOLEAN",
        _ => "DOUBLE",
    };

    public static OnnxTensor Of(ValueInfoProto value) => new(
        value.Name,
        (DataType)(value.Type?.TensorType?.ElemType ?? 0),
        [.. value.Type?.TensorType?.Shape?.Dim.Select(dimension => Math.Max(0, dimension.DimValue)) ?? []]);

    public ImageSpec ToImage(string column) => IsChannelsLast
        ? new ImageSpec(column, (int)Shape[2], (int)Shape[1], (int)Shape[3])
        : new ImageSpec(column, (int)Shape[3], (int)Shape[2], (int)Shape[1]);

    public override string ToString() => $"'{Name}' ({Type} [{string.Join(", ", Shape.Select(size => size == 0 ? "?" : $"{size}"))}])";
}
