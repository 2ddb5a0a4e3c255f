using System.Numerics.Tensors;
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
            return (await InitialWeights.PinAsync(store, spec, cancellationToken), null);
        var document = await OpenAsync(from, cancellationToken);
        if (document.Imported)
            throw new SpecException("/model/from", $"Model '{from}' was imported and cannot be trained. Use 'weights' with 'layers'.");
        if (document.Model.Algorithm is { } algorithm)
            throw new SpecException("/model/from", $"Model '{from}' is of the kind '{algorithm}'. Only networks can be fine-tuned.");
        var head = document.Model.Layers.Count - 1;
        while (head > 0 && document.Model.Layers[head].Type != "linear")
            head--;
        if (spec.Model.Freeze > Math.Max(head, 0))
            throw new SpecException("/model/freeze", $"Model '{from}' has {document.Model.Layers.Count} layers, and the last one with weights is layer {head}: at most {head} can be frozen.");
        spec = spec with
        {
            Model = document.Model with { From = from, Freeze = spec.Model.Freeze, Layers = [.. document.Model.Layers.Select((layer, i) => i == head ? layer with { Units = null } : layer)] },
            Data = spec.Data with { Features = Features(spec.Data, document, from), Image = Image(spec.Data.Image, document) },
        };
        var (own, theirs) = (programs.Build(spec.Model, spec.Data.InputShape(), spec.Outputs()), document.BuildNetwork(programs));
        var last = document.Model is { Program: null, Architecture: null } ? DataIndex.Name(head) : OwnerOf(own.Weights[^1]);
        if (own.Weights.Zip(theirs.Weights).FirstOrDefault(pair => OwnerOf(pair.First) != last && !pair.First.Shape.SequenceEqual(pair.Second.Shape)) is { First: { } slot, Second: { } other })
        {
            throw new SpecException("/model/from", $"Model '{from}' was trained on {Show(document.Data.InputShape())}, but this data has {Show(spec.Data.InputShape())}: "
                + $"its tensor '{slot.Name}' would be {string.Join(" × ", slot.Shape)} instead of {string.Join(" × ", other.Shape)}. Use the same features, or images of the same size.");
        }
        var parent = new ParentModel(document.Name, document.Version, document.Scaling, KeepsHead: true)
        {
            Classes = document.Data.Label.Classes,
            Outputs = document.Outputs,
        };
        return (spec, spec.Data.Label.Inferred is null ? parent.For(spec) : parent);
    }

    /// <summary>Checks the initial weights of a network for images. Only the rows tell the inputs of other networks.</summary>
    /// <exception cref="SpecException">The file does not fit.</exception>
    internal Task CheckWeightsAsync(TrainingSpec spec, Network network, CancellationToken ct) =>
        spec is { Data.Image: not null, Model.From: null } ? InitialWeights.CheckAsync(store, spec.Model, network, ct) : Task.CompletedTask;

    private static ImageSpec? Image(ImageSpec? image, ModelDocument parent)
    {
        if (image?.Preprocessing?.Inherit(parent.Data.Image?.Preprocessing) is not { } steps)
            return image;
        var faults = steps.FindFaults(image)
            .Select(fault => new SpecFault($"/data/image/{fault.Field}", $"{fault.Detail} That is the model's value, so set another."))
            .ToList();
        return faults.Count > 0 ? throw new SpecException(faults) : image with { Preprocessing = steps };
    }

    // The model's features, in its order: the spec may list them in any order, or not at all.
    private static List<FeatureSpec> Features(DataSpec data, ModelDocument document, string from)
    {
        var (own, theirs) = (data.Features.Select(Name).ToList(), document.Data.Features.Select(Name).ToList());
        if ((data.Image is null) != (document.Data.Image is null))
            throw new SpecException("/model/from",
                $"Model '{from}' was trained on {(data.Image is null ? "images" : "features")}. Use the same.");
        if (data.Exclude is not null)
            throw new SpecException("/data/exclude", $"The features are those of model '{from}'. Remove 'exclude'.");
        if (data.Text is not null)
            throw new SpecException("/data/text", $"The features are encoded as in model '{from}'. Remove 'text'.");
        List<SpecFault> faults =
        [
            .. own.Count == 0 ? [] : theirs.Except(own, StringComparer.OrdinalIgnoreCase).Select(name => new SpecFault("/data/features",
                $"Model '{from}' also needs the feature {name}. Add it, or remove 'features' to use the model's.")),
            .. own.Index().Where(f => !theirs.Contains(f.Item, StringComparer.OrdinalIgnoreCase)).Select(f => new SpecFault(
                $"/data/features/{f.Index}", $"Model '{from}' has no feature {f.Item}. Features are matched by name.")),
        ];
        // Models of earlier versions have no value for missing numbers.
        return faults.Count > 0 ? throw new SpecException(faults) : [.. document.Data.Features.Select((f, i) =>
            f is { OneHot: null, Categories: null, Fill: null } && i < document.Scaling.Means.Count
                ? f with { Fill = document.Scaling.Means[i] }
                : f)];

        static string Name(FeatureSpec feature) => $"'{feature.Column}'{(feature.OneHot is { } size ? $" (oneHot {size})" : "")}";
    }

    /// <summary>The state that a training starts with.</summary>
    /// <exception cref="TrainingException">The model that it goes on from is gone or damaged.</exception>
    internal async Task<TrainState> StartAsync(TrainingJob job, CancellationToken cancellationToken)
    {
        var first = TrainState.First(job.Spec, job.Network);
        if (job.Plan.Parent is not { } parent)
            return await InitialWeights.LoadAsync(store, job, first, cancellationToken);
        var path = ModelFiles.Folder(parent.Name, parent.Version) + ModelFiles.Weights;
        var bytes = await store.TryReadAllAsync(ModelFiles.Container, path, cancellationToken)
            ?? throw new TrainingException($"Model '{parent}', which this job fine-tunes, has been deleted.", "Set model.from to another model.");
        try
        {
            var tensors = SafeTensors.Read(bytes);
            var head = OwnerOf(job.Network.Weights[^1]);
            var rows = parent.Classes is null ? null : parent.Match(job.Spec);
            Take(job.Network.Weights, first.Weights);
            Take(job.Network.Buffers, first.Buffers);
            return first;

            void Take(IReadOnlyList<TensorSlot> slots, float[] values)
            {
                foreach (var slot in slots)
                {
                    var stored = tensors[slot.Name].Values;
                    if (OwnerOf(slot) != head || (parent.Classes is null && parent.KeepsHead))
                        stored.CopyTo(values, slot.Offset);
                    else if (rows is not null && slot.Shape is [var count, ..] && count == rows.Length)
                        TakeRows(stored, values.AsSpan(slot.Offset, slot.Length), rows);
                    else if (rows is not null && stored.Length == slot.Length)
                        stored.CopyTo(values, slot.Offset);
                }
            }
        }
        catch (Exception e) when (e is InvalidDataException or KeyNotFoundException or ArgumentException)
        {
            throw new TrainingException($"{ModelFiles.Container}/{path} is corrupt: {e.Message}", "Set model.from to another model.");
        }
    }

    // The last layer has a row for each output. Those of new classes keep their initial values.
    private static void TakeRows(float[] stored, Span<float> target, (int Output, float Factor)[] rows)
    {
        var width = target.Length / rows.Length;
        foreach (var (row, (output, factor)) in rows.Index().Where(r => r.Item.Output >= 0))
            TensorPrimitives.Multiply(stored.AsSpan(output * width, width), factor, target.Slice(row * width, width));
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
