using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Registers process functions.</summary>
public static class ProcessFunctionServices
{
    /// <summary>Adds a function that a live view names with the option <c>process.function</c>.</summary>
    /// <exception cref="ArgumentException">One of its types cannot be read or stored.</exception>
    public static IServiceCollection AddProcessFunction<TEvent, TState, TRow>(
        this IServiceCollection services, string name, KeyedProcessFunction<TEvent, TState, TRow> function)
        where TState : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(function);
        StateTypes.EnsureRestorable(typeof(TState));
        var nullability = new NullabilityInfoContext();
        var inputs = PropertiesOf(typeof(TEvent)).Where(property => property.CanWrite).ToList();
        if (inputs.Count == 0) throw new ArgumentException($"The properties of {typeof(TEvent).Name} need setters. Make it a record.");
        var read = EventBinder.Compile<TEvent>(inputs);
        return services.AddSingleton(new ProcessFunction(
            name, inputs.ConvertAll(ColumnOf), [.. PropertiesOf(typeof(TRow)).Select(ColumnOf)],
            (saved, emit) => new KeyRun<TEvent, TState, TRow>(function, saved, row => emit(ClrTypes.ToJson(row)!)) { Read = read })
        {
            NotNull = [.. inputs.Where(input => nullability.Create(input).WriteState == NullabilityState.NotNull).Select(ClrTypes.NameOf)],
        });
    }

    private static PropertyInfo[] PropertiesOf(Type record) => ClrTypes.StructOf(record) is not null
        ? record.GetProperties(BindingFlags.Public | BindingFlags.Instance)
        : throw new ArgumentException($"{record.Name} must be a record whose properties have these types: {ClrTypes.Supported}.");

    private static ColumnSchema ColumnOf(PropertyInfo property) => new(
        ClrTypes.NameOf(property), ClrTypes.SqlTypeOf(property.PropertyType)!.Replace("TZ", " WITH TIME ZONE", StringComparison.Ordinal));
}

/// <summary>A registered <see cref="KeyedProcessFunction{TEvent, TState, TRow}"/>.</summary>
/// <param name="Name">Its name in specs.</param>
/// <param name="Inputs">The columns of its events.</param>
/// <param name="Outputs">The columns of its rows.</param>
/// <param name="Resume">Continues a key from its stored state, if any, with what takes its rows as JSON.</param>
internal sealed record ProcessFunction(
    string Name, IReadOnlyList<ColumnSchema> Inputs, IReadOnlyList<ColumnSchema> Outputs, Func<string?, Action<string>, IKeyRun> Resume)
{
    /// <summary>The inputs whose properties cannot be null.</summary>
    public IReadOnlyList<string> NotNull { get; init; } = [];
}
