using System.Net;
using Pipeline.Client;

namespace Pipeline.Embedded.Cli;

/// <summary>Turns what an app answers instead of a success, or that it does not answer, into a <see cref="CliFault"/>.</summary>
internal static class AppFaults
{
    private const string HowToGiveKey =
        "Pass a valid key with --key KEY or in PIPELINE_KEY: 'function' in .pipeline/keys.json on the server, or a user's key (pipeline users). On Azure, you can also use an account: set PIPELINE_ENTRA_CLIENT_ID and run 'az login'.";

    /// <summary>What the answer <paramref name="response"/> stands for.</summary>
    public static async Task<CliFault> ReadAsync(HttpResponseMessage response, Uri app, CancellationToken cancellationToken)
    {
        var problem = await PipelineFaults.ProblemAsync(response, cancellationToken);
        // An app that knows the caller and refuses nevertheless says what is lacking.
        if (response.StatusCode is HttpStatusCode.Unauthorized || (response.StatusCode is HttpStatusCode.Forbidden && problem is null))
        {
            if (response.RequestMessage?.Headers.Authorization is not null)
                return CliFault.Unauthorized($"The app at {app} does not accept your account.", problem?.Detail ?? "Ask for one of its app roles in Microsoft Entra.") with { Status = (int)response.StatusCode };
            var sent = response.RequestMessage?.Headers.Contains("x-functions-key") == true;
            // The app knows more of a key that has expired.
            var why = sent && problem?.Detail.Split(". ", 2) is [_, var detail] ? $"{detail} " : "";
            return CliFault.Unauthorized(sent ? $"The app at {app} does not accept this key." : $"The app at {app} requires a key.", why + HowToGiveKey) with { Status = (int)response.StatusCode };
        }
        if (problem is null)
            return NotPipeline(app, response, null);
        return new CliFault(problem.Type, problem.Title, problem.Detail, ExitCodeOf(problem.Code) ?? ExitCodeOf((int)response.StatusCode))
        {
            Code = problem.Code,
            Status = (int)response.StatusCode,
            Errors = problem.Errors,
        };
    }

    /// <summary>The app did not answer at all.</summary>
    public static CliFault Unreachable(Uri app, Exception e) => CliFault.Unreachable(
        ConnectionErrors.Describe(app, e),
        "Check the address and that the app is running, or omit --url and unset PIPELINE_URL to run in this process.");

    /// <summary>Something answered, but not as this app does.</summary>
    public static CliFault NotPipeline(Uri app, HttpResponseMessage response, string? why)
    {
        var status = (int)response.StatusCode;
        var what = $"{status} {response.Content.Headers.ContentType?.MediaType ?? response.ReasonPhrase}".TrimEnd();
        var request = $"{response.RequestMessage?.Method} {response.RequestMessage?.RequestUri?.AbsolutePath}";
        return status switch
        {
            >= 300 and < 400 => CliFault.Unreachable($"{app} redirects to {Target(response)}.", "If you trust that address, pass it with --url.") with { Status = status },
            502 or 503 or 504 => CliFault.Unreachable($"The app at {app} is currently unavailable: {what}.") with { Status = status },
            >= 500 => CliFault.Unexpected($"The app at {app} failed on {request}: {what}.", "See its log for the cause; for an in-process app, use --verbose.") with { Status = status },
            _ => CliFault.Unreachable($"The response to {request} at {app} is not from Pipeline: {what}{(why is null ? "" : $" ({why})")}.", "Check that the address points to a Pipeline app of this version.") with { Status = status },
        };
    }

    private static string Target(HttpResponseMessage response) =>
        response.Headers.Location is not { } target ? "nowhere"
        : target.IsAbsoluteUri ? target.GetLeftPart(UriPartial.Authority)
        : target.OriginalString;

    private static int? ExitCodeOf(string? code) => code switch
    {
        ErrorCodes.Forbidden => ExitCode.Unauthorized,
        ErrorCodes.WriteConflict or ErrorCodes.DependentObjects => ExitCode.Conflict,
        _ => ErrorCodes.IsTransient(code) ? ExitCode.Unreachable : null,
    };

    private static int ExitCodeOf(int status) => status switch
    {
        403 => ExitCode.Unauthorized,
        404 or 410 => ExitCode.NotFound,
        409 or 412 => ExitCode.Conflict,
        502 or 503 or 504 => ExitCode.Unreachable,
        >= 400 and < 500 => ExitCode.InvalidInput,
        _ => ExitCode.Unexpected,
    };
}
