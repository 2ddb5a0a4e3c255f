namespace Pipeline.Training;

/// <summary>Whether the app was published without PyTorch and ONNX Runtime, which Publish.props records in its runtime options.</summary>
internal static class TrainingSwitch
{
    /// <summary>What to tell somebody who needs them.</summary>
    public const string Remedy = "This app was published without PyTorch and ONNX Runtime, which networks and imported models need. "
        + "Use the model 'trees' or 'linear', or run 'azd env set PIPELINE_TRAINING true' and 'azd deploy'.";

    public static bool IsOff { get; } = AppContext.TryGetSwitch("Pipeline.WithoutTraining", out var isOff) && isOff;

    /// <exception cref="TorchUnavailableException">They were left out.</exception>
    public static void EnsureIsOn()
    {
        if (IsOff) throw new TorchUnavailableException(Remedy);
    }
}
