using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Native;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli;

/// <summary>Shows how PyTorch comes to this machine, before the first job that needs it.</summary>
internal static class TorchDownload
{
    /// <summary>Downloads PyTorch if an app in this process will need it for a job or stream.</summary>
    /// <exception cref="CliException">It cannot be had now.</exception>
    public static async Task EnsureAsync(CliContext context, AppConnection app, SpecFile spec)
    {
        if (!app.InProcess || !spec.UsesModel || !TorchLibrary.IsMissing || TorchLibrary.Source is not NativePackage package)
            return;
        if (!await NeedsPyTorchAsync(app.Client, spec, context.Interrupted))
            return;
        try
        {
            var step = new ProgressStep("PyTorch", $"downloading {package.Release.Version}, once per machine", null);
            await context.Progress.ShowAsync(step, progress =>
                package.FetchAsync(share => progress.Report(new ProgressStep("downloading", $"{share:P0}", share)), context.Interrupted));
        }
        catch (TorchUnavailableException) when (spec.TrainedPreset == Algorithms.Best)
        {
            // The job leaves the network out, and says why.
        }
        catch (TorchUnavailableException e)
        {
            throw new CliException(CliFault.Conflict(e.Message), e);
        }
    }

    // If this misses a network, the app downloads PyTorch itself, without showing progress.
    private static async Task<bool> NeedsPyTorchAsync(PipelineClient client, SpecFile spec, CancellationToken ct)
    {
        if (spec.Kind is "training" || spec.Steps.Count > 0)
            return spec.Steps.Prepend(spec).Any(TrainsNetwork);
        if ((await client.ListModelsAsync(ct)).FirstOrDefault(model => model.Name == spec.ScoringModel) is not { } scoring)
            return false;
        try
        {
            var document = await client.GetModelVersionAsync(scoring.Name, ModelText.InUse(scoring).Version, ct);
            return document["imported"] is null && document["model"]?["algorithm"] is null;
        }
        catch (CliException e) when (e.Fault.Status == 403)
        {
            return false;
        }
    }

    private static bool TrainsNetwork(SpecFile spec) =>
        spec.Kind is "training" && (spec.TrainedPreset is null or Algorithms.Best || ModelSpec.Presets.Contains(spec.TrainedPreset));
}
