using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>Who a job, a schedule or a subscription runs as. It is stored outside the spec, so that no spec can set it.</summary>
/// <param name="Name">The caller's name, such as <c>user:anna</c>.</param>
/// <param name="Role">The caller's role at submission.</param>
/// <param name="UserCreatedAt">For a schedule or subscription of a user: distinguishes them from a later user of the same name.</param>
internal sealed record Owner(string Name, Role Role, DateTimeOffset? UserCreatedAt = null)
{
    /// <summary>The <see cref="Caller.EntraGroups"/> at submission.</summary>
    public string? EntraGroups { get; init; }

    /// <summary>The <see cref="Caller.EntraObjectId"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Guid? EntraObjectId { get; init; }

    /// <summary>Whether the settings had a key of this name at submission.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsNamedKey { get; init; }

    /// <summary>The current caller; null if there is none.</summary>
    public static Owner? OfCaller() => Caller.Current is { } caller
        ? new Owner(caller.Name, caller.Role) { EntraGroups = caller.EntraGroups, EntraObjectId = caller.EntraObjectId }
        : null;

    public Caller ToCaller() => new(Role, Name) { EntraGroups = EntraGroups, EntraObjectId = EntraObjectId };
}
