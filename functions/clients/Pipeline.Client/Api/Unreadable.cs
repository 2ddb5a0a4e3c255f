namespace Pipeline.Api;

/// <summary>An item that cannot be listed because its file is corrupt or a policy denies this app access to it.</summary>
/// <param name="Name">The item's name.</param>
/// <param name="Reason">The cause, and how to fix it.</param>
public sealed record Unreadable(string Name, string Reason);
