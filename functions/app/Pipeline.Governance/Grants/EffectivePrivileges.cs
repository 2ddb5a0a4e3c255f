using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds what users can do in the end: by their roles, their grants and groups, ownership and lineage.</summary>
/// <param name="check">The rights of the user who asks. The answer has only the objects on which they have a privilege.</param>
internal sealed class EffectivePrivileges(AccessCheck check)
{
    public async Task<List<UserPrivileges>> ListAsync(
        IEnumerable<(Identity User, Role? Role)> users, SchemaFiles schemas, CancellationToken ct)
    {
        var subjects = (await check.Graph.Relations.ListAsync("", ct)).Where(one => !SchemaNames.IsTemporary(one.Name))
            .Select(one => DataUse.Dataset(one.Name)).Concat((await schemas.ListAsync(ct)).Select(one => DataUse.Schema(one.Name)));
        var visible = (await Concurrent.SelectAsync([.. subjects], check.Graph.GetAsync, ct)).Where(check.MaySeeGrantsOn).ToList();
        var all = new List<UserPrivileges>();
        foreach (var (user, role) in users)
        {
            var own = check.For(user);
            var (tables, ofSchemas) = (new Dictionary<string, string>(), new Dictionary<string, string>());
            foreach (var node in visible)
            {
                var privilege = new[] { own.PrivilegeOn(node), MaxOf(role) }.Min();
                if (privilege == Privilege.None || await own.PredictDenialAsync(node.Subject, privilege) is not null) continue;
                var (type, name) = Securables.Of(node.Subject)!;
                (type == SecurableType.Schema ? ofSchemas : tables)[name] = AccessStatement.WordOf(privilege);
            }

            all.Add(new UserPrivileges(IdentityFunctions.NameOf(user), tables, ofSchemas));
        }

        return all;
    }

    private static Privilege MaxOf(Role? role) => role switch
    {
        Role.Submitter or Role.Operator => Privilege.All,
        Role.Reader or Role.Analyst => Privilege.Select,
        _ => Privilege.None,
    };
}
