using System.Globalization;
using Microsoft.ML.OnnxRuntime;
using SkiaSharp;
using TorchSharp;

namespace Pipeline.Training;

/// <summary>Uses each native library of training once. A test describes the library, or throws; none downloads anything.</summary>
internal static class NativeSelfTests
{
    private const int Steps = 100;

    /// <summary>Fits y = 2x + 1 by gradient descent. It draws no random numbers, which a running job may depend on.</summary>
    public static string PyTorch()
    {
        if (TorchLibrary.IsMissing)
            return TorchLibrary.Source!.Summary;
        TorchLibrary.EnsureLoaded();
        using var scope = torch.NewDisposeScope();
        var inputs = torch.tensor(new float[] { -1, 1, 0, 1, 1, 1 }).reshape(3, 2);
        var labels = torch.tensor(new float[] { -1, 1, 3 }).reshape(3, 1);
        var weights = torch.zeros([2, 1], requires_grad: true);
        for (var step = 0; step < Steps; step++)
        {
            torch.nn.functional.mse_loss(inputs.matmul(weights), labels).backward();
            using var update = torch.no_grad();
            weights.sub_(weights.grad! * 0.25f);
            weights.grad!.zero_();
        }
        var (slope, intercept) = (weights[0, 0].item<float>(), weights[1, 0].item<float>());
        return Math.Abs(slope - 2) < 1e-3 && Math.Abs(intercept - 1) < 1e-3
            ? $"TorchSharp {Version(typeof(torch))}, trained a tiny model{(TorchLibrary.Gpu is null ? "" : "; workers use a GPU")}"
            : throw new InvalidOperationException(
                string.Create(CultureInfo.InvariantCulture, $"a tiny model learned y = {slope}x + {intercept} instead of y = 2x + 1"));
    }

    /// <summary>Fits one tree to a step.</summary>
    public static string LightGbm()
    {
        var rows = new LabelledRows(new SparseMatrix(), 1, [.. Enumerable.Range(0, 100).Select(row => (float)(row % 2))]);
        foreach (var target in rows.Targets)
        {
            rows.Inputs.Add(0, target);
            rows.Inputs.EndRow();
        }
        const string Parameters = "objective=regression learning_rate=1 num_threads=1 verbosity=-1";
        using var dataset = LightGbmDataset.Of(rows, Parameters);
        using var booster = new Booster(Parameters, dataset, dataset);
        booster.AddRound();
        return booster.TrainLoss() < 1e-6 ? "trained a tiny tree" : throw new InvalidOperationException("a tiny tree learned nothing");
    }

    /// <summary>Starts ONNX Runtime.</summary>
    public static string OnnxRuntime()
    {
        if (OnnxRuntimeLibrary.IsMissing)
            return OnnxRuntimeLibrary.Source!.Summary;
        OnnxRuntimeLibrary.EnsureLoaded();
        return OrtEnv.Instance().GetVersionString();
    }

    /// <summary>Draws text into a PNG image, and decodes it again.</summary>
    public static string Skia()
    {
        using var canvas = new PictureCanvas(48, 24);
        canvas.Text("Wg", 4, 18);
        using var picture = SKBitmap.Decode(canvas.ToPng());
        return picture.Pixels.Any(pixel => pixel.Red < 128)
            ? $"{Version(typeof(SKBitmap))}, draws text with the built-in font"
            : throw new InvalidOperationException("cannot read the built-in font, so images have no text");
    }

    private static string Version(Type type) => type.Assembly.GetName().Version!.ToString(3);
}
