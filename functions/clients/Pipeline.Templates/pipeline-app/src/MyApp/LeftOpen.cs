using Pipeline.Streams;

namespace MyApp;

public sealed record DoorEvent(string Door, bool IsOpen);

public sealed record OpenDoor(string Door, DateTime Since);

/// <summary>create materialized view ajar with (process.function = 'left_open', process.key = 'door') as from doors</summary>
public sealed class LeftOpen : KeyedProcessFunction<DoorEvent, OpenDoor, OpenDoor>
{
    public override void OnEvent(DoorEvent value, ProcessContext<OpenDoor, OpenDoor> context)
    {
        if (value.IsOpen && context.State is null)
        {
            context.State = new OpenDoor(value.Door, context.Time);
            context.SetTimer(context.Time.AddMinutes(1));
        }
        else if (!value.IsOpen && context.State is { } open)
        {
            context.DeleteTimer(open.Since.AddMinutes(1));
            context.State = null;
        }
    }

    public override void OnTimer(ProcessContext<OpenDoor, OpenDoor> context) => context.Emit(context.State!);
}
