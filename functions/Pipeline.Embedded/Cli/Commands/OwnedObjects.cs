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
            var grants = await DescribeGrantsAsync(client, user, ct);
            return await ListAsync(client, user, ct) is not [_, ..] owned ? grants :
            [
                $"These have no owner now: {Names(owned)}. A granted view among them can no longer read closed tables. "
                + "Write ALTER … OWNER TO for each.",
                .. grants,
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
        var notes = await DescribeGrantsAsync(client, user, ct);
        foreach (var one in owned)
        {
            var result = await client.ChangeGrantsAsync(new GrantRequest("owner", one.Name, [successor], Type: one.Type), ct);
            notes.AddRange(result.Notices.Select(notice => Shown.Text(notice)));
        }

        if (owned.Count > 0) notes.Add($"{Shown.Text(successor)} now owns {Names(owned)}. A granted view reads with its owner's rights.");
        return notes;
    }

    private static async Task<List<string>> DescribeGrantsAsync(PipelineClient client, string user, CancellationToken ct) =>
    [
        .. (await client.ListGrantsAsync(null, null, null, ct))
            .Where(row => row.Opens.Contains(GrantView.DataOf(UserStore.Prefix + user), StringComparer.OrdinalIgnoreCase))
            .Select(row => Shown.Text($"The grant on schema {row.Name} to {row.Grantee} no longer opens the user's closed data in "
                + "later tables. The new owner of that data can repeat it.")),
    ];

    private static async Task<List<GrantView>> ListAsync(PipelineClient client, string user, CancellationToken ct) =>
    [
        .. (await client.ListGrantsAsync(null, null, UserStore.Prefix + user, ct))
            .Where(row => row.Privilege == "OWNER" && row.Grantee.Equals(UserStore.Prefix + user, StringComparison.OrdinalIgnoreCase)),
    ];

    private static string Names(List<GrantView> owned) =>
        string.Join(", ", owned.Select(one => Shown.Text(one.Type == "table" ? one.Name : $"{one.Type} {one.Name}")));
}
