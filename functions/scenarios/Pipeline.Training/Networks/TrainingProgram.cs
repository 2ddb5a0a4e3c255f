using static TorchSharp.torch;
using static TorchSharp.torch.nn;

namespace Pipeline.Training;

/// <summary>A network, a loss or an optimiser of one's own, written with TorchSharp. Register it as a service on every host, and specs can name it in
/// <c>model.program</c>. What it leaves out is the spec's.</summary>
public abstract class TrainingProgram
{
    /// <summary>The name in specs, for instance <c>two-towers</c>. Models keep it: they need the program when they are used.</summary>
    public abstract string Name { get; }

    /// <summary>Whether the network draws random numbers while it learns, as dropout does. Then workers of one process compute it one after the other, each
    /// from a seed, so that weights stay the same for any number of workers.</summary>
    public virtual bool DrawsRandomNumbers => false;

    /// <summary>How many numbers <see cref="Step"/> keeps for each weight; null where the spec's optimiser steps.</summary>
    public virtual int? Slots => null;

    /// <summary>Makes the network; null for the layers of the spec. All that it learns are parameters; of buffers, the running statistics of batch norm are
    /// kept with the model, and others must follow from the arguments.</summary>
    /// <param name="parameters">The spec's <c>model.parameters</c>. What is wrong with them is told to the reader.</param>
    /// <param name="input">The shape of one sample: how many numbers, or channels, height and width.</param>
    /// <param name="outputs">How many numbers the network must give for each sample.</param>
    public virtual Module<Tensor, Tensor>? Build(SpecReader parameters, IReadOnlyList<int> input, int outputs) => null;

    /// <summary>The sum of the samples' losses; null for the spec's loss.</summary>
    /// <param name="outputs">What the network says: samples × outputs.</param>
    /// <param name="targets">What is right: the number of the class, or the scaled quantity.</param>
    public virtual Tensor? Loss(Tensor outputs, Tensor targets) => null;

    /// <summary>Moves the weights by one step, in place.</summary>
    /// <param name="weights">All weights in a row.</param>
    /// <param name="gradient">Their mean gradient.</param>
    /// <param name="slots">What is kept between steps, each as long as the weights; zeros at first.</param>
    /// <param name="step">The number of the step, from 1.</param>
    /// <param name="rate">The learning rate.</param>
    public virtual void Step(Tensor weights, Tensor gradient, IReadOnlyList<Tensor> slots, int step, double rate) =>
        throw new NotSupportedException($"'{Name}' has {nameof(Slots)}, but no {nameof(Step)}.");
}
