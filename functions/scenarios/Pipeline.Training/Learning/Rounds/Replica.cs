using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>A network with its weights and optimiser, in memory: what a worker computes with.</summary>
internal sealed class Replica : Predictor
{
    private const int StepBlock = 1 << 16;

    private readonly TrainingSpec _spec;
    private readonly List<Tensor> _slots;
    private readonly Stack<float[]> _spare = [];

    public Replica(TrainingSpec spec, Network network, TrainState state)
        : base(network, state.Weights, state.Buffers)
    {
        (_spec, Round, Device) = (spec, state.Round, TorchLibrary.Gpu);
        _slots = state.Slots.Length > 0
            ? [.. state.Slots.Select(slot => Filled(slot, slot.Length))]
            : [.. Enumerable.Range(0, network.Program?.Slots ?? spec.Optimizer.Slots()).Select(_ => zeros(network.WeightCount))];
    }

    /// <summary>How many rounds of the training are in the weights.</summary>
    public int Round { get; set; }

    /// <summary>How many values a piece of gradients has: one a weight, then one a buffer.</summary>
    public int PieceLength => Network.WeightCount + Network.BufferCount;

    /// <summary>How large it is: weights, buffers, and what the optimiser keeps.</summary>
    public long Bytes => sizeof(float) * (((1L + _slots.Count + _spare.Count) * Network.WeightCount) + Network.BufferCount);

    /// <summary>The sum of gradients over some samples, and of their batch statistics.</summary>
    /// <param name="inputs">The inputs, one sample after the other.</param>
    /// <param name="targets">What should come out.</param>
    /// <param name="shape">The shape of the inputs.</param>
    /// <param name="slice">The slice that the samples are of.</param>
    /// <param name="seed">What dropout follows from.</param>
    public Piece Gradient(ReadOnlySpan<float> inputs, float[] targets, long[] shape, int slice, ulong seed)
    {
        set_num_threads(1); // OpenMP keeps the number a thread, and this one may be new.
        using var scope = NewDisposeScope();
        var (loss, gradients, statistics) = Learn(inputs, targets, shape, seed);
        var values = RentValues();
        foreach (var (slot, gradient) in Network.Weights.Skip(Network.Frozen.Tensors).Zip(gradients))
        {
            using var copies = NewDisposeScope();
            if (gradient is not null && !gradient.IsInvalid)
                Values(gradient).CopyTo(values.AsSpan(slot.Offset, slot.Length));
        }
        foreach (var (index, statistic) in statistics)
        {
            var slot = Network.Buffers[index];
            var target = values.AsSpan(Network.WeightCount + slot.Offset, slot.Length);
            Values(statistic).CopyTo(target);
            System.Numerics.Tensors.TensorPrimitives.Multiply(target, (float)targets.Length, target);
        }
        return new Piece(slice, slice + 1, targets.Length, loss.item<float>(), values);
    }

    /// <summary>Adds a piece to another, in place. Neither may be used afterwards.</summary>
    public Piece Merge(Piece first, Piece second)
    {
        var sum = SliceTree.Add(first, second, first.Values);
        Recycle(second);
        return sum;
    }

    /// <summary>Keeps the array of a piece that nobody uses any more for a later gradient.</summary>
    public void Recycle(Piece piece)
    {
        if (_spare.Count <= int.Log2(_spec.Slices))
            _spare.Push(piece.Values);
    }

    /// <summary>Zeros for the values of a piece.</summary>
    private float[] RentValues()
    {
        if (!_spare.TryPop(out var values))
            return new float[PieceLength];
        Array.Clear(values);
        return values;
    }

    /// <summary>The pass of <see cref="Gradient"/>. Its results are where it was computed, and belong to the caller's dispose scope.</summary>
    public (Tensor Loss, IList<Tensor> Gradients, Dictionary<int, Tensor> Statistics) Learn(ReadOnlySpan<float> inputs, float[] targets, long[] shape, ulong seed)
    {
        var (pass, input) = (Begin(training: true, seed), OnDevice(Input(inputs, shape)));
        return ConvolutionKernels.Run(Network, shape[0], learns: true, () =>
        {
            var sum = Losses.Sum(_spec, Network.Forward(input, pass), targets, Network.Program);
            return (sum, pass.Gradients(sum, pass.Learnt ?? [.. pass.Weights.Skip(Network.Frozen.Tensors)]), pass.Statistics);
        });
    }

    /// <summary>One step of the optimiser.</summary>
    /// <param name="sum">Gradients and statistics, summed over samples.</param>
    /// <param name="step">The number of the step, from 1.</param>
    /// <param name="rate">The learning rate.</param>
    /// <param name="anchor">The weights that FedProx pulls back to; null for none.</param>
    public void Step(Piece sum, int step, double rate, Tensor? anchor = null)
    {
        set_num_threads(1);
        using var noGradients = no_grad();
        using var scope = NewDisposeScope();
        using var numbers = new Scalars();
        var (first, count) = (Network.Frozen.Weights, Network.WeightCount - Network.Frozen.Weights);
        // Our optimisers go weight by weight, so blocks that stay in the processor's cache save memory and time.
        var block = Network is { IsLarge: true, Program: null } && _spec.ClipNorm is null ? StepBlock : count;
        for (var done = 0; done < count; done += block)
            Step(sum, first + done, Math.Min(block, count - done), step, rate, anchor);
        var (firstBuffer, buffers) = (Network.Frozen.Buffers, Network.BufferCount - Network.Frozen.Buffers);
        if (buffers > 0)
        {
            Buffers.narrow(0, firstBuffer, buffers).mul_(numbers.Of(1 - BatchNormLayer.Momentum))
                .add_(Filled(sum.Values.AsSpan(Network.WeightCount + firstBuffer, buffers), buffers).div_(numbers.Of(sum.Weight)),
                    alpha: numbers.Of(BatchNormLayer.Momentum));
        }
    }

    private void Step(Piece sum, int first, int count, int step, double rate, Tensor? anchor)
    {
        using var scope = NewDisposeScope();
        using var numbers = new Scalars();
        var weights = Weights.narrow(0, first, count);
        var gradient = Filled(sum.Values.AsSpan(first, count), count).div_(numbers.Of(sum.Weight));
        if (anchor is not null)
            gradient.add_(weights - anchor.narrow(0, first, count), alpha: numbers.Of(_spec.Strategy.Proximal));
        if (_spec.ClipNorm is { } most && gradient.norm().item<float>() is var length && length > most)
            gradient.mul_(numbers.Of(most / length));
        IReadOnlyList<Tensor> slots = [.. _slots.Select(slot => slot.narrow(0, first, count))];
        if (Network.Program is { Slots: not null } program)
            program.Step(weights, gradient, slots, step, rate);
        else
            Optimizers.Step(_spec.Optimizer, weights, gradient, slots, step, rate);
    }

    /// <summary>A copy of the weights, to be pulled back to.</summary>
    public Tensor Anchor() => Weights.clone();

    /// <summary>The bytes of its <see cref="State"/>, without a copy in between.</summary>
    public byte[] ToCheckpoint(bool withOptimizer)
    {
        LargeArrays.MakeRoom(Network);
        using var scope = NewDisposeScope();
        return TrainState.ToBytes<Tensor>(Round, [Weights, Buffers, .. withOptimizer ? _slots : []], vector => Values(vector));
    }

    /// <summary>What it has learnt.</summary>
    public TrainState State()
    {
        using var scope = NewDisposeScope();
        return new(Round, Values(Weights).ToArray(), Values(Buffers).ToArray(), [.. _slots.Select(s => Values(s).ToArray())]);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        foreach (var slot in _slots)
            slot.Dispose();
        base.Dispose();
    }
}
