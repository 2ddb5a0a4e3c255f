using System.Data.Common;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Pipeline.Streams;

/// <summary>Calls a process function for one key, from a stored state to the next.</summary>
internal interface IKeyRun
{
    /// <summary>The time of the call that runs, or ran last.</summary>
    DateTime Time { get; }

    DateTime? NextTimer { get; }

    /// <summary>The event over which the function has thrown, as JSON; null for none.</summary>
    string? FailedEvent { get; }

    /// <summary>Takes the event in a reader's row. Earlier timers must have fired.</summary>
    void Process(DbDataReader row, DateTime time);

    void FireTimersBefore(DateTime time);

    /// <summary>The state and the timers as JSON; null if there are none.</summary>
    /// <exception cref="InvalidOperationException">JSON would restore another state.</exception>
    string? Save();
}

/// <summary>How process functions read events and store states.</summary>
internal static class ProcessJson
{
    public static JsonSerializerOptions Options { get; } = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals | JsonNumberHandling.AllowReadingFromString,
        IncludeFields = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
    };

    /// <summary>How a type is stored.</summary>
    public static JsonTypeInfo ContractOf(Type type)
    {
        Options.MakeReadOnly();
        return Options.GetTypeInfo(type);
    }
}

/// <inheritdoc cref="IKeyRun"/>
internal sealed class KeyRun<TEvent, TState, TRow>(KeyedProcessFunction<TEvent, TState, TRow> function, string? saved, Action<TRow> emit)
    : IKeyRun
    where TState : class
{
    public ProcessContext<TState, TRow> Context { get; } = Restore(saved, emit);

    public DateTime Time => Context.Time;

    public DateTime? NextTimer => Context.Timers.Count > 0 ? Context.Timers.Min : null;

    public string? FailedEvent { get; private set; }

    /// <summary>What makes an event of a row; null in a harness, which has events.</summary>
    public Func<DbDataReader, TEvent>? Read { get; init; }

    public void Process(DbDataReader row, DateTime time)
    {
        Context.Time = time;
        var value = Read!(row);
        try
        {
            function.OnEvent(value, Context);
        }
        catch
        {
            FailedEvent = JsonSerializer.Serialize(value, ProcessJson.Options);
            throw;
        }
    }

    public void Process(TEvent value, DateTime time)
    {
        Context.Time = time;
        function.OnEvent(value, Context);
    }

    public void FireTimersBefore(DateTime time)
    {
        while (NextTimer is { } timer && timer < time)
        {
            Context.Timers.Remove(timer);
            Context.Time = timer;
            function.OnTimer(Context);
        }
    }

    public string? Save()
    {
        if (Context is { State: null, Timers.Count: 0 }) return null;
        // This comes first, as it rejects cycles.
        var json = JsonSerializer.Serialize(new Stored(Context.State, Context.Timers), ProcessJson.Options);
        return StateValues.FindLoss(Context.State, typeof(TState)) is { } loss ? throw new InvalidOperationException(loss) : json;
    }

    private static ProcessContext<TState, TRow> Restore(string? saved, Action<TRow> emit)
    {
        var stored = saved is null ? new Stored(null, []) : JsonSerializer.Deserialize<Stored>(saved, ProcessJson.Options)!;
        return new ProcessContext<TState, TRow>(emit) { State = stored.State, Timers = stored.Timers };
    }

    private sealed record Stored(TState? State, SortedSet<DateTime> Timers);
}
