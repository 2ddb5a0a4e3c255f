using System.Text.Json;
using Pipeline.Governance;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    public Task<GrantView[]> ListGrantsAsync(string? type, string? name, string? to, CancellationToken ct) => SendAsync(
        HttpMethod.Get, $"api/grants{Query(("type", type), ("name", name), ("to", to))}", null, CliJson.Default.GrantViewArray, ct);

    public Task<GrantResult> ChangeGrantsAsync(GrantRequest request, CancellationToken ct) => SendAsync(
        HttpMethod.Post, "api/grants", Json(JsonSerializer.SerializeToUtf8Bytes(request, StoredJson.Options)),
        CliJson.Default.GrantResult, ct);

    public Task<GroupView[]> ListGroupsAsync(CancellationToken ct) =>
        SendAsync(HttpMethod.Get, "api/groups", null, CliJson.Default.GroupViewArray, ct);

    public Task<GroupView> ChangeGroupAsync(string name, GroupChange change, CancellationToken ct) => SendAsync(
        HttpMethod.Post, GroupPath(name), Json(JsonSerializer.SerializeToUtf8Bytes(change, StoredJson.Options)),
        CliJson.Default.GroupView, ct);

    public Task DeleteGroupAsync(string name, CancellationToken ct) => SendAsync(HttpMethod.Delete, GroupPath(name), null, ct);

    /// <summary>Makes a dataset that is about to be uploaded the caller's alone.</summary>
    public Task ReserveCopyAsync(string name, CancellationToken ct) =>
        SendAsync(HttpMethod.Put, $"api/copies/{Segment(name, "dataset's name")}", null, ct);

    private string GroupPath(string name) => $"api/groups/{Segment(name, "group's name")}";
}
