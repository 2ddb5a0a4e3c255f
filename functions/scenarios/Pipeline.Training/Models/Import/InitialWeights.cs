using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Starts a training from a PyTorch <c>state_dict</c>, in a safetensors file or as <c>torch.save</c> writes it.</summary>
internal static partial class InitialWeights
{
    private const long MaxBytes = 1L << 30;
    private const int HeaderRequestBytes = 256 << 10;
    private const string Pointer = "/model/weights";

    /// <summary>Pins the version of the spec's file, so that all workers start alike.</summary>
    /// <exception cref="SpecException">There is no such file.</exception>
    public static async Task<TrainingSpec> PinAsync(IObjectStore store, TrainingSpec spec, CancellationToken ct)
    {
        if (spec.Model.Weights is not { } path)
            return spec;
        try
        {
            var file = await store.FindAsync(DatasetFolders.Container, path, ct)
                ?? throw new SpecException(Pointer, $"There is no file '{path}'. Upload it, and name it as FOLDER/FILE.");
            return file.Length > MaxBytes
                ? throw new SpecException(Pointer, $"'{path}' exceeds the limit of {ByteSize.Format(MaxBytes)}.")
                : spec with { Model = spec.Model with { WeightsETag = file.ETag } };
        }
        catch (InvalidObjectNameException e)
        {
            throw new SpecException(Pointer, e.Message);
        }
    }

    /// <summary>Checks the names and shapes in the spec's file against a network, without reading the values.</summary>
    /// <exception cref="SpecException">The file is corrupt, or does not fit.</exception>
    public static async Task CheckAsync(IObjectStore store, ModelSpec model, Network network, CancellationToken ct)
    {
        if (model.Weights is not { } path || await store.FindAsync(DatasetFolders.Container, path, ct) is not { } file)
            return;
        try
        {
            await using var content = new ObjectStream(store, file, HeaderRequestBytes) { AllowsBlocking = true };
            Match(Open(content, model), network, needsNames: model.Architecture is not null);
        }
        catch (InvalidDataException e)
        {
            throw new SpecException(Pointer, $"{path}: {e.Message} {AdviceFor(model)}");
        }
    }

    /// <summary>Copies the file's tensors into a training's first state.</summary>
    /// <exception cref="TrainingException">The file has changed, is corrupt, or does not fit the network.</exception>
    public static async Task<TrainState> LoadAsync(IObjectStore store, TrainingJob job, TrainState state, CancellationToken ct)
    {
        if (job.Spec.Model.Weights is not { } path)
            return state;
        var file = await store.TryReadAllAsync(DatasetFolders.Container, path, ct);
        if (file is null || (await store.FindAsync(DatasetFolders.Container, path, ct))?.ETag != job.Spec.Model.WeightsETag)
            throw new TrainingException($"'{path}' has changed since the job started.", "Submit the job again.");
        try
        {
            var model = job.Spec.Model;
            var matches = Match(Open(new MemoryStream(file), model), job.Network, needsNames: model.Architecture is not null);
            foreach (var (slot, isBuffer, tensor) in matches)
                tensor.Read().CopyTo(isBuffer ? state.Buffers : state.Weights, slot.Offset);
            return state;
        }
        catch (InvalidDataException e)
        {
            throw new TrainingException($"{path}: {e.Message}", AdviceFor(job.Spec.Model));
        }
    }

    private static string AdviceFor(ModelSpec model) => model.Architecture is { } name
        ? $"Use the state_dict of torchvision's {name}, or choose the network that these weights belong to."
        : "Use the layers and features that these weights were trained with.";

    private static Dictionary<string, StoredTensor> Open(Stream file, ModelSpec model)
    {
        var tensors = TorchCheckpoint.Is(file) ? TorchCheckpoint.Open(file) : SafeTensors.Open(file);
        return model.Architecture is null ? tensors : TensorNames.AsInTorchVision(tensors);
    }

    // Each layer takes the module of its own name, or else the first unused one with the same shapes. Only the last layer may have none.
    private static List<(TensorSlot Slot, bool IsBuffer, StoredTensor Tensor)> Match(
        Dictionary<string, StoredTensor> tensors, Network network, bool needsNames)
    {
        var matches = new List<(TensorSlot, bool, StoredTensor)>();
        // A module without a name, such as a bare nn.Linear, has tensors without a dot.
        tensors = tensors.Where(t => Parameter(t.Key) != ".num_batches_tracked").DistinctBy(t => t.Key.TrimStart('.'))
            .ToDictionary(t => t.Key.Contains('.', StringComparison.Ordinal) ? t.Key : $".{t.Key}", t => t.Value);
        var unused = tensors.Keys.Select(Module).Distinct()
            .OrderBy(name => Digits().Replace(name, number => number.Value.PadLeft(10, '0')), StringComparer.Ordinal).ToList();
        var layers = network.Weights.Select(slot => (Slot: slot, IsBuffer: false))
            .Concat(network.Buffers.Select(slot => (Slot: slot, IsBuffer: true))).GroupBy(t => Module(t.Slot.Name)).ToList();
        var hasNewHead = false;
        foreach (var layer in layers)
        {
            var candidates = unused.Where(name => !needsNames || name == layer.Key);
            var module = candidates.OrderBy(name => name != layer.Key).FirstOrDefault(name => layer.All(t =>
                tensors.TryGetValue(name + Parameter(t.Slot.Name), out var found) && found.Shape.SequenceEqual(t.Slot.Shape)));
            if (module is null)
            {
                var slot = layer.First().Slot;
                if (layer.Key != Module(network.Weights[^1].Name) || layers.Count == 1)
                    throw new InvalidDataException($"No tensors fit '{slot.Name}' ({Show(slot.Shape)}). {Left()}");
                hasNewHead = true;
                continue;
            }
            if (tensors.Keys.FirstOrDefault(name => Module(name) == module
                && layer.All(t => Parameter(t.Slot.Name) != Parameter(name))) is { } extra)
            {
                throw new InvalidDataException($"Layer '{layer.Key}' has no place for the tensor '{extra}'.");
            }
            unused.Remove(module);
            matches.AddRange(layer.Select(t => (t.Slot, t.IsBuffer, tensors[module + Parameter(t.Slot.Name)])));
        }
        if (unused.Count > (hasNewHead ? 1 : 0))
            throw new InvalidDataException($"The file has more layers than the network. {Left()}");
        return matches;

        string Left() => "Unused tensors: " + string.Join(", ", tensors.Where(t => unused.Contains(Module(t.Key))).Take(10)
            .Select(t => $"{t.Key} ({Show(t.Value.Shape)})").DefaultIfEmpty("none")) + ".";
    }

    private static string Module(string tensor) => tensor[..Math.Max(0, tensor.LastIndexOf('.'))];

    private static string Parameter(string tensor) => tensor[Math.Max(0, tensor.LastIndexOf('.'))..];

    private static string Show(IEnumerable<long> shape) => string.Join(" × ", shape);

    [GeneratedRegex("[0-9]+")]
    private static partial Regex Digits();
}
