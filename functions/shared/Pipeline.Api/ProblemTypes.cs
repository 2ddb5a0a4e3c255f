using System.Collections.Frozen;

namespace Pipeline.Api;

/// <summary>The kinds of problem that the HTTP API answers with. The <c>type</c> of a problem is the address, on the app itself, at which
/// its kind is told.</summary>
internal static class ProblemTypes
{
    /// <summary>Where all kinds are told.</summary>
    public const string Place = "/api/problems/";

    /// <summary>400: the document is not well-formed JSON.</summary>
    public const string MalformedJson = Place + "malformed-json";

    /// <summary>400: the document is JSON, but not a valid spec.</summary>
    public const string InvalidSpec = Place + "invalid-spec";

    /// <summary>400: a name, path, query parameter or file is not valid.</summary>
    public const string InvalidRequest = Place + "invalid-request";

    /// <summary>401: the request does not say who makes it.</summary>
    public const string Unauthenticated = Place + "unauthenticated";

    /// <summary>403: whoever makes the request may not.</summary>
    public const string Forbidden = Place + "forbidden";

    /// <summary>403: a rule about data forbids it.</summary>
    public const string Policy = Place + "data-policy";

    /// <summary>404: there is no such thing.</summary>
    public const string NotFound = Place + "not-found";

    /// <summary>409: the state of the thing does not allow it, or it exists already.</summary>
    public const string Conflict = Place + "conflict";

    /// <summary>413: the document is larger than allowed.</summary>
    public const string TooLarge = Place + "too-large";

    /// <summary>429 or 503: the caller, or all callers together, ask more than is taken; the header <c>Retry-After</c> says when to try again.</summary>
    public const string TooManyRequests = Place + "too-many-requests";

    /// <summary>503: the store cannot be used at the moment; the header <c>Retry-After</c> says when to try again.</summary>
    public const string StorageUnavailable = Place + "storage-unavailable";

    /// <summary>503: an event hub cannot be reached at the moment; the header <c>Retry-After</c> says when to try again.</summary>
    public const string HubUnavailable = Place + "hub-unavailable";

    /// <summary>507: the store is full.</summary>
    public const string StorageFull = Place + "storage-full";

    /// <summary>Every kind, in the order of status codes.</summary>
    public static IReadOnlyList<ProblemType> All { get; } =
    [
        new(MalformedJson, [400], "The document is not well-formed JSON.",
            "The body is truncated, has a JSON syntax error, or contains a duplicate field.",
            "See the line and column in the detail. Comments and trailing commas are allowed; line breaks in strings are not."),
        new(InvalidSpec, [400], "The spec is not valid.",
            "The document is JSON, but a field is missing, unknown or invalid, or the spec does not match the data it refers to.",
            "'errors' lists every error with its JSON pointer and, for an unknown name, the closest valid one. Set '$schema' to the kind's schema in /api/schemas to validate the spec in your editor."),
        new(InvalidRequest, [400], "The request is not valid.",
            "A name, path, query parameter, header, token or file is not valid for this route.",
            "The detail names the invalid value and what is allowed; /api/docs lists every parameter and its range."),
        new(Unauthenticated, [401], "Authentication required.",
            "The request has no key or token, or an unknown one.",
            "Send a function key as x-functions-key, or a volunteer's token as Authorization: Bearer TOKEN. 'serve' stores its keys in .pipeline/keys.json. If the app requires it, also sign in."),
        new(Forbidden, [403], "Permission denied.",
            "The caller's role or grants do not allow this, or the host is banned from the grid.",
            "The detail names the required role or privilege. Ask the app's operator or the object's owner for it."),
        new(Policy, [403], "Blocked by a data policy.",
            "A dataset's policy restricts the regions where its data may be processed, and this would process or send it elsewhere.",
            "Run the job in an allowed region, or have an operator change the policy: PUT /api/datasets/{name}/policy."),
        new(NotFound, [404], "Not found.",
            "No job, dataset, model, stream, file or host has this name, or it was deleted.",
            "The detail names the route that lists the existing ones."),
        new(Conflict, [409], "Not possible in the current state.",
            "The resource exists, but its state does not allow this: a job with that id already exists, a result is not ready, or the stream or model was modified concurrently.",
            "Check its state and try again when it is ready, or choose another name."),
        new(TooLarge, [413], "The document is too large.",
            "The body is larger than this route accepts.",
            "Put the data in a dataset and reference it in the spec; upload files in parts of a size that the route accepts."),
        new(TooManyRequests, [429, 503], "Too many requests.",
            "This caller (429) or all callers combined (503) exceeded the app's limits.",
            "Wait for the number of seconds in the Retry-After header, then retry."),
        new(StorageUnavailable, [503], "Storage is unavailable.",
            "The disk or storage account is read-only, denies access or is not responding, or the same data is being modified concurrently. Running jobs wait several minutes for it.",
            "The detail gives the cause. Fix it, or wait for the number of seconds in the Retry-After header, then retry."),
        new(HubUnavailable, [503], "The event hub is unavailable.",
            "The hub cannot be reached or is busy. It may have stored some of the events.",
            "Wait for the number of seconds in the Retry-After header, then retry with the same Idempotency-Key."),
        new(StorageFull, [507], "Storage is full.",
            "There is not enough space for the data. No partial data was written.",
            "Free disk space, or delete datasets and results that are no longer needed, then try again."),
    ];

    private static readonly FrozenDictionary<string, ProblemType> ByType = All.ToFrozenDictionary(problem => problem.Type, StringComparer.Ordinal);

    /// <summary>The kind of a problem's <c>type</c>.</summary>
    /// <exception cref="ArgumentException">There is none, so that nobody could look it up.</exception>
    public static ProblemType Find(string type) =>
        ByType.GetValueOrDefault(type) ?? throw new ArgumentException($"'{type}' is not a problem type. Add it to {nameof(ProblemTypes)}.{nameof(All)}.", nameof(type));
}
