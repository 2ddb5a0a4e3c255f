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
        if (await IsImportedAsync(app.Client, spec.ScoringModel, context.Interrupted))
            return;
        try
        {
            var step = new ProgressStep("PyTorch", $"downloading {package.Release.Version}, once per machine", null);
            await context.Progress.ShowAsync(step, progress =>
                package.FetchAsync(share => progress.Report(new ProgressStep("downloading", $"{share:P0}", share)), context.Interrupted));
        }
        catch (TorchUnavailableException e)
        {
            throw new CliException(CliFault.Conflict(e.Message), e);
        }
    }

    // An imported model runs in ONNX Runtime. Only trained versions have a job.
    private static async Task<bool> IsImportedAsync(PipelineClient client, string? model, CancellationToken ct) =>
        model is not null && (await client.ListModelsAsync(ct)).Any(m => m.Name == model && m.Versions.All(v => v.JobId.Length == 0));
}
