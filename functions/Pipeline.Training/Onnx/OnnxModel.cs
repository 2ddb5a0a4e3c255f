using System.Globalization;
using System.Text.Json;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>Writes models for ONNX Runtime and all else that reads ONNX. Scaling and one-hot encoding are part of the graph: it takes what the
/// dataset holds, an input for each feature, and says what <c>predict</c> says.</summary>
internal static class OnnxModel
{
    private static readonly int[] s_channelsFirst = [0, 3, 1, 2];

    /// <summary>The model as a file.</summary>
    /// <param name="document">What it is.</param>
    /// <param name="network">Its network.</param>
    /// <param name="weights">The values of the weights.</param>
    /// <param name="buffers">The values of the buffers.</param>
    public static byte[] Write(ModelDocument document, Network network, float[] weights, float[] buffers)
    {
        var graph = new OnnxGraph(network, weights, buffers);
        var output = network.Write(graph, document.Data.Image is { } image ? Pixels(graph, image) : Features(graph, document));
        var label = document.Data.Label;
        var metadata = new Dictionary<string, string> { ["model"] = document.Name, ["version"] = document.Version.ToString(CultureInfo.InvariantCulture), ["label"] = label.Column };
        if (document.Classifies())
        {
            metadata["classes"] = JsonSerializer.Serialize(label.Classes);
            Classes(graph, document, output);
        }
        else
        {
            // From here on in 64 bits, as large quantities that lie close together would be one.
            var quantity = graph.Cast(graph.Add("Reshape", [output, graph.Numbers([-1L])]), DataType.Double);
            var scaled = graph.Add("Mul", [quantity, graph.Number(document.Scaling.LabelDeviation)]);
            graph.Output("value", graph.Add("Add", [scaled, graph.Number(document.Scaling.LabelMean)]), DataType.Double);
        }
        return graph.ToBytes(document.Classifies() ? $"Predicts the class of {label.Column}." : $"Predicts {label.Column}.", metadata);
    }

    private static void Classes(OnnxGraph graph, ModelDocument document, string scores)
    {
        // One score that speaks for the second class is two that speak for either.
        if (document.Loss == "bce")
            scores = graph.Add("Concat", [graph.Add("Mul", [scores, graph.Number(-0.5f)]), graph.Add("Mul", [scores, graph.Number(0.5f)])], ("axis", 1));
        var label = document.Data.Label;
        var best = graph.Add("ArgMax", [scores], ("axis", 1), ("keepdims", 0));
        if (label.IsText)
            graph.Output("label", graph.Add("Gather", [graph.Texts(label.Classes), best]), DataType.String);
        else
            graph.Output("label", graph.Add("Gather", [graph.Numbers([.. label.Classes.Select(Number)]), best]), DataType.Int64);
        graph.Output("probabilities", graph.Add("Softmax", [scores], ("axis", 1)), DataType.Float, label.Classes.Count);

        static long Number(string name) => long.Parse(name, CultureInfo.InvariantCulture);
    }

    // Bytes as images are read: row by row, the channels of a pixel side by side.
    private static string Pixels(OnnxGraph graph, ImageSpec image)
    {
        var pixels = graph.Cast(graph.Input(image.Column, DataType.Uint8, image.Height, image.Width, image.Channels), DataType.Float);
        return graph.Add("Transpose", [graph.Add("Mul", [pixels, graph.Number(1 / 255f)])], ("perm", s_channelsFirst));
    }

    private static string Features(OnnxGraph graph, ModelDocument document)
    {
        var (features, scaling) = (document.Data.Features, document.Scaling);
        // Of a column that is there twice, scaled and one-hot, there is one input.
        var inputs = features.Select(InputOf).Distinct().ToDictionary(input => input, input => graph.Input(input.Column, input.Type));
        var parts = new List<string>();
        foreach (var (index, feature) in features.Index())
        {
            var value = graph.Add("Unsqueeze", [inputs[InputOf(feature)], graph.Numbers([1L])]);
            if (feature.Categories is { } categories)
            {
                var encoded = Categories(graph, value, categories);
                parts.AddRange(feature.Embedding > 0 ? [Position(graph, encoded)]
                    : feature.Clips && categories.Count > 0 ? Spread(graph, [.. encoded], categories.Count) : encoded);
                continue;
            }
            if (feature.Fill is { } fill)
                value = graph.Add("Where", [graph.Add("IsNaN", [value]), graph.Number(fill), value]);
            if (feature is { Clips: true, Min: { } min, Max: { } max })
                value = graph.Add("Min", [graph.Add("Max", [value, graph.Number(min)]), graph.Number(max)]);
            if (feature.OneHot is { } width)
                value = graph.Add("Equal", [value, graph.Numbers([.. Enumerable.Range(0, width).Select(i => (double)i)])]);
            else if (scaling.Means.Count > 0)
                value = graph.Add("Div", [graph.Add("Sub", [value, graph.Number(scaling.Means[index])]), graph.Number(scaling.Deviations[index])]);
            parts.Add(graph.Cast(value, DataType.Float));
        }
        return parts.Count == 1 ? parts[0] : graph.Add("Concat", parts, ("axis", 1));
    }

    private static (string Column, DataType Type) InputOf(FeatureSpec feature) => (feature.Column, feature.Categories is null ? DataType.Double : DataType.String);

    // The input for all other values is shared among the known ones.
    private static IEnumerable<string> Spread(OnnxGraph graph, string[] oneHot, int known) =>
    [
        graph.Add("Add", [oneHot[0], graph.Add("Mul", [oneHot[1], graph.Number(1f / known)])]),
        graph.Add("Mul", [oneHot[1], graph.Number(0f)]),
    ];

    // Which of the one-hot inputs is set.
    private static string Position(OnnxGraph graph, IEnumerable<string> oneHot) =>
        graph.Cast(graph.Add("ArgMax", [graph.Add("Concat", [.. oneHot], ("axis", 1))], ("axis", 1)), DataType.Float);

    // An input for each text, and one for all others.
    private static IEnumerable<string> Categories(OnnxGraph graph, string value, IReadOnlyList<string> categories)
    {
        var known = graph.Cast(graph.Add("Equal", [value, graph.Texts(categories)]), DataType.Float);
        yield return known;
        yield return graph.Add("Sub", [graph.Number(1f), graph.Add("ReduceSum", [known, graph.Numbers([1L])])]);
    }
}
