using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>Declares an input for each feature, and encodes it as a <see cref="FeatureEncoder"/> does.</summary>
internal static class OnnxFeatures
{
    /// <summary>The same as <see cref="ScaledEncoder"/>.</summary>
    public static string Scaled(OnnxGraph graph, ModelDocument document) => Encode(graph, document.Data, (feature, index, input) =>
        feature switch
        {
            { Text: { } vocabulary } => [TfIdf(graph, input, vocabulary)],
            { Categories: { } known, Embedding: > 0 } => [graph.Cast(Position(graph, input, known), DataType.Float)],
            { Categories: { Count: > 0 } known, Clips: true } => MeanIfUnknown(graph, OneHot(graph, input, known), known.Count),
            { Categories: { } known } => OneHot(graph, input, known),
            { HasMissing: true } => [Number(graph, input, document, index), graph.Cast(graph.Add("IsNaN", [input]), DataType.Float)],
            _ => [Number(graph, input, document, index)],
        });

    /// <summary>The same as <see cref="TreeEncoder"/>.</summary>
    public static string ForTrees(OnnxGraph graph, DataSpec data) => Encode(graph, data, (feature, _, input) => feature switch
    {
        { Text: not null } => [graph.Cast(input, DataType.Double)],
        { Categories: { } known } => [graph.Cast(Position(graph, input, known), DataType.Double)],
        { HasMissing: true } => [input],
        _ => [Filled(graph, input, feature)],
    });

    private static string Encode(OnnxGraph graph, DataSpec data, Func<FeatureSpec, int, string, string[]> encode)
    {
        // A column that is used twice, such as scaled and one-hot, has one input.
        var inputs = data.Features.DistinctBy(InputOf).ToDictionary(
            InputOf, feature => graph.Input(feature.Column, InputOf(feature).Type, feature.Text is { } text ? [text.Count] : []));
        var parts = new List<string>();
        foreach (var (index, feature) in data.Features.Index())
        {
            var input = inputs[InputOf(feature)];
            parts.AddRange(encode(feature, index, feature.Text is null ? graph.Add("Unsqueeze", [input, graph.Numbers([1L])]) : input));
        }
        return parts.Count == 1 ? parts[0] : graph.Add("Concat", parts, ("axis", 1));
    }

    // ONNX has no operator that hashes strings, so the caller says which terms a text has.
    private static (string Column, DataType Type) InputOf(FeatureSpec feature) => feature switch
    {
        { Text: not null } => (feature.Column, DataType.Bool),
        { Categories: not null } => (feature.Column, DataType.String),
        _ => (feature.Column, DataType.Double),
    };

    private static string Filled(OnnxGraph graph, string input, FeatureSpec feature) =>
        feature.Fill is { } fill ? graph.Add("Where", [graph.Add("IsNaN", [input]), graph.Number(fill), input]) : input;

    private static string Number(OnnxGraph graph, string input, ModelDocument document, int index)
    {
        var feature = document.Data.Features[index];
        var value = Filled(graph, input, feature);
        if (feature is { Clips: true, Min: { } min, Max: { } max })
            value = graph.Add("Min", [graph.Add("Max", [value, graph.Number(min)]), graph.Number(max)]);
        if (feature.OneHot is { } width)
            value = graph.Add("Equal", [value, graph.Numbers([.. Enumerable.Range(0, width).Select(i => (double)i)])]);
        else if (document.Scaling is { Means: [_, ..] means, Deviations: var deviations })
            value = graph.Add("Div", [graph.Add("Sub", [value, graph.Number(means[index])]), graph.Number(deviations[index])]);
        return graph.Cast(value, DataType.Float);
    }

    // Every weight is at least 1, so only a text without terms has a smaller length.
    private static string TfIdf(OnnxGraph graph, string terms, Vocabulary vocabulary)
    {
        var idf = graph.Matrix(vocabulary.Weights().ToArray(), vocabulary.Count);
        var weights = graph.Add("Mul", [graph.Cast(terms, DataType.Float), idf]);
        var length = graph.Add("ReduceL2", [weights, graph.Numbers([1L])]);
        return graph.Add("Div", [weights, graph.Add("Max", [length, graph.Number(1f)])]);
    }

    private static string[] MeanIfUnknown(OnnxGraph graph, string[] oneHot, int known) =>
    [
        graph.Add("Add", [oneHot[0], graph.Add("Mul", [oneHot[1], graph.Number(1f / known)])]),
        graph.Add("Mul", [oneHot[1], graph.Number(0f)]),
    ];

    private static string Position(OnnxGraph graph, string input, IReadOnlyList<string> categories) =>
        graph.Add("ArgMax", [graph.Add("Concat", OneHot(graph, input, categories), ("axis", 1))], ("axis", 1));

    // The columns of the known categories, and one for all others.
    private static string[] OneHot(OnnxGraph graph, string input, IReadOnlyList<string> categories)
    {
        var known = graph.Cast(graph.Add("Equal", [input, graph.Texts(categories)]), DataType.Float);
        return [known, graph.Add("Sub", [graph.Number(1f), graph.Add("ReduceSum", [known, graph.Numbers([1L])])])];
    }
}
