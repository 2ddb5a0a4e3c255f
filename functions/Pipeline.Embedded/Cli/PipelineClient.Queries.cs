using System.Globalization;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The latest queries of a user, or all that the caller may see.</summary>
    public Task<QueryPage> ListQueriesAsync(string? user, int top, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get, string.Create(CultureInfo.InvariantCulture, $"api/queries?top={top}&user={Uri.EscapeDataString(user ?? "")}"),
        null, CliJson.Default.QueryPage, cancellationToken);
}
