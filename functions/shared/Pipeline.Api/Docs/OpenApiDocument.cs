using System.Reflection;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Api;

/// <summary>Makes the OpenAPI document of the app's HTTP functions, of their attributes and the comments in the code.</summary>
internal sealed class OpenApiDocument
{
    private const string Json = "application/json";

    private readonly XmlDocs _docs;
    private readonly TypeSchemas _types;
    private readonly IReadOnlyList<SpecSchema> _specs;

    // Names of schemas that stand for several.
    private readonly Dictionary<string, List<string>> _merged = new(StringComparer.Ordinal);

    private OpenApiDocument(IReadOnlyList<SpecSchema> specs)
    {
        _docs = new XmlDocs();
        _types = new TypeSchemas(_docs);
        _specs = specs;
    }

    /// <summary>Makes the document.</summary>
    /// <param name="modules">The assemblies with the functions.</param>
    /// <param name="specs">The schemas of specs.</param>
    public static JsonObject Make(IEnumerable<Assembly> modules, IReadOnlyList<SpecSchema> specs) =>
        new OpenApiDocument(specs).Make(ApiFunction.Of(modules));

    private JsonObject Make(IReadOnlyList<ApiFunction> functions)
    {
        var paths = new JsonObject();
        foreach (var function in functions)
        {
            var path = $"/{RouteParameter.Template(function.Trigger.Route!)}";
            if (paths[path] is not JsonObject operations)
                paths[path] = operations = [];
            foreach (var verb in function.Trigger.Methods!)
                operations[verb] = Operation(function, verb);
        }
        var schemas = new JsonObject { [nameof(Problem)] = ProblemSchema() };
        foreach (var (name, schema) in SpecComponents.Of(_specs))
            schemas[name] = schema;
        foreach (var (name, schema) in _types.All())
            schemas[name] ??= ClientSchemas.Of(schema);
        foreach (var (name, answers) in _merged)
            schemas[name] = Merged([.. answers.Select(answer => schemas[answer]!.AsObject())]);
        return new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject
            {
                ["title"] = "Pipeline",
                ["version"] = typeof(OpenApiDocument).Assembly.GetName().Version!.ToString(3),
                ["description"] = "Distributed processing in one serverless app: jobs, streams, models, simulations and a volunteer grid.",
            },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = "/" }),
            ["tags"] = new JsonArray([.. functions.Select(Tag).Distinct().Order(StringComparer.Ordinal).Select(tag => new JsonObject { ["name"] = tag })]),
            ["paths"] = paths,
            ["components"] = new JsonObject { ["schemas"] = schemas, ["securitySchemes"] = SecuritySchemes() },
        };
    }

    private JsonObject Operation(ApiFunction function, string verb)
    {
        var queries = function.Method.GetCustomAttributes<QueryAttribute>().Concat(function.Method.GetCustomAttributes().OfType<IQueryParameters>().SelectMany(p => p.Parameters)).ToList();
        var body = function.Method.GetCustomAttribute<TakesAttribute>();
        var route = RouteParameter.Of(function.Trigger.Route!).ToList();
        var operation = new JsonObject
        {
            ["operationId"] = verb == function.Trigger.Methods![0] ? function.OperationId : $"{function.OperationId}{char.ToUpperInvariant(verb[0])}{verb[1..]}",
            ["tags"] = new JsonArray(Tag(function)),
            ["summary"] = _docs.Of(function.Method) ?? function.Name,
            ["x-role"] = function.Role?.ToString().ToLowerInvariant() ?? "anybody",
            ["parameters"] = new JsonArray([.. route.Select(p => Parameter(p.Name, "path", p.About, true, p.Schema)), .. queries.Select(Parameter)]),
        };
        if (body is not null)
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content(body) };
        operation["responses"] = Responses(function, route.Count > 0 || queries.Count > 0, route.Count > 0, body);
        operation["security"] = Security(function.Role);
        return operation;
    }

    private JsonObject Responses(ApiFunction function, bool hasParameters, bool namesThings, TakesAttribute? body)
    {
        var responses = new JsonObject();
        var successes = function.Method.GetCustomAttributes<AnswersAttribute>().ToList();
        var any = AnyOf(function, [.. successes.Select(a => a.Type).OfType<Type>().Distinct()]);
        foreach (var answers in successes.GroupBy(a => a.Status).OrderBy(g => g.Key))
        {
            var content = new JsonObject();
            foreach (var answer in answers.Where(a => a.Type is not null || a.MediaType is not null))
                content[answer.MediaType ?? Json] = new JsonObject { ["schema"] = answer.Type is { } type ? any?.DeepClone() ?? ClientSchemas.Of(_types.Of(type)) : Content(answer.MediaType!) };
            var response = new JsonObject { ["description"] = Describe(answers.First()) };
            if (answers.SelectMany(a => a.Headers).Select(h => h.Split(": ", 2)).ToList() is { Count: > 0 } headers)
                response["headers"] = new JsonObject([.. headers.Select(h => KeyValuePair.Create(h[0], (JsonNode?)new JsonObject { ["description"] = h[1], ["schema"] = new JsonObject { ["type"] = "string" } }))]);
            if (content.Count > 0)
                response["content"] = content;
            responses[$"{answers.Key}"] = response;
        }
        var problems = Problems(function, hasParameters, namesThings, body).Distinct().Select(ProblemTypes.Find).SelectMany(p => p.Statuses.Select(status => (Status: status, Problem: p)));
        foreach (var group in problems.GroupBy(p => p.Status, p => p.Problem).OrderBy(g => g.Key))
        {
            responses[$"{group.Key}"] = new JsonObject
            {
                ["description"] = string.Join(" ", group.Select(p => p.Title)) + (group.Key == StatusCodes.Status401Unauthorized ? " The Functions host itself rejects a wrong key, without a body." : ""),
                ["content"] = new JsonObject { ["application/problem+json"] = new JsonObject { ["schema"] = Reference(nameof(Problem)) } },
                ["x-problems"] = SpecTypes.Array(group.Select(p => p.Name)),
            };
        }
        responses["default"] = new JsonObject { ["description"] = "Internal error; see the app's log." };
        return responses;
    }

    private static IEnumerable<string> Problems(ApiFunction function, bool hasParameters, bool namesThings, TakesAttribute? body)
    {
        if (function.Role is not null)
        {
            yield return ProblemTypes.Unauthenticated;
            yield return ProblemTypes.Forbidden;
            yield return ProblemTypes.StorageUnavailable;
        }
        if (hasParameters)
            yield return ProblemTypes.InvalidRequest;
        if (namesThings)
            yield return ProblemTypes.NotFound;
        if (body is not null)
        {
            yield return ProblemTypes.TooLarge;
            if (body.MediaType is null or Json)
                yield return ProblemTypes.MalformedJson;
            yield return body.Spec is not null ? ProblemTypes.InvalidSpec : ProblemTypes.InvalidRequest;
        }
        foreach (var type in function.Method.GetCustomAttribute<MayFailAttribute>()?.Types ?? [])
            yield return type;
    }

    private JsonObject Content(TakesAttribute body)
    {
        var schema = body.Spec == "job" ? Reference(SpecComponents.Job)
            : body.Spec is { } kind ? Reference(SpecComponents.NameOf(_specs.First(s => s.Kind == kind)))
            : body.Type is { } type ? ClientSchemas.Of(_types.Of(type)) : Content(body.MediaType!);
        return new JsonObject { [body.MediaType ?? Json] = new JsonObject { ["schema"] = schema } };
    }

    // What has several answers has one schema for all: generated clients know only one.
    private JsonObject? AnyOf(ApiFunction function, List<Type> types)
    {
        if (types.Count < 2)
            return null;
        var name = $"{function.OperationId}Answer";
        _merged[name] = [.. types.Select(type => ((string)_types.Of(type)["$ref"]!).Split('/')[^1])];
        return Reference(name);
    }

    private static JsonObject Merged(IReadOnlyList<JsonObject> schemas)
    {
        var properties = new JsonObject();
        foreach (var (name, schema) in schemas.SelectMany(s => s["properties"]!.AsObject()))
            properties.TryAdd(name, schema?.DeepClone());
        var merged = new JsonObject
        {
            ["type"] = "object",
            ["description"] = string.Join(" Or: ", schemas.Select(s => (string?)s["description"])),
            ["properties"] = properties,
        };
        var required = schemas.Select(s => s["required"]?.AsArray().Select(r => (string)r!) ?? []).Aggregate((one, other) => one.Intersect(other)).ToList();
        if (required.Count > 0)
            merged["required"] = SpecTypes.Array(required);
        return merged;
    }

    private static JsonObject Content(string mediaType) => mediaType switch
    {
        Json => [],
        "application/schema+json" => new JsonObject { ["type"] = "object" },
        "text/html" => new JsonObject { ["type"] = "string" },
        _ => new JsonObject { ["type"] = "string", ["format"] = "binary" },
    };

    private JsonObject Parameter(QueryAttribute query)
    {
        var schema = query.Least is { } least ? ClientSchemas.Formatted(SpecTypes.Integer(least, query.Most!.Value).Schema())
            : query.Words is { } words ? _types.Of(words) : new JsonObject { ["type"] = "string" };
        if (query.Default is { } otherwise)
            schema["default"] = otherwise;
        return Parameter(query.Name, "query", query.About, query.Required, schema);
    }

    private static JsonObject Parameter(string name, string place, string about, bool required, JsonObject schema) =>
        new() { ["name"] = name, ["in"] = place, ["description"] = about, ["required"] = required, ["schema"] = schema };

    private string Describe(AnswersAttribute answer) => answer.Status switch
    {
        StatusCodes.Status204NoContent => "Success; no content.",
        StatusCodes.Status206PartialContent => "Partial content, in response to a range request.",
        StatusCodes.Status304NotModified => "Not modified.",
        _ => answer.Type is { IsGenericType: false } type && _docs.Of(type) is { } about ? about
            : answer.Type is { IsGenericType: true } list && _docs.Of(list.GetGenericArguments()[0]) is { } each ? $"An array. Each entry: {each}"
            : "The requested content.",
    };

    private static JsonObject ProblemSchema() => new()
    {
        ["type"] = "object",
        ["description"] = "Problem details, as defined by RFC 9457.",
        ["properties"] = new JsonObject
        {
            ["type"] = new JsonObject { ["description"] = "The problem type: the URL of its description.", ["type"] = "string", ["examples"] = SpecTypes.Array(ProblemTypes.All.Select(p => p.Type)) },
            ["title"] = new JsonObject { ["description"] = "A short summary of the problem type.", ["type"] = "string" },
            ["status"] = new JsonObject { ["description"] = "The HTTP status code.", ["type"] = "integer", ["format"] = "int32" },
            ["detail"] = new JsonObject { ["description"] = "What went wrong in this request, and how to fix it.", ["type"] = "string" },
            ["errors"] = new JsonObject
            {
                ["description"] = "All validation errors in the input.",
                ["type"] = "array",
                ["items"] = new JsonObject
                {
                    ["type"] = "object",
                    ["properties"] = new JsonObject
                    {
                        ["pointer"] = new JsonObject { ["description"] = "A JSON pointer, empty for the whole document.", ["type"] = "string" },
                        ["detail"] = new JsonObject { ["description"] = "What is wrong and how to fix it.", ["type"] = "string" },
                    },
                    ["required"] = new JsonArray("pointer", "detail"),
                },
            },
        },
        ["required"] = new JsonArray("type", "title", "status", "detail"),
    };

    private static JsonObject SecuritySchemes() => new()
    {
        ["key"] = new JsonObject { ["type"] = "apiKey", ["in"] = "header", ["name"] = "x-functions-key", ["description"] = "A function key; its role determines access." },
        ["code"] = new JsonObject { ["type"] = "apiKey", ["in"] = "query", ["name"] = "code", ["description"] = "The same key in the query, if a header cannot be sent. URLs are logged: prefer the header." },
        ["entra"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer", ["bearerFormat"] = "JWT", ["description"] = "On Azure with App Service authentication: a Microsoft Entra ID token with an app role, in addition to a key. The lower role applies." },
        ["volunteer"] = new JsonObject
        {
            ["type"] = "http",
            ["scheme"] = "bearer",
            ["description"] = "A volunteer or host token, as returned on registration. It may also be sent as x-pipeline-token.",
        },
    };

    private static JsonArray Security(Role? role)
    {
        if (role is null)
            return [];
        var named = role.Value.ToString().ToLowerInvariant();
        return role == Role.Volunteer ? [Needs("volunteer")] : [Needs("key"), Needs("code"), Needs("key", "entra")];

        JsonObject Needs(params string[] schemes) => new([.. schemes.Select(s => KeyValuePair.Create(s, (JsonNode?)new JsonArray(named)))]);
    }

    private static string Tag(ApiFunction function) => function.Trigger.Route!.Split('/') switch
    {
        ["api", "docs" or "openapi.json" or "problems" or "schemas", ..] => "documentation",
        ["api", var thing, ..] => thing,
        _ => "dashboard",
    };

    private static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };
}
