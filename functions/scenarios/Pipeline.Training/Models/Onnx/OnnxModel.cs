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
        var inputs = document.Data.Image is { } image ? Pixels(graph, image) : OnnxFeatures.Scaled(graph, document);
        return Finish(graph, document, network.Write(graph, inputs));
    }

    /// <summary>Trees or a linear model as a file.</summary>
    public static byte[] Write(ModelDocument document, Estimator estimator)
    {
        var graph = new OnnxGraph(null, [], []);
        var hasLogOdds = document.Classifies() && estimator.Outputs == 1;
        return Finish(graph, hasLogOdds ? document with { Loss = "bce" } : document, estimator.Write(graph, document));
    }

    private static byte[] Finish(OnnxGraph graph, ModelDocument document, string output)
    {
        var label = document.Data.Label;
        var metadata = new Dictionary<string, string> { ["model"] = document.Name, ["version"] = document.Version.ToString(CultureInfo.InvariantCulture), ["label"] = label.Column };
        foreach (var feature in document.Data.Features.Where(feature => feature.Text is not null))
            metadata[$"terms:{feature.Column}"] = JsonSerializer.Serialize(feature.Text!.TermHashes());
        // The graph takes decoded pixels, so its caller must do this.
        if (document.Data.Image?.Preprocessing is { } steps)
            metadata["preprocessing"] = JsonSerializer.Serialize(new { exif = steps.Exif, resize = steps.Resize });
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
        var biased = document.Threshold is { } threshold ? graph.Add("Add", [scores, graph.Numbers(threshold.Bias())]) : scores;
        var best = graph.Add("ArgMax", [biased], ("axis", 1), ("keepdims", 0));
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
        pixels = graph.Add("Mul", [pixels, graph.Number(1 / 255f)]);
        if (image.Preprocessing is { } steps && steps.Normalizes())
        {
            var channels = Enumerable.Range(0, image.Channels).ToArray();
            pixels = graph.Add("Sub", [pixels, graph.Numbers(Array.ConvertAll(channels, steps.MeanOf))]);
            pixels = graph.Add("Div", [pixels, graph.Numbers(Array.ConvertAll(channels, steps.StdOf))]);
        }
        return graph.Add("Transpose", [pixels], ("perm", s_channelsFirst));
    }
}
