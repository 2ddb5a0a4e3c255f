using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds the users and groups behind the names in grants.</summary>
internal sealed class Principals(UserStore users)
{
    private const int MaxNameLength = 300;

    /// <summary>A name with its kind, as grants store it.</summary>
    /// <exception cref="StorageException">The name is unknown or ambiguous.</exception>
    public async Task<string> ResolveAsync(string written, AccessRules rules, CancellationToken ct)
    {
        if (written.Length > MaxNameLength || written.Any(char.IsControl))
            throw Unknown($"A user or a group has a name of up to {MaxNameLength} characters, without control characters.");
        if (SqlNames.Same(written, Grant.Public)) return Grant.Public;
        string?[] candidates = written.Split(':', 3) switch
        {
            // Neither Microsoft Entra nor the Functions host can be asked whether these exist.
            ["entra" or "key", [_, ..]] => [written],
            ["group", "entra", var id] => Guid.TryParse(id, out var guid) ? [$"group:entra:{guid}"]
                : throw Unknown($"Name a group of Microsoft Entra by its object id, not by '{id}'."),
            ["group", var name] => [GroupOf(name)],
            ["user", var name] => [await UserOfAsync(name)],
            _ => [await UserOfAsync(written), GroupOf(written)],
        };
        return candidates.OfType<string>().ToList() switch
        {
            [var only] => only,
            [var user, var group] => throw Unknown($"'{written}' is both a user and a group. Write \"{user}\" or \"{group}\"."),
            _ => throw Unknown($"There is no user or group '{written}'. Add it with 'pipeline users' or 'pipeline groups', "
                + "or write \"entra:NAME\" for an account of Microsoft Entra."),
        };

        string? GroupOf(string name) => rules.Groups.TryGetKey(name, out var stored) ? Grant.GroupPrefix + stored : null;

        async Task<string?> UserOfAsync(string name) =>
            await users.FindByNameAsync(name, TimeSpan.Zero, ct) is { } user ? UserStore.Prefix + user.Name : null;
    }

    /// <summary>The app's users with their roles. Accounts of Microsoft Entra and host keys cannot be listed.</summary>
    public async Task<List<(Identity User, Role? Role)>> ListAsync(CancellationToken ct) =>
    [
        .. from user in (await users.ReadAsync(ct)).Users
           let role = AccessSettings.RoleOf(user.Role)
           select (new Identity(UserStore.Prefix + user.Name, role == Role.Operator), role),
    ];

    /// <summary>All whom grants restrict: those users, the others that some rules name, and <c>public</c> for the rest.</summary>
    public async Task<List<Identity>> ListRestrictedAsync(IEnumerable<AccessRules> rules, CancellationToken ct)
    {
        var lists = rules.SelectMany(one => one.Objects.Values).ToList();
        var grantees = lists.SelectMany(list => list.Grants).Select(grant => new Identity(grant.Grantee));
        var all = (await ListAsync(ct)).Select(one => one.User).Concat(lists.Select(list => list.Owner).OfType<Identity>())
            .Concat(grantees).Append(new Identity(Grant.Public)).DistinctBy(user => user.Name, StringComparer.OrdinalIgnoreCase);
        return [.. all.Where(user => !user.IsOperator && !user.Name.StartsWith("removed:", StringComparison.Ordinal))];
    }

    /// <summary>A stored identity with its current role. Only the app's own users can be looked up.</summary>
    public async Task<Identity> RefreshAsync(Identity stored, CancellationToken ct)
    {
        if (!stored.Name.StartsWith(UserStore.Prefix, StringComparison.Ordinal)) return stored;
        return await users.FindByNameAsync(stored.Name[UserStore.Prefix.Length..], UserStore.KeptFor, ct) is { } user
            ? stored with { IsOperator = AccessSettings.RoleOf(user.Role) == Role.Operator }
            : new Identity($"removed:{stored.Name}");
    }

    private static StorageException Unknown(string message) => new(message) { Code = ErrorCodes.UnknownObject };
}
