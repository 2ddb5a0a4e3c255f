using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Api;

/// <summary>Who may call an HTTP function, as its attributes say.</summary>
/// <param name="Role">The least role; null where it is open to all, or says nothing.</param>
/// <param name="IsOpen">Whether it is open to all.</param>
/// <param name="HostChecksKeys">Whether the Functions host asks for a key before the function is reached.</param>
/// <param name="Audit">How the audit log calls what it does; null where it is not recorded.</param>
internal sealed record AccessRule(Role? Role, bool IsOpen, bool HostChecksKeys, string? Audit)
{
    private static readonly ConcurrentDictionary<(string Assembly, string EntryPoint, string Name), AccessRule> s_rules = new();

    /// <summary>Whether its requests pass the <see cref="UploadGate"/>.</summary>
    public bool BuffersBody { get; private init; }

    /// <inheritdoc cref="AnswersInOutageAttribute"/>
    public bool AnswersInOutage { get; private init; }

    /// <summary>The object in its route, on which the caller needs a privilege; null for none.</summary>
    public RouteTarget? Target { get; private init; }

    /// <summary>Whether its record waits in an <see cref="AuditScope"/>, as the function itself may deny the request.</summary>
    public bool DefersAudit { get; private init; }

    /// <summary>Whether the function is one that requests set off.</summary>
    public static bool Concerns(FunctionContext context)
    {
        foreach (var binding in context.FunctionDefinition.InputBindings.Values)
        {
            if (string.Equals(binding.Type, "httpTrigger", StringComparison.OrdinalIgnoreCase))
                return true;
        }
        return false;
    }

    /// <summary>The rule of a function.</summary>
    public static AccessRule Of(FunctionDefinition function) =>
        s_rules.GetOrAdd((function.PathToAssembly, function.EntryPoint, function.Name), static key => Of(Find(key.Assembly, key.EntryPoint, key.Name)));

    /// <summary>The rule of a method; one that is not found says nothing.</summary>
    public static AccessRule Of(MethodInfo? method)
    {
        var role = method?.GetCustomAttribute<RequiresRoleAttribute>()?.Role;
        var trigger = method?.GetParameters().Select(parameter => parameter.GetCustomAttribute<HttpTriggerAttribute>()).FirstOrDefault(trigger => trigger is not null);
        var isOpen = role is null && method?.IsDefined(typeof(OpenToAllAttribute)) == true;
        var target = RouteTarget.Of(trigger, role);
        var audit = AuditOf(method, role, trigger);
        return new AccessRule(role, isOpen, trigger?.AuthLevel is not (null or AuthorizationLevel.Anonymous), audit)
        {
            Target = target,
            DefersAudit = audit is AuditedAttribute.Read or AuditedAttribute.Export
                || (audit is not null && (MayDeny(method!) || (target is not null && role != Api.Role.Operator))),
            BuffersBody = method?.IsDefined(typeof(BuffersBodyAttribute)) == true,
            AnswersInOutage = role == Api.Role.Reader && method?.IsDefined(typeof(AnswersInOutageAttribute)) == true,
        };
    }

    private static bool MayDeny(MethodInfo method) => method.IsDefined(typeof(DefersAuditAttribute))
        || method.GetCustomAttribute<MayFailAttribute>()?.Types.Contains(ProblemTypes.Policy) == true;

    // Volunteers have a log of their own, which is the grid's.
    private static string? AuditOf(MethodInfo? method, Role? role, HttpTriggerAttribute? trigger) =>
        method is null || role is null or Api.Role.Volunteer || method.IsDefined(typeof(NotAuditedAttribute)) ? null
        : method.GetCustomAttribute<AuditedAttribute>()?.What ?? (trigger?.Methods?.All(HttpMethods.IsGet) == true ? null : AuditedAttribute.Change);

    private static MethodInfo? Find(string assembly, string entryPoint, string name)
    {
        var dot = entryPoint.LastIndexOf('.');
        var type = dot < 0 ? null : Assembly.Load(new AssemblyName(Path.GetFileNameWithoutExtension(assembly))).GetType(entryPoint[..dot]);
        return type?.GetMethods().FirstOrDefault(method =>
            method.Name == entryPoint[(dot + 1)..] && string.Equals(method.GetCustomAttribute<FunctionAttribute>()?.Name, name, StringComparison.OrdinalIgnoreCase));
    }
}
