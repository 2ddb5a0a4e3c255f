using static TorchSharp.torch;
using static TorchSharp.torch.nn;

namespace Pipeline.Training;

/// <summary>The losses, summed over samples: sums of slices add up to the sum of a batch, means do not.</summary>
internal static class Losses
{
    /// <summary>The loss of outputs, summed.</summary>
    public static Tensor Sum(TrainingSpec spec, Tensor outputs, float[] targets, TrainingProgram? program = null)
    {
        var wanted = tensor(targets, device: outputs.device);
        var weights = spec.ClassWeights is { } given ? tensor([.. given.Select(w => (float)w)], device: outputs.device) : null;
        return program?.Loss(outputs, wanted) ?? spec.Loss switch
        {
            "cross-entropy" => functional.cross_entropy(outputs, wanted.to(ScalarType.Int64), weight: weights, reduction: Reduction.Sum),
            "bce" => functional.binary_cross_entropy_with_logits(outputs.squeeze(1), wanted, weight: weights?.gather(0, wanted.to(ScalarType.Int64)), reduction: Reduction.Sum),
            "huber" => functional.huber_loss(outputs.squeeze(1), wanted, reduction: Reduction.Sum),
            _ => functional.mse_loss(outputs.squeeze(1), wanted, reduction: Reduction.Sum),
        };
    }

    /// <summary>The same for outputs that are not learnt from.</summary>
    public static double Sum(TrainingSpec spec, float[] outputs, float[] targets, TrainingProgram? program = null)
    {
        using var noGradients = no_grad();
        using var scope = NewDisposeScope();
        return Sum(spec, tensor(outputs, [targets.Length, outputs.Length / targets.Length]), targets, program).item<float>();
    }
}
