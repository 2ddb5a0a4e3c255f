using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Http.Durable;

/// <summary>The URLs of the Durable HTTP API of one host.</summary>
internal sealed class DurableUrls(DurableTaskClient client, Uri baseAddress, string hubName, string key)
{
    /// <summary>What every path of the API starts with.</summary>
    public const string Path = "/runtime/webhooks/durabletask";

    /// <summary>Where the API begins.</summary>
    public string Base => baseAddress.GetLeftPart(UriPartial.Authority) + Path;

    /// <summary>What the query of every request holds.</summary>
    public string Query => $"taskHub={Uri.EscapeDataString(hubName)}&connection=Storage&code={Uri.EscapeDataString(key)}";

    /// <summary>The task hub's client as functions get it, with the management URLs of its instances.</summary>
    public DurableTaskClient Client => WorkerInternals.Client(client, Query, Base);

    /// <summary>Where the status of an instance is.</summary>
    public string StatusOf(string instanceId) => Client.CreateHttpManagementPayload(instanceId).StatusQueryGetUri!;

    /// <summary>All URLs of an instance, as the body of an answer.</summary>
    public JsonNode? BodyOf(string instanceId) => JsonSerializer.SerializeToNode(Client.CreateHttpManagementPayload(instanceId), JsonSerializerOptions.Web);
}
