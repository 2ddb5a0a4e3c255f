namespace Pipeline.Streams;

/// <summary>The unit of each column of Unix times, which its first number fixes.</summary>
/// <remarks>
/// A number of another magnitude is rejected rather than read in that unit. A value therefore never depends on earlier events, and the
/// stages that decode an accepted event again agree with the first.
/// </remarks>
/// <param name="columns">The columns of a decoder.</param>
/// <param name="known">The units that earlier events have fixed, by column; null for none.</param>
internal sealed class EpochUnits(IReadOnlyList<EventColumnSchema> columns, IReadOnlyDictionary<string, EpochUnit>? known = null)
{
    private readonly EpochUnit?[] _units =
        [.. columns.Select(column => known?.TryGetValue(column.Name, out var unit) == true ? unit : (EpochUnit?)null)];

    private readonly List<(int Column, EpochUnit Unit)> _new = [];
    private string? _conflict;

    /// <summary>The units that are fixed, by column; null for none.</summary>
    public IReadOnlyDictionary<string, EpochUnit>? Known { get; private set; } = known;

    /// <summary>Whether a number of the current event has its column's unit.</summary>
    public bool Fits(int column, EpochUnit unit)
    {
        if (_units[column] is not { } own)
        {
            _new.Add((column, unit));
        }
        else if (own != unit)
        {
            _conflict = $"the value of '{columns[column].Name}' looks like {NameOf(unit)} since 1970, but earlier ones are {NameOf(own)}. "
                + "Send one unit, or make the column BIGINT and convert it in SQL, as with epoch_ms";
        }

        return _conflict is null;
    }

    /// <summary>Ends an event. Only one that could be read fixes units.</summary>
    /// <param name="reason">Why it cannot be read; null if it can.</param>
    /// <returns>The reason, or a more precise one.</returns>
    public string? End(string? reason)
    {
        if (reason is null && _new.Count > 0)
        {
            foreach (var (column, unit) in _new) _units[column] = unit;
            Known = columns.Zip(_units).Where(one => one.Second is not null).ToDictionary(one => one.First.Name, one => one.Second!.Value);
        }

        _new.Clear();
        (reason, _conflict) = (_conflict ?? reason, null);
        return reason;
    }

    private static string NameOf(EpochUnit unit) => unit.ToString().ToLowerInvariant();
}
