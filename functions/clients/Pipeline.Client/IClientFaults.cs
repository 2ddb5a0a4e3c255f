namespace Pipeline.Client;

/// <summary>In which exceptions a client tells what went wrong.</summary>
internal interface IClientFaults
{
    /// <summary>What an answer stands for that is no success.</summary>
    Task<Exception> ReadAsync(HttpResponseMessage response, Uri app, CancellationToken cancellationToken);

    /// <summary>The app did not answer at all.</summary>
    Exception Unreachable(Uri app, Exception cause);

    /// <summary>The app became unavailable while a job was being watched. The job is not affected.</summary>
    Exception LostContact(string jobId, Exception cause);

    /// <summary>The app did not answer in time.</summary>
    Exception Late(Uri app, TimeSpan limit, Exception cause);

    /// <summary>Something answered, but not as an app does.</summary>
    Exception NotPipeline(Uri app, HttpResponseMessage response, Exception? cause);

    /// <summary>What was asked for cannot be sent.</summary>
    Exception Invalid(string message);

    /// <summary>Whether an exception says that the app is away.</summary>
    bool IsUnreachable(Exception exception);
}
