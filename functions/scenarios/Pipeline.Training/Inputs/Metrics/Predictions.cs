using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>What a network said of validation samples, beside what was right.</summary>
/// <param name="Outputs">How many numbers it gave for each.</param>
/// <param name="Labels">The labels: the number of the class, or the quantity in its own unit, from <see cref="Origin"/>.</param>
/// <param name="Values">The numbers, sample by sample: a score for each class, or the quantity in its own unit, from <see cref="Origin"/>.</param>
/// <param name="Loss">The sum of the losses.</param>
internal sealed record Predictions(int Outputs, float[] Labels, float[] Values, double Loss)
{
    public int Count => Labels.Length;

    /// <summary>What quantities count from. In 32 bits, large ones that lie close together, such as times in seconds, would be one.</summary>
    public double Origin { get; init; }

    /// <summary>The class that a threshold or an imported model chose for each sample, 0 in a regression, or -1 for none.</summary>
    public int[]? Chosen { get; init; }

    /// <summary>The quantity that the network gives for a sample.</summary>
    public double QuantityOf(int sample) => Origin + Values[sample];

    /// <summary>The same with the true labels of the samples that they are for.</summary>
    public Predictions WithLabelsOf(Samples samples) => this with { Labels = [.. samples.Labels.Select(label => (float)(label - Origin))] };

    /// <summary>The scores of a sample's classes.</summary>
    public ReadOnlySpan<float> Of(int sample) => Values.AsSpan(sample * Outputs, Outputs);

    /// <summary>The class with the highest score.</summary>
    public int ClassOf(int sample) => Chosen?[sample] ?? System.Numerics.Tensors.TensorPrimitives.IndexOfMax(Of(sample));

    /// <summary>How sure the network is of each class: what is given to scores by softmax.</summary>
    public double[] Shares(int sample)
    {
        var scores = Of(sample).ToArray();
        var most = scores.Max();
        var powers = Array.ConvertAll(scores, s => Math.Exp(s - most));
        var sum = powers.Sum();
        return Array.ConvertAll(powers, p => p / sum);
    }

    /// <summary>How sure the network is of one class.</summary>
    public double ShareOf(int sample, int label)
    {
        var scores = Of(sample);
        var (most, sum) = (scores[ClassOf(sample)], 0.0);
        foreach (var score in scores)
            sum += Math.Exp(score - most);
        return Math.Exp(scores[label] - most) / sum;
    }

    /// <summary>The logarithm of a class's odds. It orders samples as the class's probability does, which a score alone does not: only the
    /// differences between a sample's scores mean anything. Unlike the probability it still tells apart what the network is sure of.</summary>
    public double OddsOf(int sample, int label)
    {
        var scores = Of(sample);
        if (scores.Length == 2)
            return (double)scores[label] - scores[1 - label];
        var (most, sum) = (double.NegativeInfinity, 0.0);
        for (var c = 0; c < scores.Length; c++)
            most = c == label ? most : Math.Max(most, scores[c]);
        for (var c = 0; c < scores.Length; c++)
            sum += c == label ? 0 : Math.Exp(scores[c] - most);
        return scores[label] - most - Math.Log(sum);
    }

    /// <summary>Predictions from a network's own outputs and targets.</summary>
    public static Predictions Of(string trainedWith, int outputs, float[] targets, float[] values, Scaling scaling, double loss)
    {
        return trainedWith switch
        {
            "cross-entropy" => new Predictions(outputs, targets, values, loss),
            // One score that speaks for the second class is two that speak for either.
            "bce" => new Predictions(2, targets, BothClasses(values), loss),
            _ => new Predictions(1, Array.ConvertAll(targets, Unscaled), Array.ConvertAll(values, Unscaled), loss) { Origin = scaling.LabelMean },
        };

        float Unscaled(float value) => (float)(value * scaling.LabelDeviation);
    }

    public static Predictions Join(IReadOnlyList<Predictions> parts)
    {
        var origin = parts[0].Origin;
        return new(parts[0].Outputs, [.. parts.SelectMany(p => p.From(origin, p.Labels))], [.. parts.SelectMany(p => p.From(origin, p.Values))], parts.Sum(p => p.Loss)) { Origin = origin };
    }

    public byte[] ToBytes() => SealedBytes.Write("PLPR"u8, 0, writer =>
    {
        writer.Write(Outputs);
        writer.Write(Loss);
        writer.Write(Labels.Length);
        writer.Write(MemoryMarshal.AsBytes(Labels.AsSpan()));
        writer.Write(MemoryMarshal.AsBytes(Values.AsSpan()));
        writer.Write(Origin);
    });

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static Predictions FromBytes(byte[] bytes)
    {
        using var reader = SealedBytes.Read("PLPR"u8, bytes);
        var (outputs, loss, count) = (reader.ReadInt32(), reader.ReadDouble(), reader.ReadInt32());
        var predictions = new Predictions(outputs, reader.ReadFloats(count), reader.ReadFloats(count * outputs), loss);
        // Version 1.0.0 wrote none, and counted from 0.
        return reader.BaseStream.Position == reader.BaseStream.Length ? predictions : predictions with { Origin = reader.ReadDouble() };
    }

    private static float[] BothClasses(float[] logOdds)
    {
        var scores = new float[2 * logOdds.Length];
        for (var i = 0; i < logOdds.Length; i++)
        {
            scores[2 * i] = -logOdds[i] / 2;
            scores[(2 * i) + 1] = logOdds[i] / 2;
        }
        return scores;
    }

    private float[] From(double origin, float[] quantities) => origin == Origin ? quantities : Array.ConvertAll(quantities, q => (float)(q + Origin - origin));
}
