using Microsoft.AspNetCore.Http;

namespace Pipeline.Api;

/// <summary>Says how the audit log calls what an HTTP function does. Without it, <c>GET</c> is not recorded, and all else is a <c>change</c>.</summary>
/// <param name="what"><c>read</c> or <c>export</c>.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class AuditedAttribute(string what) : Attribute
{
    /// <summary>Somebody sees data.</summary>
    public const string Read = "read";

    /// <summary>Somebody takes data away as a file.</summary>
    public const string Export = "export";

    /// <summary>Somebody changes something.</summary>
    public const string Change = "change";

    /// <summary>Somebody sends events. The log sums these requests up; see <see cref="AuditTally"/>.</summary>
    internal const string Post = "post";

    /// <summary>How the log calls it.</summary>
    public string What { get; } = what;
}

/// <summary>Keeps an HTTP function that is no <c>GET</c> out of the audit log.</summary>
/// <param name="reason">Why: it changes nothing, or is recorded elsewhere.</param>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NotAuditedAttribute(string reason) : Attribute
{
    /// <summary>Why.</summary>
    public string Reason { get; } = reason;
}

/// <summary>Keeps who has asked for what.</summary>
internal interface IRequestAudit
{
    /// <summary>Records a request that was let through, before it is answered.</summary>
    /// <param name="caller">Whose it is.</param>
    /// <param name="what">What it does, as <see cref="AuditedAttribute"/> says; null where only the sign-in counts.</param>
    /// <param name="request">The request.</param>
    Task RecordAsync(Caller caller, string? what, HttpRequest request);
}

/// <summary>An <see cref="IRequestAudit"/> that also records denied requests.</summary>
internal interface IDenialAudit
{
    /// <summary>Records a request that gets a 403.</summary>
    Task RecordDeniedAsync(Caller caller, string? what, string rule, HttpRequest request);

    /// <summary>Records the use of a key that is no longer valid, once an hour for each user.</summary>
    Task RecordRevokedAsync(RevokedKey key);
}

/// <summary>Runs an HTTP function in an <see cref="AuditScope"/>, as it checks roles or sets an <see cref="AuditNote"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class DefersAuditAttribute : Attribute;

/// <summary>A feature of a request: what its audit record contains besides the method and the path.</summary>
internal sealed record AuditNote(string Text);

/// <summary>A feature of a recorded post: it adds the request, with the number of its events, to the sum in the audit log.</summary>
internal sealed record AuditTally(Action<long> Add);

/// <summary>Records nothing: for apps without an audit log.</summary>
internal sealed class NoAudit : IRequestAudit
{
    public Task RecordAsync(Caller caller, string? what, HttpRequest request) => Task.CompletedTask;
}
