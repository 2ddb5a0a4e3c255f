using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>One version's predictions for test rows, with the classes numbered as in the evaluation's plan.</summary>
internal sealed class TestPredictions(LabelSpec label)
{
    /// <summary>In <see cref="Chosen"/>, a row without a prediction.</summary>
    public const int None = -1;

    // Stands for a probability of 0.
    private const float MinLogit = -1e6f;

    private readonly int _outputs = Math.Max(1, label.Classes.Count);
    private readonly Dictionary<string, int> _classes = label.Classes.Index().ToDictionary(one => one.Item, one => one.Index);
    private readonly List<float> _values = [];
    private double _origin;

    public List<int> Chosen { get; } = [];

    /// <summary>Discards all but the first rows.</summary>
    public void Truncate(int rows)
    {
        CollectionsMarshal.SetCount(Chosen, rows);
        CollectionsMarshal.SetCount(_values, rows * _outputs);
    }

    public void Add(ModelDocument model, ScoredBatch batch)
    {
        int[] positions = model.Classifies() ? [.. model.Data.Label.Classes.Select(name => _classes[name])] : [0];
        var values = new float[_outputs];
        Array.Fill(values, MinLogit);
        foreach (var row in batch.Rows())
        {
            var chosen = None;
            if (row is { } sample)
            {
                var scores = batch.Predictions.Of(sample);
                for (var i = 0; i < scores.Length; i++)
                    values[positions[i]] = model.Classifies() ? Math.Max(scores[i], MinLogit) : scores[i];
                chosen = positions[batch.Predictions.ClassOf(sample)];
                _origin = batch.Predictions.Origin;
            }
            Chosen.Add(chosen);
            _values.AddRange(values);
        }
    }

    /// <summary>Serializes some of the rows, with their labels.</summary>
    public byte[] ToBytes(List<int> rows, List<double> labels) => SealedBytes.Write("PLEV"u8, 0, writer =>
    {
        foreach (var row in rows)
        {
            writer.Write(labels[row]);
            writer.Write(Chosen[row]);
            for (var i = 0; i < _outputs; i++)
                writer.Write(_origin + _values[(row * _outputs) + i]);
        }
    });

    /// <summary>Joins what the tasks have serialized.</summary>
    public static async Task<Predictions> ReadAsync(IAsyncEnumerable<byte[]> parts, int rows, int outputs)
    {
        var all = new Predictions(outputs, new float[rows], new float[rows * outputs], 0) { Chosen = new int[rows] };
        var origin = 0.0;
        var row = 0;
        await foreach (var part in parts)
        {
            using var reader = SealedBytes.Read("PLEV"u8, part);
            for (; reader.BaseStream.Position < reader.BaseStream.Length; row++)
            {
                var actual = reader.ReadDouble();
                if (row == 0 && outputs == 1)
                    origin = actual;
                all.Labels[row] = (float)(actual - origin);
                all.Chosen[row] = reader.ReadInt32();
                for (var i = 0; i < outputs; i++)
                    all.Values[(row * outputs) + i] = (float)(reader.ReadDouble() - origin);
            }
        }
        return all with { Origin = origin };
    }
}
