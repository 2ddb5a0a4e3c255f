namespace Pipeline.Jobs;

/// <summary>The ids of orchestrations that are derived from names, such as that of a dataset: the same name, the same id.</summary>
internal static class OrchestrationId
{
    /// <summary>The most characters of an id: what the Durable Task Scheduler takes, which takes least.</summary>
    public const int MaxLength = 100;

    /// <summary>An id made of what the orchestration does, or of the id that it belongs to, and of a name. A name that Durable Functions
    /// would refuse goes in as its hash.</summary>
    /// <param name="purpose">Letters, digits and hyphens; 64 at most.</param>
    /// <param name="name">Any text.</param>
    public static string Of(string purpose, string name) => Plain(purpose, name) is { } plain && IsTaken(plain)
        ? plain
        // No plain id has a dot here, so that no name can be chosen to meet the hash of another.
        : $"{purpose}.{Fingerprint.Of(name)}";

    private static string Plain(string purpose, string name) => $"{purpose}-{name}";

    // Printable ASCII without what separates the parts of an address; an '@' begins the id of an entity.
    private static bool IsTaken(string id) =>
        id.Length <= MaxLength && id[0] != '@' && id.All(c => c is >= ' ' and <= '~' and not ('/' or '\\' or '#' or '?'));
}
