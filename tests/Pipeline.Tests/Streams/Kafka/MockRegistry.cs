using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>The part of Confluent Schema Registry's API that serializers use, on loopback, with basic authentication.</summary>
internal sealed class MockRegistry : IAsyncDisposable
{
    public const string User = "reader";
    public const string Password = "a password of the tests";

    private readonly List<JsonObject> _schemas = [];
    private readonly WebApplication _app;

    public MockRegistry()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(System.Net.IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(AnswerAsync);
    }

    public string Url => _app.Urls.Single();

    /// <summary>The status with which it answers everything, as a proxy before it might; null while it works.</summary>
    public int? Outage { get; set; }

    public Task StartAsync() => _app.StartAsync();

    /// <summary>Registers a schema, and gives its id.</summary>
    public int Register(string subject, string type, string schema, params (string Name, string Subject)[] references) => (int)Register(
        subject, new JsonObject
        {
            ["schemaType"] = type,
            ["schema"] = schema,
            ["references"] = new JsonArray(
                [.. references.Select(one => new JsonObject { ["name"] = one.Name, ["subject"] = one.Subject, ["version"] = 1 })]),
        })["id"]!;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private JsonObject Register(string subject, JsonObject schema)
    {
        var versions = Versions(subject);
        if (versions.Find(known => (string?)known["schema"] == (string?)schema["schema"]) is { } same)
            return same;
        (schema["subject"], schema["version"], schema["id"]) = (subject, versions.Count + 1, InContextOf(subject).Count + 1);
        _schemas.Add(schema);
        return schema;
    }

    // Each context counts its own ids. A subject in one is written :.CONTEXT:NAME.
    private List<JsonObject> InContextOf(string? subject)
    {
        static string ContextOf(string? name) => name?.Split(':') is ["", var context, _] ? context : "";
        return _schemas.FindAll(schema => ContextOf((string?)schema["subject"]) == ContextOf(subject));
    }

    private List<JsonObject> Versions(string subject) => _schemas.FindAll(schema => (string?)schema["subject"] == subject);

    private async Task AnswerAsync(HttpContext context)
    {
        var expected = $"Basic {Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes($"{User}:{Password}"))}";
        if ((Outage ?? (context.Request.Headers.Authorization == expected ? null : 401)) is { } status)
        {
            context.Response.StatusCode = status;
            return;
        }

        var (found, missing) = context.Request.Path.Value!.Split('/') switch
        {
            [_, "subjects", var subject, "versions"] =>
                (Register(subject, (JsonObject)(await JsonNode.ParseAsync(context.Request.Body))!), 0),
            [_, "subjects", var subject, "versions", "latest"] => (Versions(subject).LastOrDefault(), 40401),
            [_, "subjects", var subject, "versions", var version] => (Versions(subject).Find(one => $"{one["version"]}" == version), 40402),
            [_, "schemas", "ids", var id] => (InContextOf(context.Request.Query["subject"]).Find(one => $"{one["id"]}" == id), 40403),
            _ => (null, 404),
        };
        context.Response.StatusCode = found is null ? 404 : 200;
        await context.Response.WriteAsync((found ?? new JsonObject { ["error_code"] = missing, ["message"] = "Not found" }).ToJsonString());
    }
}
