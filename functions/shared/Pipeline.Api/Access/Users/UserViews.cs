namespace Pipeline.Api;

/// <summary>A user with a personal key.</summary>
/// <param name="Name">The user name, which follows <c>user:</c> in the audit log.</param>
/// <param name="Role"><c>reader</c>, <c>analyst</c>, <c>submitter</c> or <c>operator</c>.</param>
/// <param name="CreatedAt">When the user was added.</param>
/// <param name="KeyCreatedAt">When the current key was created.</param>
/// <param name="KeyExpires">When the current key expires; absent if it never does.</param>
/// <param name="FormerKeyExpires">When the previous key expires; absent if no previous key is still valid.</param>
internal sealed record UserView(
    string Name, string Role, DateTimeOffset CreatedAt, DateTimeOffset KeyCreatedAt, DateTimeOffset? KeyExpires,
    DateTimeOffset? FormerKeyExpires);

/// <summary>All users with a personal key.</summary>
/// <param name="Users">The users, sorted by name.</param>
internal sealed record UserList(IReadOnlyList<UserView> Users);

/// <summary>A new key. It is shown only once.</summary>
/// <param name="Name">The user name.</param>
/// <param name="Role"><c>reader</c>, <c>analyst</c>, <c>submitter</c> or <c>operator</c>.</param>
/// <param name="Key">The key, to be sent in the <c>x-functions-key</c> header.</param>
/// <param name="Expires">When the key expires; absent if it never does.</param>
/// <param name="FormerKeyExpires">When the previous key expires; absent if no previous key is still valid.</param>
internal sealed record UserKey(string Name, string Role, string Key, DateTimeOffset? Expires, DateTimeOffset? FormerKeyExpires);

/// <summary>A user's role.</summary>
/// <param name="Role"><c>reader</c>, <c>analyst</c>, <c>submitter</c> or <c>operator</c>.</param>
internal sealed record UserRole(string Role);
