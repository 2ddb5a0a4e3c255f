namespace Pipeline.Embedded.Cluster;

/// <summary>What a member does besides serving the API, which every member does.</summary>
[Flags]
internal enum MemberRoles
{
    /// <summary>Nothing else.</summary>
    Api = 0,

    /// <summary>Runs orchestrations and activities.</summary>
    Tasks = 1,

    /// <summary>Runs event hub triggers for its share of the partitions.</summary>
    Streams = 2,

    /// <summary>Runs timers and blob triggers while it holds their lease.</summary>
    Timers = 4,

    /// <summary>Hosts the embedded event hubs, if it is the first member with this role.</summary>
    Hubs = 8,

    /// <summary>All of them.</summary>
    Worker = Tasks | Streams | Timers | Hubs,
}

/// <summary>The names of roles on the command line and in the API.</summary>
internal static class MemberRoleNames
{
    public static string Name(this MemberRoles role) => role.ToString().ToLowerInvariant();

    /// <summary>The single roles that a combination includes.</summary>
    public static IReadOnlyList<string> Names(this MemberRoles roles) =>
        [.. Enum.GetValues<MemberRoles>().Where(role => role != MemberRoles.Worker && roles.HasFlag(role)).Select(Name)];
}
