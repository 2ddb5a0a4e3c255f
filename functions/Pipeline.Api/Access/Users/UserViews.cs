namespace Pipeline.Api;

/// <summary>Somebody who has a key of their own.</summary>
/// <param name="Name">The name, as the audit log has it behind <c>user:</c>.</param>
/// <param name="Role"><c>reader</c>, <c>submitter</c> or <c>operator</c>.</param>
/// <param name="CreatedAt">When the person was added.</param>
/// <param name="KeyCreatedAt">When the present key was made.</param>
/// <param name="KeyExpires">When that key ends; absent where it does not.</param>
/// <param name="FormerKeyExpires">Until when a former key is still accepted; absent where none is.</param>
public sealed record UserView(string Name, string Role, DateTimeOffset CreatedAt, DateTimeOffset KeyCreatedAt, DateTimeOffset? KeyExpires, DateTimeOffset? FormerKeyExpires);

/// <summary>All who have a key of their own.</summary>
/// <param name="Users">The people, by name.</param>
public sealed record UserList(IReadOnlyList<UserView> Users);

/// <summary>A new key. It is shown this once.</summary>
/// <param name="Name">Whose it is.</param>
/// <param name="Role"><c>reader</c>, <c>submitter</c> or <c>operator</c>.</param>
/// <param name="Key">The key, for the header <c>x-functions-key</c>.</param>
/// <param name="Expires">When it ends; absent where it does not.</param>
/// <param name="FormerKeyExpires">Until when the former key is still accepted; absent where there is none.</param>
public sealed record UserKey(string Name, string Role, string Key, DateTimeOffset? Expires, DateTimeOffset? FormerKeyExpires);

/// <summary>What somebody may do.</summary>
/// <param name="Role"><c>reader</c>, <c>submitter</c> or <c>operator</c>.</param>
public sealed record UserRole(string Role);
