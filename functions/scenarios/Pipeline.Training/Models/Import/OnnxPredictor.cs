using System.Globalization;
using System.Numerics.Tensors;
using Microsoft.ML.OnnxRuntime;
using DataType = Onnx.TensorProto.Types.DataType;

namespace Pipeline.Training;

/// <summary>Runs an imported model in ONNX Runtime.</summary>
internal sealed class OnnxPredictor : IDisposable
{
    private const int MaxRows = 4096;
    private const int MaxElements = 1 << 22;

    private readonly ImportedGraph _graph;
    private readonly InferenceSession _session;
    private readonly Dictionary<string, int> _classes = [];
    private readonly int _classCount;
    private readonly ImageSpec? _image;

    /// <param name="graph">The model.</param>
    /// <param name="data">Its classes, and its image if it has one.</param>
    /// <exception cref="InvalidDataException">ONNX Runtime refuses the model.</exception>
    public OnnxPredictor(ImportedGraph graph, DataSpec data)
    {
        OnnxRuntimeLibrary.EnsureLoaded();
        (_graph, _classCount, _image) = (graph, data.Label.Classes.Count, data.Image);
        for (var i = 0; i < _classCount; i++)
            _classes.TryAdd(graph.Labels?[i] ?? i.ToString(CultureInfo.InvariantCulture), i);
        // Tasks run in parallel, each on its own thread.
        using var options = new SessionOptions();
        (options.IntraOpNumThreads, options.LogSeverityLevel) = (1, OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL);
        try
        {
            _session = new InferenceSession(graph.ToBytes(), options);
        }
        catch (OnnxRuntimeException e)
        {
            throw new InvalidDataException($"ONNX Runtime cannot load the model: {e.Message}", e);
        }
    }

    /// <summary>Whether its predictions have the output of the graph as it is.</summary>
    public bool HasRawOutputs => _graph.HasLogits && _graph.Scores.Width == _classCount;

    /// <summary>Predicts all samples. One that the model fails on, such as an unknown category, gets no prediction.</summary>
    /// <exception cref="TrainingException">The output does not have the expected shape.</exception>
    public Predictions Predict(Samples samples, CancellationToken ct)
    {
        var outputs = Math.Max(1, _classCount);
        var result = new Predictions(outputs, new float[samples.Count], new float[samples.Count * outputs], 0)
        {
            Chosen = new int[samples.Count],
        };
        using var options = new RunOptions { LogSeverityLevel = OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL };
        using var cancel = ct.Register(() => options.Terminate = true);
        var batch = _graph.Inputs[0].Shape[0] is > 0 and var size ? (int)size : Math.Clamp(MaxElements / samples.Width, 1, MaxRows);
        for (var first = 0; first < samples.Count; first += batch)
            Bisect(first, Math.Min(batch, samples.Count - first));
        return result;

        void Bisect(int first, int count)
        {
            ct.ThrowIfCancellationRequested();
            try
            {
                Run(samples, first, count, options, result);
            }
            catch (OnnxRuntimeException) when (count > 1)
            {
                Bisect(first, count / 2);
                Bisect(first + count / 2, count - count / 2);
            }
            catch (OnnxRuntimeException)
            {
                ct.ThrowIfCancellationRequested();
                result.Chosen[first] = -1;
            }
        }
    }

    public void Dispose() => _session.Dispose();

    private void Run(Samples samples, int first, int count, RunOptions options, Predictions result)
    {
        // A model with a fixed batch size gets the last sample repeatedly.
        var rows = (int)Math.Max(count, _graph.Inputs[0].Shape[0]);
        var inputs = new List<OrtValue>();
        try
        {
            var column = 0;
            foreach (var input in _graph.Inputs)
            {
                var (start, width) = (column, input.Width);
                inputs.Add(Tensor(input, rows, samples, i => (first + Math.Min(i / width, count - 1)) * samples.Width + start + i % width));
                column += width;
            }
            string[] names = _graph.Label is { } label ? [_graph.Scores.Name, label.Name] : [_graph.Scores.Name];
            using var outputs = _session.Run(options, [.. _graph.Inputs.Select(input => input.Name)], inputs, names);
            double[] scores = _graph.Scores.Type == DataType.Double
                ? outputs[0].GetTensorDataAsSpan<double>().ToArray()
                : Array.ConvertAll(outputs[0].GetTensorDataAsSpan<float>().ToArray(), value => (double)value);
            var labels = _graph.Label is null || _classCount == 0 ? null : Labels(outputs[1]);
            var perRow = scores.Length / rows;
            // Beside a label, scores may be of another kind, such as an SVM's for each pair of classes.
            if (labels is null ? perRow != result.Outputs && (perRow, _classCount) != (1, 2) : labels.Length != rows)
            {
                throw new TrainingException(
                    $"The model outputs {scores.Length} values for {rows} rows; expected {result.Outputs} per row.",
                    "Export it with a dynamic first dimension, and import it with one name per class.");
            }
            for (var row = 0; row < count; row++)
            {
                var values = result.Values.AsSpan((first + row) * result.Outputs, result.Outputs);
                result.Chosen![first + row] = Read(scores.AsSpan(row * perRow, perRow), labels?[row], values);
            }
        }
        finally
        {
            inputs.ForEach(input => input.Dispose());
        }
    }

    // Stores the value, or the logits of the classes: NaN if the scores are no probabilities. Returns the class, or -1 for none.
    private int Read(ReadOnlySpan<double> scores, string? label, Span<float> values)
    {
        if (TensorPrimitives.IsNaNAny(scores))
            return -1;
        if (_classCount == 0)
            return float.IsFinite(values[0] = (float)scores[0]) ? 0 : -1;
        if (scores is [var positive] && _classCount == 2)
            scores = _graph.HasLogits ? new[] { 0, positive } : [1 - positive, positive];
        var areProbabilities = scores.Length == _classCount && TensorPrimitives.Min(scores) >= -1e-6
            && Math.Abs(TensorPrimitives.Sum(scores) - 1) < 1e-3;
        for (var i = 0; i < values.Length; i++)
            values[i] = _graph.HasLogits ? (float)scores[i] : areProbabilities ? (float)Math.Log(Math.Max(0, scores[i])) : float.NaN;
        return label is null ? TensorPrimitives.IndexOfMax(scores) : _classes.GetValueOrDefault(label, -1);
    }

    private string[] Labels(OrtValue output) => _graph.Label!.Type == DataType.String
        ? output.GetStringTensorAsArray()
        : Array.ConvertAll(output.GetTensorDataAsSpan<long>().ToArray(), number => number.ToString(CultureInfo.InvariantCulture));

    private OrtValue Tensor(OnnxTensor input, int rows, Samples samples, Func<int, int> position)
    {
        long[] shape = [rows, .. input.Shape.Skip(1)];
        return input.Type switch
        {
            _ when _image is { } image => Of(i => Pixel(image, i)),
            DataType.Float => Of(i => (float)samples.Numbers[i]),
            DataType.Double => Of(i => samples.Numbers[i]),
            DataType.Int64 => Of(i => (long)samples.Numbers[i]),
            DataType.Int32 => Of(i => (int)samples.Numbers[i]),
            DataType.Bool => Of(i => samples.Numbers[i] != 0),
            _ => Strings(),
        };

        float Pixel(ImageSpec image, int index)
        {
            var (plane, offset) = (image.Width * image.Height, index % image.Bytes);
            var (channel, pixel) = input.IsChannelsLast ? (offset % image.Channels, offset / image.Channels) : Math.DivRem(offset, plane);
            var value = samples.Pixels[index - offset + (channel * plane) + pixel] / 255f;
            return image.Preprocessing is { } steps ? (value - steps.MeanOf(channel)) / steps.StdOf(channel) : value;
        }

        OrtValue Of<T>(Func<int, T> element) where T : unmanaged
        {
            var elements = new T[rows * input.Width];
            for (var i = 0; i < elements.Length; i++)
                elements[i] = element(position(i));
            return OrtValue.CreateTensorValueFromMemory(elements, shape);
        }

        OrtValue Strings()
        {
            var tensor = OrtValue.CreateTensorWithEmptyStrings(OrtAllocator.DefaultInstance, shape);
            for (var i = 0; i < rows * input.Width; i++)
                tensor.StringTensorSetElementAt(samples.Strings!.GetValueOrDefault(samples.Numbers[position(i)], "").AsSpan(), i);
            return tensor;
        }
    }
}
