namespace Pipeline.Simulation.Spec;

/// <summary>When checkpoints are written: every so many supersteps, or every so many seconds.</summary>
/// <param name="Supersteps">Supersteps from one to the next; null to go by time.</param>
/// <param name="Seconds">Seconds from one to the next, where supersteps do not say.</param>
internal sealed record CheckpointSpec(long? Supersteps, double Seconds)
{
    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int?> Steps = Table.Integer("steps", 1, int.MaxValue, "Steps between checkpoints, instead of seconds.");
        public static readonly SpecField<double?> Seconds = Table.Number("seconds", 0.1, 86_400,
            "Seconds between checkpoints; 30 by default, 60 on several instances.");
    }

    internal static CheckpointSpec Read(SpecReader reader, int innerSteps, out bool hasDefaultSeconds)
    {
        var (steps, seconds) = (reader.Read(Fields.Steps), reader.Read(Fields.Seconds));
        if (steps is not null && seconds is not null)
            reader.Fault("seconds", "Set either 'steps' or 'seconds', not both.");
        if (steps % innerSteps is > 0)
            reader.Fault("steps", $"A checkpoint is written between supersteps, which have {innerSteps} inner steps each. Use a multiple of {innerSteps}.");
        reader.End();
        hasDefaultSeconds = seconds is null;
        return new CheckpointSpec(steps / innerSteps, seconds ?? 30);
    }
}
