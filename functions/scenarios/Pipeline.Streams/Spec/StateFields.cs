namespace Pipeline.Streams;

/// <summary>The spec field <c>state</c>.</summary>
internal sealed class StateFields(SpecTable table)
{
    private static readonly SpecTable s_table = new();

    private static readonly SpecField<long> s_maxKeys = s_table.Integer(
        "maxKeys", 1, 1_000_000_000, StreamStateSpec.Default.MaxKeys, "Maximum number of open keys and windows per partition.");

    private static readonly SpecField<string> s_whenFull = s_table.Choice(
        "whenFull", ["pause", "reject-new-keys", "close-oldest"], "pause", "What to do when the limit is reached.");

    private static readonly SpecField<TimeSpan?> s_ttl = s_table.Time(
        "ttl", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3_650),
        "Time to live: how long running totals retain a key after its last event.");

    private readonly SpecField<SpecReader?> _state = table.Section("state", s_table, "State size limits.");

    /// <summary>Reads the field.</summary>
    public StreamStateSpec Read(SpecReader reader)
    {
        if (reader.Read(_state) is not { } section)
            return StreamStateSpec.Default;
        var maxKeys = section.Read(s_maxKeys);
        var policy = section.Read(s_whenFull) switch
        {
            "reject-new-keys" => FullStatePolicy.RejectNewKeys,
            "close-oldest" => FullStatePolicy.CloseOldest,
            _ => FullStatePolicy.Pause,
        };
        var state = new StreamStateSpec(maxKeys, policy) { Ttl = section.Read(s_ttl) };
        section.End();
        return state;
    }
}
