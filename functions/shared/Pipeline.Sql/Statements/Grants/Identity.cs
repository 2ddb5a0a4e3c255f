namespace Pipeline.Sql;

/// <summary>A user, as far as grants and views depend on one.</summary>
/// <param name="Name">With its kind: <c>user:anna</c>, <c>entra:anna@example.com</c> or <c>key:3716e6d2</c>.</param>
/// <param name="IsOperator">Whether no grant is needed.</param>
internal sealed record Identity(string Name, bool IsOperator = false)
{
    /// <summary>The names of the user's groups. Those from Microsoft Entra are <c>entra:</c> and the object id.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    public bool Is(string? name) => string.Equals(Name, name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a name with its kind is that of the user, or of one of their groups.</summary>
    public bool ActsAs(string? name) => Is(name) || Groups.Any(group => SqlNames.Same($"group:{group}", name ?? ""));
}
