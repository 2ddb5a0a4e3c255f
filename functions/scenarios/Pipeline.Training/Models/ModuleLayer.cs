using TorchSharp;
using TorchSharp.Modules;
using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>A whole network that is a TorchSharp module. Modules own their tensors, so each thread has one on each device, which gets the weights for every pass.</summary>
#pragma warning disable CA1001 // Networks are shared by whoever works with them, and go when nobody does; with them go the modules.
internal sealed class ModuleLayer : Layer
#pragma warning restore CA1001
{
    private const string Mean = "running_mean";
    private const string Variance = "running_var";

    private static readonly Lock s_random = new();

    private readonly TrainingProgram _program;
    private readonly Func<nn.Module<Tensor, Tensor>> _make;
    private readonly ThreadLocal<Dictionary<DeviceType, (nn.Module<Tensor, Tensor> Module, IReadOnlyList<Parameter> Parameters, IReadOnlyList<Tensor> Buffers)>> _modules = new(() => []);

    private ModuleLayer(TrainingProgram program, Func<nn.Module<Tensor, Tensor>> make)
        : base(program.Name) => (_program, _make) = (program, make);

    /// <summary>The network of a program.</summary>
    /// <param name="program">The program.</param>
    /// <param name="module">One of its modules.</param>
    /// <param name="make">Makes another.</param>
    public static Network NetworkOf(TrainingProgram program, nn.Module<Tensor, Tensor> module, Func<nn.Module<Tensor, Tensor>> make)
    {
        var (weights, buffers) = (new List<TensorSlot>(), new List<TensorSlot>());
        foreach (var (name, parameter) in module.named_parameters())
            weights.Add(new TensorSlot(name, parameter.shape, weights.Sum(w => w.Length), 0, 0));
        foreach (var (name, buffer) in BuffersOf(module))
            buffers.Add(new TensorSlot(name, buffer.shape, buffers.Sum(b => b.Length), 0, name.EndsWith(Variance, StringComparison.Ordinal) ? 1 : 0));
        return new Network([new ModuleLayer(program, make)], weights, buffers, [.. module.named_children().Select(c => $"{c.name}: {c.module.GetName()}")], new FrozenLayers(0, 0, 0, 0))
        {
            Program = program,
            Start = seed => First(seed, make),
        };
    }

    public override Tensor Forward(Tensor input, Pass pass)
    {
        var (module, parameters, buffers) = On(input.device);
        using (no_grad())
        {
            foreach (var (parameter, weight) in parameters.Zip(pass.Weights))
                parameter.copy_(weight);
            foreach (var (own, buffer) in buffers.Zip(pass.Buffers))
                own.copy_(buffer);
        }
        module.train(pass.Training);
        if (!pass.Training)
            return module.forward(input);
        pass.Learnt = [.. parameters];
        var output = Learn(module, input, pass.Seed);
        using var noGradients = no_grad();
        // What the statistics of these samples must have been, for the mean of all slices to move the kept ones as the module has moved its own.
        foreach (var (index, own) in buffers.Index())
            pass.Statistics[index] = pass.Buffers[index] + ((own - pass.Buffers[index]) / BatchNormLayer.Momentum);
        return output;
    }

    public override string Write(OnnxGraph graph, string input) => throw new NotSupportedException("TorchSharp cannot export to ONNX.");

    private (nn.Module<Tensor, Tensor> Module, IReadOnlyList<Parameter> Parameters, IReadOnlyList<Tensor> Buffers) On(Device device)
    {
        if (_modules.Value!.TryGetValue(device.type, out var known))
            return known;
        var module = device.type == DeviceType.CPU ? _make() : _make().to(device);
        // It outlives the pass in which it is made.
        foreach (var tensor in module.parameters().Concat(module.buffers()))
            tensor.DetachFromDisposeScope();
        return _modules.Value[device.type] = (module, [.. module.parameters()], [.. BuffersOf(module).Select(b => b.buffer)]);
    }

    private Tensor Learn(nn.Module<Tensor, Tensor> module, Tensor input, ulong seed)
    {
        if (!_program.DrawsRandomNumbers)
            return module.forward(input);
        // Modules draw from the one generator of the process.
        lock (s_random)
        {
            manual_seed((long)(seed >> 1));
            return module.forward(input);
        }
    }

    private static float[] First(long seed, Func<nn.Module<Tensor, Tensor>> make)
    {
        lock (s_random)
        {
            manual_seed(seed);
            using var module = make();
            return [.. module.parameters().SelectMany(p => p.detach().contiguous().data<float>().ToArray())];
        }
    }

    private static IEnumerable<(string name, Tensor buffer)> BuffersOf(nn.Module module) =>
        module.named_buffers().Where(b => b.name.EndsWith(Mean, StringComparison.Ordinal) || b.name.EndsWith(Variance, StringComparison.Ordinal));
}
