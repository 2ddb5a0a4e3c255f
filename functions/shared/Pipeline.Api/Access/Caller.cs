using Microsoft.AspNetCore.Http;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Who calls, as far as that is known.</summary>
/// <param name="Role">What the caller may do.</param>
/// <param name="Name">A name for logs: <c>key:</c> and the key's name or the first characters of its hash, <c>entra:</c> and the user's name, or
/// <c>volunteer:</c> and the id.</param>
public sealed record Caller(Role Role, string Name) : ICaller
{
    private const string VolunteerPrefix = "volunteer:";

    private static readonly object s_item = new();

    /// <summary>Whose request the running code works for, for logs; null where it is nobody's.</summary>
    public static Caller? Current => AccessContext.Caller as Caller;

    // A volunteer gets only what a job's owner has published.
    Identity? ICaller.User => Role == Role.Volunteer ? null : ToIdentity();

    /// <summary>The object ids of the caller's groups in Microsoft Entra, separated by spaces; null for none.</summary>
    internal string? EntraGroups { get; init; }

    /// <summary>The object id of the caller's account in Microsoft Entra; null for other callers.</summary>
    internal Guid? EntraObjectId { get; init; }

    /// <summary>The volunteer's id; null for others.</summary>
    public string? VolunteerId => Role == Role.Volunteer ? Name[VolunteerPrefix.Length..] : null;

    /// <summary>Whether the caller may do what asks for a role.</summary>
    public bool Has(Role required) =>
        required == Role.Volunteer || Role == Role.Volunteer ? Role == required
        : AccessSettings.Rank(Role) >= AccessSettings.Rank(required);

    /// <summary>Who makes a request that was let through; null for a request to what is open to all.</summary>
    public static Caller? Of(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.HttpContext.Items.TryGetValue(s_item, out var caller) ? caller as Caller : null;
    }

    internal static Caller Volunteer(string id) => new(Role.Volunteer, VolunteerPrefix + id);

    internal Identity ToIdentity() =>
        new(Name, Role == Role.Operator) { Groups = [.. (EntraGroups?.Split(' ') ?? []).Select(id => $"entra:{id}")] };

    internal void SetOn(HttpContext http)
    {
        http.Items[s_item] = this;
        Enter();
    }

    /// <summary>Acts as this caller until the calling asynchronous method ends.</summary>
    internal void Enter() => AccessContext.Enter(this);
}
