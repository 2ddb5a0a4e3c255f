using System.Reflection;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;

namespace Pipeline.Embedded.Hosting;

/// <summary>
/// Makes the two objects that functions get from the official worker and that nobody else can construct. All use of its internal
/// members is here, and a test calls each, so that a new version of the package that changes them is noticed at once.
/// </summary>
internal static class WorkerInternals
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Lazy<ConstructorInvoker> s_dispatcher = new(() => ConstructorOf(typeof(TaskEntityDispatcher), 3));

    private static readonly Lazy<PropertyInfo> s_result = new(() =>
        typeof(TaskEntityDispatcher).GetProperty("Result", Instance) ?? throw Changed(typeof(TaskEntityDispatcher), "the property Result"));

    private static readonly Lazy<ConstructorInvoker> s_client = new(() => ConstructorOf(ClientType, 4));

    private static Type ClientType => typeof(TaskEntityDispatcher).Assembly.GetType("Microsoft.Azure.Functions.Worker.FunctionsDurableTaskClient")
        ?? throw Changed(typeof(TaskEntityDispatcher), "the class FunctionsDurableTaskClient");

    /// <summary>The dispatcher of an entity function.</summary>
    /// <param name="request">The entity's state and operations, as the official host sends them.</param>
    /// <param name="services">Makes the entity's class.</param>
    public static TaskEntityDispatcher Dispatcher(string request, IServiceProvider services) =>
        (TaskEntityDispatcher)s_dispatcher.Value.Invoke(request, services, null);

    /// <summary>What a dispatcher answers to the host; empty if its function has not dispatched.</summary>
    public static string ResultOf(TaskEntityDispatcher dispatcher) => (string)s_result.Value.GetValue(dispatcher)!;

    /// <summary>A client that knows under which address its instances are managed.</summary>
    /// <param name="client">The task hub's own client.</param>
    /// <param name="query">What every address ends with.</param>
    /// <param name="address">Where the Durable HTTP API is.</param>
    public static DurableTaskClient Client(DurableTaskClient client, string query, string address) =>
        (DurableTaskClient)s_client.Value.Invoke(client, query, address, null);

    private static ConstructorInvoker ConstructorOf(Type type, int parameters) =>
        ConstructorInvoker.Create(type.GetConstructors(Instance).SingleOrDefault(constructor => constructor.GetParameters().Length == parameters)
            ?? throw Changed(type, $"a constructor with {parameters} parameters"));

    private static EmbeddedHostException Changed(Type type, string what) => new(
        $"{type.Assembly.GetName().Name} {type.Assembly.GetName().Version} no longer has {what}, which the embedded host needs. Use the version that this app was built with.");
}
