using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>The app's errors speak of specs and routes. This rewords them for somebody who has typed only a command.</summary>
internal static partial class CommandWording
{
    public static CliFault Apply(CliFault fault, string command)
    {
        // This command writes the spec itself, so the pointer tells its user nothing.
        if (command == "query" && fault.Errors is { Count: > 0 } errors && errors.All(IsOfStatement))
            fault = fault with { Detail = string.Join('\n', errors.Select(error => error.Detail)), Errors = null };
        var detail = ListingRoute().Replace(fault.Detail, route => $"'pipeline {route.Groups[1].Value}' lists");
        fault = fault with { Detail = detail.Replace("GET /api/streams lists", "'pipeline stream' lists", StringComparison.Ordinal) };
        return command == "train" ? fault with { Detail = WithOptions(fault.Detail), Advice = WithOptions(fault.Advice) } : fault;
    }

    private static bool IsOfStatement(SpecFault error) => error.Pointer.Split('/') is [_, "query" or "tables" or "checks", ..];

    [return: NotNullIfNotNull(nameof(text))]
    private static string? WithOptions(string? text) => text?.Replace("data.where", "--where", StringComparison.Ordinal);

    [GeneratedRegex(@"GET /api/(datasets|groups|hubs|jobs|models|schedules|subscriptions|users)(?:\?\S+)? lists")]
    private static partial Regex ListingRoute();
}
