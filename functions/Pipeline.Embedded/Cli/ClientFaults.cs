using Pipeline.Client;

namespace Pipeline.Embedded.Cli;

/// <summary>Tells what went wrong with a call as the command line tells it: with advice and an exit code.</summary>
internal sealed class ClientFaults : IClientFaults
{
    public async Task<Exception> ReadAsync(HttpResponseMessage response, Uri app, CancellationToken cancellationToken) =>
        new CliException(await AppFaults.ReadAsync(response, app, cancellationToken));

    public Exception Unreachable(Uri app, Exception cause) => new CliException(AppFaults.Unreachable(app, cause), cause);

    public Exception LostContact(string jobId, Exception cause)
    {
        var advice = $"Job {jobId} continues when the app is back, so do not submit it again. "
            + $"Follow it with: pipeline job {jobId} --watch (and the same --url)";
        return new CliException(((CliException)cause).Fault with { Advice = advice, Job = jobId }, cause);
    }

    public Exception Late(Uri app, TimeSpan limit, Exception cause) =>
        new CliException(CliFault.Unreachable($"The app at {app} did not respond within {limit.Minutes} minutes."), cause);

    public Exception NotPipeline(Uri app, HttpResponseMessage response, Exception? cause) => new CliException(AppFaults.NotPipeline(app, response, cause?.Message), cause);

    public Exception Invalid(string message) => new CliException(CliFault.Usage(message));

    public bool IsUnreachable(Exception exception) => exception is CliException { Fault.ExitCode: ExitCode.Unreachable };
}
