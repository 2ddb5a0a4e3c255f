using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>A network's weights and buffers as a safetensors file, and back.</summary>
internal static class ModelWeights
{
    /// <summary>As a file.</summary>
    public static byte[] ToBytes(Network network, float[] weights, float[] buffers, ModelDocument document) => SafeTensors.Write(
        [
            .. network.Weights.Select(w => (w.Name, w.Shape, (ReadOnlyMemory<float>)weights.AsMemory(w.Offset, w.Length))),
            .. network.Buffers.Select(b => (b.Name, b.Shape, (ReadOnlyMemory<float>)buffers.AsMemory(b.Offset, b.Length))),
        ],
        new Dictionary<string, string> { ["format"] = "pt", ["model"] = document.Name, ["version"] = document.Version.ToString(CultureInfo.InvariantCulture) });

    /// <summary>Reads those of a model that has been published.</summary>
    /// <exception cref="TrainingException">The file is damaged.</exception>
    public static async Task<(float[] Weights, float[] Buffers)> ReadAsync(IObjectStore store, ModelDocument document, Network network, CancellationToken cancellationToken)
    {
        var path = ModelFiles.Folder(document.Name, document.Version) + ModelFiles.Weights;
        var bytes = await store.ReadAllAsync(ModelFiles.Container, path, cancellationToken);
        try
        {
            var tensors = SafeTensors.Read(bytes);
            return (Flat(tensors, network.Weights), Flat(tensors, network.Buffers));
        }
        catch (InvalidDataException e)
        {
            throw Corrupt(path, e);
        }
    }

    /// <summary>Reads published trees, or a linear model.</summary>
    /// <exception cref="TrainingException">The file is corrupt.</exception>
    public static async Task<Estimator> ReadEstimatorAsync(IObjectStore store, ModelDocument document, CancellationToken cancellationToken)
    {
        var path = ModelFiles.Folder(document.Name, document.Version) + document.WeightsFile;
        var bytes = await store.ReadAllAsync(ModelFiles.Container, path, cancellationToken);
        try
        {
            return Estimator.Read(document.Model, document.Data, document.Scaling, bytes);
        }
        catch (InvalidDataException e)
        {
            throw Corrupt(path, e);
        }
    }

    private static TrainingException Corrupt(string path, InvalidDataException reason) =>
        new($"{ModelFiles.Container}/{path} is corrupt: {reason.Message}", "Delete this version and train it again.");

    private static float[] Flat(IReadOnlyDictionary<string, (long[] Shape, float[] Values)> tensors, IReadOnlyList<TensorSlot> slots)
    {
        var flat = new float[slots.Sum(s => s.Length)];
        foreach (var slot in slots)
        {
            if (!tensors.TryGetValue(slot.Name, out var found) || !found.Shape.AsSpan().SequenceEqual(slot.Shape.ToArray()))
                throw new InvalidDataException($"It has no tensor '{slot.Name}' of shape {string.Join(" × ", slot.Shape)}.");
            found.Values.CopyTo(flat, slot.Offset);
        }
        return flat;
    }
}
