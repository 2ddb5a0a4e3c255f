namespace Pipeline.Embedded.Cluster;

/// <summary>What distinguishes one member from the others.</summary>
internal sealed record MemberOptions
{
    /// <summary>What it does.</summary>
    public MemberRoles Roles { get; init; } = MemberRoles.Worker;

    /// <summary>Its name; null derives one from its machine and folder.</summary>
    public string? Name { get; init; }

    /// <summary>The host name or IP address at which other members reach it; null derives one from its listen address.</summary>
    public string? Address { get; init; }
}
