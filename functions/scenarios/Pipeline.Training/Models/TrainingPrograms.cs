using System.Text.Json;
using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>Builds networks: of layers, or of the programs that are registered on this host.</summary>
public sealed class TrainingPrograms(IEnumerable<TrainingProgram> programs)
{
    private readonly IReadOnlyList<TrainingProgram> _programs = [.. programs];

    /// <summary>Builds a network.</summary>
    /// <param name="model">What it consists of.</param>
    /// <param name="input">The shape of one input.</param>
    /// <param name="outputs">How many numbers it must give.</param>
    /// <exception cref="SpecException">Something does not fit; the fault names it.</exception>
    /// <exception cref="TrainingException">The program is missing on this host.</exception>
    internal Network Build(ModelSpec model, IReadOnlyList<int> input, int outputs)
    {
        if (model.Program is not { } name)
            return NetworkBuilder.Build(model, input, outputs);
        var program = _programs.FirstOrDefault(p => p.Name == name) ?? throw new TrainingException(
            $"The training program '{name}' is not registered on this host.{NearestName.Hint(name, _programs.Select(p => p.Name))}",
            $"Add it to the services of every host: services.AddSingleton<{nameof(TrainingProgram)}, …>().");
        TorchLibrary.EnsureLoaded();
        var faults = new List<SpecFault>();
        using var module = Make(faults);
        if (faults.Count > 0)
            throw new SpecException([.. faults.Select(f => new SpecFault($"/model/parameters{f.Pointer}", f.Detail))]);
        if (module is null)
        {
            return model.Layers.Count > 0
                ? NetworkBuilder.Build(model, input, outputs, program)
                : throw new SpecException("/model/layers", $"'{name}' does not define a network. Also set 'layers' or 'preset'.");
        }
        if (model.Layers.Count > 0)
            throw new SpecException("/model/program", $"'{name}' defines its own network. Remove 'layers' and 'preset'.");
        Check(module, name, input, outputs);
        return ModuleLayer.NetworkOf(program, module, () => Make([])!);

        nn.Module<Tensor, Tensor>? Make(List<SpecFault> found)
        {
            var reader = SpecReader.Open(model.Parameters ?? JsonSerializer.SerializeToElement(new { }), found);
            var made = program.Build(reader, input, outputs);
            reader.End();
            return made;
        }
    }

    private static void Check(nn.Module<Tensor, Tensor> module, string name, IReadOnlyList<int> input, int outputs)
    {
        using var noGradients = no_grad();
        using var scope = NewDisposeScope();
        module.eval();
        try
        {
            var given = module.forward(zeros([2, .. input.Select(i => (long)i)])).shape;
            if (!given.SequenceEqual([2, outputs]))
                throw new SpecException("/model/program", $"'{name}' outputs {string.Join(" × ", given)} for two samples; the loss needs 2 × {outputs}.");
        }
        catch (System.Runtime.InteropServices.ExternalException e)
        {
            throw new SpecException("/model/program",
                $"'{name}' fails on samples of shape {string.Join(" × ", input)}: {e.Message.Split('\n')[0]}");
        }
    }
}
