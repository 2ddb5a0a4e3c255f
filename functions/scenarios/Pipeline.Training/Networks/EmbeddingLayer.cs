using static TorchSharp.torch;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>Replaces the inputs that are category numbers with learnt vectors, which follow the other inputs.</summary>
/// <param name="width">The number of inputs.</param>
/// <param name="tables">Each embedding with the number of its weight tensor.</param>
internal sealed class EmbeddingLayer(int width, IReadOnlyList<(EmbeddingSpec Spec, int Weight)> tables) : Layer(Owner)
{
    /// <summary>What the names of its tensors start with.</summary>
    public const string Owner = "embedding";

    private readonly long[] _others = [.. Enumerable.Range(0, width).Except(tables.Select(t => t.Spec.Input)).Select(i => (long)i)];

    public override Tensor Forward(Tensor input, Pass pass)
    {
        var parts = tables.Select(t => pass.Weights[t.Weight].index_select(0, input.select(1, t.Spec.Input).to(ScalarType.Int64)));
        return cat([.. _others.Length == 0 ? parts : parts.Prepend(input.index_select(1, tensor(_others, device: input.device)))], 1);
    }

    public override string Write(OnnxGraph graph, string input)
    {
        var parts = tables.Select(t =>
            graph.Add("Gather", [graph.Weight(t.Weight), graph.Cast(Pick(graph.Number<long>(t.Spec.Input)), DataType.Int64)]));
        return graph.Add("Concat", [.. _others.Length == 0 ? parts : parts.Prepend(Pick(graph.Numbers(_others)))], ("axis", 1));

        string Pick(string positions) => graph.Add("Gather", [input, positions], ("axis", 1));
    }
}
