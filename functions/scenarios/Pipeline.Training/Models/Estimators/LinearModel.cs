using System.Numerics.Tensors;

namespace Pipeline.Training;

/// <summary>Ridge or logistic regression. Its coefficients are a row of weights for each input, and a last row of biases.</summary>
internal sealed class LinearModel : Estimator
{
    private const string Tensor = "coefficients";

    private readonly double[] _coefficients;

    /// <exception cref="InvalidDataException">The file is corrupt.</exception>
    public LinearModel(DataSpec data, Scaling scaling, byte[] file)
        : base(data, scaling, new ScaledEncoder(data, scaling))
    {
        if (!SafeTensors.Read(file).TryGetValue(Tensor, out var tensor) || tensor.Values.Length != (Width + 1) * Outputs)
            throw new InvalidDataException($"It has no tensor '{Tensor}' of shape {Width + 1} × {Outputs}.");
        _coefficients = Array.ConvertAll(tensor.Values, value => (double)value);
    }

    public override string Description => $"A linear model with {_coefficients.Length:N0} weights, over {Width:N0} inputs.";

    /// <summary>The model's file.</summary>
    public static byte[] ToBytes(float[] coefficients, int outputs) =>
        SafeTensors.Write([(Tensor, [coefficients.Length / outputs, outputs], coefficients)], new Dictionary<string, string>());

    /// <summary>Writes the scores of one row.</summary>
    public static void ScoreRow(ReadOnlySpan<double> coefficients, SparseMatrix inputs, int row, Span<double> scores)
    {
        var columns = inputs.Columns[inputs.EntriesOf(row)];
        var values = inputs.Values[inputs.EntriesOf(row)];
        if (scores.Length == 1)
        {
            var sum = coefficients[^1];
            for (var i = 0; i < columns.Length; i++)
                sum += coefficients[columns[i]] * values[i];
            scores[0] = sum;
            return;
        }
        coefficients[^scores.Length..].CopyTo(scores);
        for (var i = 0; i < columns.Length; i++)
            TensorPrimitives.MultiplyAdd(coefficients.Slice(columns[i] * scores.Length, scores.Length), values[i], scores, scores);
    }

    public override string Write(OnnxGraph graph, ModelDocument document)
    {
        var values = Array.ConvertAll(_coefficients, value => (float)value);
        return graph.Add("Gemm",
            [OnnxFeatures.Scaled(graph, document), graph.Matrix(values[..^Outputs], Outputs), graph.Matrix(values[^Outputs..], Outputs)]);
    }

    protected override void Score(SparseMatrix inputs, int rows, Span<double> scores)
    {
        for (var row = 0; row < rows; row++)
            ScoreRow(_coefficients, inputs, row, scores.Slice(row * Outputs, Outputs));
    }
}
