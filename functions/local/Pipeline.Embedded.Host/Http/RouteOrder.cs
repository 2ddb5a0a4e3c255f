using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.Routing.Template;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Http;

/// <summary>
/// The order in which the official host tries HTTP functions: by name, without regard to case. The first whose route and methods match
/// takes the request; a literal segment has no precedence over a parameter.
/// </summary>
internal sealed class RouteOrder(ParameterPolicyFactory policies)
{
    private static readonly string[] s_methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

    // For a parameter that takes anything, the first: no other route's literal or constraint is likely to take it.
    private static readonly string[] s_values =
        ["~", "7", "1000", "6f9619ff-8b86-d011-b42d-00cf4fc964ff", "true", "2026-01-31", "0.5", "a", "letters"];

    /// <summary>The HTTP functions, in the order in which they are tried.</summary>
    public static IReadOnlyList<HostedFunction> Sort(IEnumerable<HostedFunction> functions) => [.. functions
        .Where(function => function.Trigger.Kind == TriggerKind.Http)
        .OrderBy(function => function.Name, StringComparer.OrdinalIgnoreCase)];

    /// <summary>Which functions get no request because another one, tried before them, takes all of theirs.</summary>
    /// <param name="sorted">The functions, in the order in which they are tried.</param>
    /// <returns>A sentence for each pair.</returns>
    public IEnumerable<string> Hidden(IReadOnlyList<HostedFunction> sorted)
    {
        var routes = sorted.Select(function => new Route(function, (HttpTriggerBinding)function.Trigger, policies)).ToList();
        foreach (var route in routes)
        {
            if (route.SamplePath() is not { } path) continue;
            var methods = route.Http.Methods.IsEmpty ? s_methods : [.. route.Http.Methods];
            var taken = methods
                .GroupBy(method => routes.First(other => other == route || other.Takes(method, path)))
                .Where(group => group.Key != route);
            foreach (var group in taken)
            {
                yield return $"Function '{route.Function.Name}' receives no {string.Join(" or ", group)} requests to " +
                    $"/{route.Http.Template}: " +
                    $"'{group.Key.Function.Name}' (/{group.Key.Http.Template}) shadows it. As on Azure, functions are tried by name and the " +
                    $"first match wins. Rename one so that '{route.Function.Name}' sorts first, or change a route.";
            }
        }
    }

    private sealed class Route(HostedFunction function, HttpTriggerBinding http, ParameterPolicyFactory policies)
    {
        private readonly TemplateMatcher _matcher = new(new RouteTemplate(http.Pattern), new RouteValueDictionary(http.Pattern.Defaults));
        private readonly ILookup<string, IRouteConstraint> _constraints = http.Pattern.Parameters
            .SelectMany(parameter => parameter.ParameterPolicies.Select(policy => (parameter.Name, policies.Create(parameter, policy))))
            .Where(pair => pair.Item2 is IRouteConstraint)
            .ToLookup(pair => pair.Name, pair => (IRouteConstraint)pair.Item2, StringComparer.OrdinalIgnoreCase);

        public HostedFunction Function => function;

        public HttpTriggerBinding Http => http;

        public bool Takes(string method, PathString path)
        {
            if (!http.Methods.IsEmpty && !http.Methods.Contains(method)) return false;
            var values = new RouteValueDictionary();
            return _matcher.TryMatch(path, values) && _constraints.All(of => !values.ContainsKey(of.Key) || Allow(of, values));
        }

        /// <summary>A path that the route takes, as general as can be; null where none is found.</summary>
        public PathString? SamplePath()
        {
            var segments = http.Pattern.PathSegments.Select(segment => string.Concat(segment.Parts.Select(Sample))).ToList();
            PathString path = "/" + string.Join('/', segments);
            return Takes(http.Methods.IsEmpty ? s_methods[0] : http.Methods[0], path) ? path : null;
        }

        private string Sample(RoutePatternPart part) => part switch
        {
            RoutePatternLiteralPart literal => literal.Content,
            RoutePatternSeparatorPart separator => separator.Content,
            RoutePatternParameterPart { IsCatchAll: true } => "~/~/~/~/~/~/~/~/~/~",
            RoutePatternParameterPart parameter => s_values.FirstOrDefault(value =>
                Allow(_constraints[parameter.Name], new RouteValueDictionary { [parameter.Name] = value }, parameter.Name)) ?? "",
            _ => "",
        };

        private static bool Allow(IGrouping<string, IRouteConstraint> constraints, RouteValueDictionary values) =>
            Allow(constraints, values, constraints.Key);

        private static bool Allow(IEnumerable<IRouteConstraint> constraints, RouteValueDictionary values, string name) =>
            constraints.All(constraint => constraint.Match(null, null, name, values, RouteDirection.IncomingRequest));
    }
}
