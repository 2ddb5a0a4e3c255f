using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.PyTorch;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli;

/// <summary>Shows how PyTorch comes to this machine, before the first job that needs it.</summary>
internal static class TorchDownload
{
    /// <summary>Downloads PyTorch if an app in this process will need it for a job or stream.</summary>
    /// <exception cref="CliException">It cannot be had now.</exception>
    public static async Task EnsureAsync(CliContext context, AppConnection app, SpecFile spec)
    {
        if (!app.InProcess || !spec.UsesModel || !TorchLibrary.IsMissing || TorchLibrary.Source is not TorchPackage package)
            return;
        try
        {
            await context.Progress.ShowAsync(new ProgressStep("PyTorch", $"downloading {TorchRelease.Version}, once per machine", null), progress =>
                package.FetchAsync(share => progress.Report(new ProgressStep("downloading", $"{share:P0}", share)), context.Interrupted));
        }
        catch (TorchUnavailableException e)
        {
            throw new CliException(CliFault.Conflict(e.Message), e);
        }
    }
}
