using System.Linq.Expressions;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>A registered function in one form, whatever its own signature is.</summary>
internal delegate IEnumerable<TOut>? Invoker<TIn, out TOut>(List<TIn> rows, IServiceProvider services, CancellationToken ct);

/// <summary>A function from records to records, as an app has registered it.</summary>
internal sealed class BatchFunction
{
    private readonly Delegate _invoker;

    /// <exception cref="NotSupportedException">It has another signature, or SQL has no such types.</exception>
    public BatchFunction(string name, Delegate function)
    {
        Name = name;
        var parameters = function.GetType().GetMethod(nameof(Action.Invoke))!.GetParameters().Select(own => own.ParameterType).ToList();
        if (parameters is not [var first, ..] || ClrTypes.ElementOf(first) is not { } input
            || !first.IsAssignableFrom(ClrTypes.AsRead(first)))
            throw new NotSupportedException("Its first parameter must be an IReadOnlyList or an IEnumerable of records.");

        var rows = Expression.Parameter(ClrTypes.AsRead(first));
        var services = Expression.Parameter(typeof(IServiceProvider));
        var token = Expression.Parameter(typeof(CancellationToken));
        var returned = Awaited(Expression.Invoke(Expression.Constant(function), [rows, .. parameters.Skip(1).Select(Inject)]), token);
        Input = input;
        Output = ClrTypes.ElementOf(returned.Type)
            ?? throw new NotSupportedException("It must return a sequence of records, a Task of one, or an IAsyncEnumerable.");
        RecordMapper.ForReading(Input);
        RecordMapper.ForWriting(Output);
        var sequence = Expression.Convert(returned, typeof(IEnumerable<>).MakeGenericType(Output));
        _invoker = Expression.Lambda(typeof(Invoker<,>).MakeGenericType(Input, Output), sequence, rows, services, token).Compile();

        Expression Inject(Type type) => type == typeof(CancellationToken) ? token : Expression.Call(
            typeof(ServiceProviderServiceExtensions), nameof(ServiceProviderServiceExtensions.GetRequiredService), [type], services);
    }

    public string Name { get; }

    /// <summary>The type of the records that it takes.</summary>
    public Type Input { get; }

    /// <summary>The type of the records that it returns.</summary>
    public Type Output { get; }

    /// <summary>Prepares the calls of one task.</summary>
    public IFunctionCalls Start(FunctionTask task) =>
        (IFunctionCalls)Activator.CreateInstance(typeof(FunctionCalls<,>).MakeGenericType(Input, Output), _invoker, task)!;

    // DuckDB pulls the results from a thread that the task has to itself, so that thread waits.
    private static Expression Awaited(Expression call, Expression token)
    {
        if (Is(typeof(IAsyncEnumerable<>)))
        {
            return Expression.Call(
                typeof(TaskAsyncEnumerableExtensions), nameof(TaskAsyncEnumerableExtensions.ToBlockingEnumerable),
                call.Type.GenericTypeArguments, call, token);
        }

        if (Is(typeof(ValueTask<>))) call = Expression.Call(call, nameof(ValueTask.AsTask), null);
        return Is(typeof(Task<>)) ? Expression.Call(typeof(BatchFunction), nameof(Wait), call.Type.GenericTypeArguments, call) : call;

        bool Is(Type generic) => call.Type.IsGenericType && call.Type.GetGenericTypeDefinition() == generic;
    }

    private static T Wait<T>(Task<T> task) => task.GetAwaiter().GetResult();
}
