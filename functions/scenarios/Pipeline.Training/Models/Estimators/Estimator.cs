namespace Pipeline.Training;

/// <summary>A trained model that is not a network: trees or a linear model. It predicts without any native library.</summary>
internal abstract class Estimator(DataSpec data, Scaling scaling, FeatureEncoder encoder)
{
    private const int BatchRows = 256;

    /// <summary>Its size, in a sentence for the model card.</summary>
    public abstract string Description { get; }

    /// <inheritdoc cref="OutputsFor"/>
    public int Outputs { get; } = OutputsFor(data.Label.Classes.Count);

    /// <summary>The number of inputs.</summary>
    protected int Width { get; } = encoder.Width;

    /// <summary>The number of scores of a row. Two classes have one: the log odds of the second.</summary>
    public static int OutputsFor(int classes) => classes > 2 ? classes : 1;

    /// <summary>Reads a model's file.</summary>
    /// <exception cref="InvalidDataException">It is corrupt.</exception>
    public static Estimator Read(ModelSpec model, DataSpec data, Scaling scaling, byte[] file) =>
        model.Algorithm == Algorithms.Trees ? new TreeEnsemble(data, scaling, file) : new LinearModel(data, scaling, file);

    /// <summary>Converts scores and scaled labels.</summary>
    public static Predictions ToPredictions(int classes, float[] targets, float[] scores, Scaling scaling, double loss)
    {
        var kind = classes switch
        {
            0 => "mse",
            2 => "bce",
            _ => "cross-entropy",
        };
        return Predictions.Of(kind, OutputsFor(classes), targets, scores, scaling, loss);
    }

    public Predictions Predict(Samples samples, CancellationToken cancellationToken)
    {
        var scores = new double[samples.Count * Outputs];
        var inputs = new SparseMatrix();
        for (var first = 0; first < samples.Count; first += BatchRows)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var rows = Math.Min(BatchRows, samples.Count - first);
            inputs.Clear();
            for (var row = 0; row < rows; row++)
                encoder.Encode(samples, first + row, inputs);
            Score(inputs, rows, scores.AsSpan(first * Outputs, rows * Outputs));
        }
        return ToPredictions(data.Label.Classes.Count, new float[samples.Count], Array.ConvertAll(scores, s => (float)s), scaling, 0);
    }

    /// <summary>Adds the inputs and the model to a graph, and returns the name of the scores.</summary>
    public abstract string Write(OnnxGraph graph, ModelDocument document);

    /// <summary>Writes the scores of each row into zeros.</summary>
    protected abstract void Score(SparseMatrix inputs, int rows, Span<double> scores);
}
