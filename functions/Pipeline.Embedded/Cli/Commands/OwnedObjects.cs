using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Governance;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>What a user owns who is about to be removed.</summary>
internal static class OwnedObjects
{
    /// <summary>Notes that name it. A failure must not prevent the removal.</summary>
    public static async Task<List<string>> DescribeAsync(PipelineClient client, string user, CancellationToken ct)
    {
        try
        {
            return await ListAsync(client, user, ct) is not [_, ..] owned ? [] :
            [
                $"These have no owner now: {Names(owned)}. A granted view among them can no longer read closed tables. "
                + "Write ALTER … OWNER TO for each.",
            ];
        }
        catch (CliException e)
        {
            return [$"Cannot list what the user owns: {Shown.Text(e.Message)}"];
        }
    }

    /// <summary>Gives it another owner, and returns notes that name it.</summary>
    public static async Task<List<string>> ReassignAsync(PipelineClient client, string user, string successor, CancellationToken ct)
    {
        var owned = await ListAsync(client, user, ct);
        foreach (var one in owned) await client.ChangeGrantsAsync(new GrantRequest("owner", one.Name, [successor], Type: one.Type), ct);
        return owned.Count == 0 ? [] : [$"{Shown.Text(successor)} now owns {Names(owned)}. A granted view reads with its owner's rights."];
    }

    private static async Task<List<GrantView>> ListAsync(PipelineClient client, string user, CancellationToken ct) =>
    [
        .. (await client.ListGrantsAsync(null, null, UserStore.Prefix + user, ct))
            .Where(row => row.Privilege == "OWNER" && row.Grantee.Equals(UserStore.Prefix + user, StringComparison.OrdinalIgnoreCase)),
    ];

    private static string Names(List<GrantView> owned) =>
        string.Join(", ", owned.Select(one => Shown.Text(one.Type == "table" ? one.Name : $"{one.Type} {one.Name}")));
}
