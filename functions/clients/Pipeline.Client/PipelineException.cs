using System.Net;

namespace Pipeline.Client;

/// <summary>The app rejected a request or could not be reached.</summary>
public sealed class PipelineException : Exception
{
    internal PipelineException(string message, HttpStatusCode? status = null, Problem? problem = null, Exception? inner = null)
        : base(message, inner) => (Status, Problem) = (status, problem);

    /// <summary>The HTTP status code of the response; null if there was no response.</summary>
    public HttpStatusCode? Status { get; }

    /// <summary>The problem details from the app, including all validation errors; null if it returned none.</summary>
    public Problem? Problem { get; }

    /// <summary>Whether the app was unavailable, so that a retry may succeed.</summary>
    public bool IsUnreachable => Status is null or HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;
}
