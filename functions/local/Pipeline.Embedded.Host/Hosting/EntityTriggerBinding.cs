using System.Reflection;
using Microsoft.Azure.Functions.Worker;

namespace Pipeline.Embedded.Hosting;

/// <summary>An entity: the trigger's parameter is the dispatcher.</summary>
internal sealed class EntityTriggerBinding(EntityTriggerAttribute attribute) : TriggerBinding
{
    public override TriggerKind Kind => TriggerKind.Entity;

    public override string? FunctionName => attribute.EntityName;

    public override string Type => "entityTrigger";

    public override string AllowedTypes => nameof(TaskEntityDispatcher);

    public override bool AllowsDurableClient => false;

    public override ParameterBinder? BindTrigger(ParameterInfo parameter) => parameter.ParameterType == typeof(TaskEntityDispatcher)
        ? context => new ValueTask<object?>(((EntityInvocation)context.TriggerData).Dispatcher = WorkerInternals.Dispatcher(((EntityInvocation)context.TriggerData).Request, context.InstanceServices))
        : null;
}

/// <summary>One call of an entity's function.</summary>
/// <param name="request">What the entity is to do, as the official host sends it.</param>
internal sealed class EntityInvocation(string request)
{
    public string Request => request;

    public TaskEntityDispatcher? Dispatcher { get; set; }

    /// <summary>The answer to the request; empty if the function has not dispatched it.</summary>
    public string Result => Dispatcher is null ? "" : WorkerInternals.ResultOf(Dispatcher);
}
