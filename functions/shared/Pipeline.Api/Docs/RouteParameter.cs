using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Api;

/// <summary>A parameter in a function's route.</summary>
/// <param name="Name">Its name.</param>
/// <param name="About">What it means, by what it stands behind.</param>
/// <param name="Schema">The schema of its value.</param>
internal sealed partial record RouteParameter(string Name, string About, JsonObject Schema)
{
    private static readonly Dictionary<string, string> Meanings = new(StringComparer.Ordinal)
    {
        ["groups/{name}"] = "The group.",
        ["copies/{name}"] = "The dataset that will hold the copy.",
        ["jobs/{id}"] = "The job's id.",
        ["artifacts/{file}"] = "The name of a file that the job produced, for example confusion.png.",
        ["archives/{file}"] = "The name of a tar file in the job's list of archives.",
        ["frames/{file}"] = "The zero-based frame number, followed by .png.",
        ["datasets/{name}"] = "The dataset.",
        ["files/{file}"] = "The name of a model file, for example model.onnx.",
        ["files/{path}"] = "The path of a file; may contain slashes.",
        ["parts/{sha256}"] = "The SHA-256 of the whole file, in lower-case hexadecimal.",
        ["{sha256}/{offset}"] = "The byte offset of the part within the file.",
        ["uploads/{upload}"] = "The id that the client gave the upload.",
        ["operations/{id}"] = "The operation's id.",
        ["models/{name}"] = "The model.",
        ["{name}/{version}"] = "The model version, starting at 1.",
        ["streams/{name}"] = "The stream.",
        ["hubs/{name}"] = "The event hub.",
        ["members/{name}"] = "The member of the cluster.",
        ["pools/{name}"] = "The pool of runners.",
        ["schedules/{name}"] = "The schedule.",
        ["subscriptions/{name}"] = "The subscription.",
        ["users/{name}"] = "The user.",
        ["releases/{name}"] = "The release.",
        ["hosts/{id}"] = "The volunteer's host.",
        ["volunteers/{id}"] = "The volunteer's account.",
        ["results/{id}"] = "The result that the host computes.",
        ["subjects/{id}"] = "The job that exported the rows.",
        ["schemas/{kind}"] = "The kind of spec.",
        ["problems/{name}"] = "The problem type, for example not-found.",
        ["/{path}"] = "The path of a dashboard file; may contain slashes. An empty path returns the page.",
    };

    /// <summary>The parameters of a route, in its order.</summary>
    /// <exception cref="InvalidOperationException">Nobody has said what one means.</exception>
    public static IEnumerable<RouteParameter> Of(string route)
    {
        var segments = Template(route).Split('/');
        foreach (var (index, segment) in segments.Index().Where(s => s.Item.StartsWith('{')))
        {
            var place = $"{(index == 0 ? "" : segments[index - 1])}/{segment}";
            var schema = IsOf("int") ? Number("int32") : IsOf("long") ? Number("int64") : new JsonObject { ["type"] = "string" };
            bool IsOf(string constraint) => route.Contains($"{segment.TrimEnd('}')}:{constraint}}}", StringComparison.Ordinal);
            yield return new RouteParameter(segment.Trim('{', '}'), Meanings.GetValueOrDefault(place) ?? throw new InvalidOperationException($"Describe '{place}' in {nameof(RouteParameter)}."), schema);
        }
    }

    private static JsonObject Number(string format) => new() { ["type"] = "integer", ["format"] = format, ["minimum"] = 0 };

    /// <summary>A route as OpenAPI writes it: without constraints.</summary>
    public static string Template(string route) => Constraints().Replace(route, "{${name}}");

    [GeneratedRegex(@"\{\*?(?<name>\w+)(:\w+)?\}")]
    private static partial Regex Constraints();
}
