namespace Pipeline.Storage;

/// <summary>What a user can do, as <c>SELECT</c>, <c>MODIFY</c> or <c>ALL</c>. What they cannot use is left out.</summary>
/// <param name="User">The user, as <c>current_user</c> gives them.</param>
/// <param name="Tables">The privilege on each table and view.</param>
/// <param name="Schemas">The privilege on each schema.</param>
internal sealed record UserPrivileges(string User, IReadOnlyDictionary<string, string> Tables, IReadOnlyDictionary<string, string> Schemas);
