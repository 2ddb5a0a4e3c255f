using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static TorchSharp.torch;

namespace Pipeline.Training;

/// <summary>2 × 2 max pooling of channels-last images on the CPU, with the same bits as PyTorch's.</summary>
/// <remarks>PyTorch's kernels for it take a sixth of a small network's training time. Autograd does not know these ones:
/// <see cref="Pass.Gradients"/> bridges the gap.</remarks>
internal static class MaxPool2x2
{
    /// <summary>Whether the kernels can pool a tensor.</summary>
    public static bool Supports(Tensor input) =>
        input.shape is [_, var channels, var height, var width]
        && !input.is_cuda && input.dtype == ScalarType.Float32 && input.numel() <= int.MaxValue / sizeof(float)
        && channels % Vector<float>.Count == 0 && height % 2 == 0 && width % 2 == 0
        && input.permute(0, 2, 3, 1).is_contiguous();

    /// <summary>The pooled images, detached from <paramref name="input"/>, and which corner of each window has its first maximum.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static (Tensor Output, Tensor Corners) Forward(Tensor input)
    {
        var shape = input.shape;
        var output = empty([shape[0], shape[2] / 2, shape[3] / 2, shape[1]]).permute(0, 3, 1, 2);
        var corners = empty_like(output);
        Span<Vector<float>> x = Vectors(input), y = Vectors(output), chosen = Vectors(corners);
        var (pixel, row) = Strides(shape);
        for (int top = 0, o = 0; top < x.Length; top += 2 * row)
        {
            for (var left = top; left < top + row; left += 2 * pixel)
            {
                for (var i = left; i < left + pixel; i++, o++)
                {
                    var (max, corner) = (x[i], Vector<float>.Zero);
                    Compare(ref max, ref corner, x[i + pixel], 1);
                    Compare(ref max, ref corner, x[i + row], 2);
                    Compare(ref max, ref corner, x[i + row + pixel], 3);
                    (y[o], chosen[o]) = (max, corner);
                }
            }
        }
        return (output, corners);
    }

    /// <summary>The gradient of the input, from that of the output and the corners that <see cref="Forward"/> chose.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Tensor Backward(Tensor outputGradient, Tensor corners)
    {
        var pooled = corners.shape;
        var inputGradient = empty([pooled[0], 2 * pooled[2], 2 * pooled[3], pooled[1]]).permute(0, 3, 1, 2);
        Span<Vector<float>> dx = Vectors(inputGradient), dy = Vectors(outputGradient), chosen = Vectors(corners);
        var (pixel, row) = Strides(inputGradient.shape);
        for (int top = 0, o = 0; top < dx.Length; top += 2 * row)
        {
            for (var left = top; left < top + row; left += 2 * pixel)
            {
                for (var i = left; i < left + pixel; i++, o++)
                {
                    // PyTorch adds to zeros, which turns -0 into 0.
                    var (corner, gradient) = (chosen[o], dy[o] + Vector<float>.Zero);
                    dx[i] = gradient & Vector.Equals<float>(corner, Vector<float>.Zero);
                    dx[i + pixel] = gradient & Vector.Equals<float>(corner, new(1));
                    dx[i + row] = gradient & Vector.Equals<float>(corner, new(2));
                    dx[i + row + pixel] = gradient & Vector.Equals<float>(corner, new(3));
                }
            }
        }
        return inputGradient;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Compare(ref Vector<float> max, ref Vector<float> corner, Vector<float> value, float position)
    {
        var wins = Vector.GreaterThan<float>(value, max) | Vector.IsNaN(value);
        max = Vector.ConditionalSelect(wins, value, max);
        corner = Vector.ConditionalSelect(wins, new Vector<float>(position), corner);
    }

    private static (int Pixel, int Row) Strides(long[] shape) =>
        ((int)shape[1] / Vector<float>.Count, (int)(shape[1] * shape[3]) / Vector<float>.Count);

    // Valid until the caller's dispose scope ends.
    private static Span<Vector<float>> Vectors(Tensor images) =>
        MemoryMarshal.Cast<byte, Vector<float>>(images.detach().permute(0, 2, 3, 1).contiguous().bytes);
}
