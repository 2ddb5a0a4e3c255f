namespace Pipeline.Api;

/// <summary>There is nothing of the name that somebody asked for. The HTTP API answers 404 with the message.</summary>
/// <param name="message">What is not there, and where those that there are can be found.</param>
public sealed class NotFoundException(string message) : Exception(message)
{
    // The name comes from outside, and more of it would only fill the answer.
    private const int MostShown = 80;

    /// <summary>Of a kind of thing that a route lists.</summary>
    /// <param name="kind">What was asked for, for instance <c>job</c>.</param>
    /// <param name="name">The name that nothing has.</param>
    /// <param name="list">The route that lists all of the kind, for instance <c>/api/jobs</c>.</param>
    public NotFoundException(string kind, string name, string list)
        : this($"There is no {kind} '{(name.Length > MostShown ? name[..MostShown] + "…" : name)}'. GET {list} lists the existing ones.")
    {
    }
}

/// <summary>What was asked does not fit the state of the job, for instance a second job with its id.</summary>
public sealed class ConflictException(string message) : Exception(message);

/// <summary>The request may succeed in a moment. The HTTP API answers 503 with <c>Retry-After</c>.</summary>
/// <param name="type">One of the <see cref="ProblemTypes"/>.</param>
/// <param name="message">What is unavailable.</param>
internal sealed class UnavailableException(string type, string message) : Exception(message)
{
    public string Type => type;
}
