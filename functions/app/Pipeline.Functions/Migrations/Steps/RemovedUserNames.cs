using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>Up to version 1.4, only the list of removed keys had the names that no new user may take.</summary>
internal sealed class RemovedUserNames : IMigration
{
    public string Title => "list the names of removed users";

    public Task RunAsync(IObjectStore store, CancellationToken ct) => store.EditAsync("access", "users.json", users =>
    {
        if (users is null || users["removedNames"] is not null || users["removedKeys"] is not { } keys) return null;
        var names = keys.AsArray().Select(key => (string?)key?["user"]).Distinct(StringComparer.OrdinalIgnoreCase);
        users["removedNames"] = JsonSerializer.SerializeToNode(names);
        return users;
    }, ct);
}
