using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Has trainings go on from models: to continue them, or to tell other classes apart by what they have learnt (fine-tuning).</summary>
public sealed class PretrainedModels(ModelStore models, TrainingPrograms programs, IObjectStore store)
{
    /// <summary>Gives a spec the layers of the model that it goes on from.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The spec with its layers, and the model; null where it goes on from none.</returns>
    /// <exception cref="SpecException">There is no such model, or it does not fit the data.</exception>
    internal async Task<(TrainingSpec Spec, ParentModel? Parent)> ResolveAsync(TrainingSpec spec, CancellationToken cancellationToken)
    {
        if (spec.Model.From is not { } from)
            return (spec, null);
        var document = await OpenAsync(from, cancellationToken);
        var head = document.Model.Layers.Count - 1;
        while (head > 0 && document.Model.Layers[head].Type != "linear")
            head--;
        if (spec.Model.Freeze > Math.Max(head, 0))
            throw new SpecException("/model/freeze", $"Model '{from}' has {document.Model.Layers.Count} layers, and the last one with weights is layer {head}: at most {head} can be frozen.");
        var categories = document.Data.Features.Where(f => f.Categories is not null).DistinctBy(f => f.Column).ToDictionary(f => f.Column, f => f.Categories, StringComparer.Ordinal);
        spec = spec with
        {
            Model = document.Model with { From = from, Freeze = spec.Model.Freeze, Layers = [.. document.Model.Layers.Select((layer, i) => i == head ? layer with { Units = null } : layer)] },
            Data = spec.Data with { Features = [.. spec.Data.Features.Select(f => f with { Categories = categories.GetValueOrDefault(f.Column) ?? f.Categories })] },
        };
        var (own, theirs) = (programs.Build(spec.Model, spec.Data.InputShape(), spec.Outputs()), document.BuildNetwork(programs));
        var last = document.Model.Program is null ? DataIndex.Name(head) : OwnerOf(own.Weights[^1]);
        if (own.Weights.Zip(theirs.Weights).FirstOrDefault(pair => OwnerOf(pair.First) != last && !pair.First.Shape.SequenceEqual(pair.Second.Shape)) is { First: { } slot, Second: { } other })
        {
            throw new SpecException("/model/from", $"Model '{from}' was trained on {Show(document.Data.InputShape())}, but this data has {Show(spec.Data.InputShape())}: "
                + $"its tensor '{slot.Name}' would be {string.Join(" × ", slot.Shape)} instead of {string.Join(" × ", other.Shape)}. Use the same features, or images of the same size.");
        }
        var keepsHead = spec.Classifies() == document.Classifies() && own.Weights.Zip(theirs.Weights).All(pair => pair.First.Shape.SequenceEqual(pair.Second.Shape));
        return (spec, new ParentModel(document.Name, document.Version, document.Scaling, keepsHead));
    }

    /// <summary>The state that a training starts with.</summary>
    /// <exception cref="TrainingException">The model that it goes on from is gone or damaged.</exception>
    internal async Task<TrainState> StartAsync(TrainingJob job, CancellationToken cancellationToken)
    {
        var first = TrainState.First(job.Spec, job.Network);
        if (job.Plan.Parent is not { } parent)
            return first;
        var path = ModelFiles.Folder(parent.Name, parent.Version) + ModelFiles.Weights;
        var bytes = await store.TryReadAllAsync(ModelFiles.Container, path, cancellationToken)
            ?? throw new TrainingException($"Model '{parent}', which this job fine-tunes, has been deleted.", "Set model.from to another model.");
        try
        {
            var tensors = SafeTensors.Read(bytes);
            // Without its head: that of another task has the right shape at best.
            var head = parent.KeepsHead ? null : OwnerOf(job.Network.Weights[^1]);
            Take(job.Network.Weights, first.Weights);
            Take(job.Network.Buffers, first.Buffers);
            return first;

            void Take(IReadOnlyList<TensorSlot> slots, float[] values)
            {
                foreach (var slot in slots.Where(slot => OwnerOf(slot) != head))
                    tensors[slot.Name].Values.CopyTo(values, slot.Offset);
            }
        }
        catch (Exception e) when (e is InvalidDataException or KeyNotFoundException or ArgumentException)
        {
            throw new TrainingException($"{ModelFiles.Container}/{path} is corrupt: {e.Message}", "Set model.from to another model.");
        }
    }

    private async Task<ModelDocument> OpenAsync(string from, CancellationToken cancellationToken)
    {
        var (name, version) = ModelName.Split(from);
        try
        {
            return await models.OpenAsync(name, version, cancellationToken);
        }
        catch (NotFoundException e)
        {
            throw new SpecException("/model/from", e.Message);
        }
    }

    // The layer, or the part of a program's network, that has a tensor.
    private static string OwnerOf(TensorSlot slot) => slot.Name.Split('.')[0];

    private static string Show(IReadOnlyList<int> shape) => shape.Count == 1 ? $"{shape[0]} {(shape[0] == 1 ? "input" : "inputs")}" : $"images of {string.Join(" × ", shape)}";
}
