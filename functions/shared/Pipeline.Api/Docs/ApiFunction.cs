using System.ComponentModel;
using System.Reflection;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Api;

/// <summary>An HTTP function of the app, as its attributes tell.</summary>
/// <param name="Name">The function.</param>
/// <param name="Method">The method.</param>
/// <param name="Trigger">Its route and verbs.</param>
/// <param name="Role">The least role that a caller must have; null where anybody may call it.</param>
internal sealed record ApiFunction(string Name, MethodInfo Method, HttpTriggerAttribute Trigger, Role? Role)
{
    /// <summary>What the operation is called in the API's description: the function's name, unless it has another for people.</summary>
    public string OperationId => Method.GetCustomAttribute<DisplayNameAttribute>()?.DisplayName ?? Name;

    /// <summary>The HTTP functions of some assemblies, by route.</summary>
    public static IReadOnlyList<ApiFunction> Of(IEnumerable<Assembly> modules) =>
        [.. modules.SelectMany(module => module.GetTypes())
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly))
            .Select(Read).OfType<ApiFunction>().OrderBy(f => f.Trigger.Route, StringComparer.Ordinal).ThenBy(f => f.Name, StringComparer.Ordinal)];

    private static ApiFunction? Read(MethodInfo method) =>
        method.GetCustomAttribute<FunctionAttribute>() is { } function
        && method.GetParameters().Select(p => p.GetCustomAttribute<HttpTriggerAttribute>()).FirstOrDefault(t => t is not null) is { } trigger
            ? new ApiFunction(function.Name, method, trigger, method.GetCustomAttribute<RequiresRoleAttribute>()?.Role) : null;
}
