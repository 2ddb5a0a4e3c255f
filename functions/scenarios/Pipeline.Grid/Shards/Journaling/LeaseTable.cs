using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Journaling;

/// <summary>The units that a journal has leased or claimed, and those that it has seen with others. It marks them in a state.</summary>
internal sealed class LeaseTable(GridState state)
{
    /// <summary>The <see cref="WorkUnit.Journal"/> of its own leases.</summary>
    public const string Own = "own";

    /// <summary>That of its claims.</summary>
    public const string Claimed = "claimed";

    private readonly Dictionary<UnitKey, DateTimeOffset> _leasedAt = [];
    private readonly HashSet<UnitKey> _claims = [];
    private Dictionary<UnitKey, string> _ofOthers = [];

    public IReadOnlyCollection<UnitKey> Leases => _leasedAt.Keys;

    public IReadOnlyCollection<UnitKey> Claims => _claims;

    public bool SeesOtherLeases => _ofOthers.Count > 0;

    /// <summary>Grows with each change of its own leases and claims.</summary>
    public long Revision { get; private set; }

    public void Claim(UnitKey unit)
    {
        _claims.Add(unit);
        Changed(unit);
    }

    /// <summary>Decides the claims, given the other journals as they were after its own file had them.</summary>
    /// <remarks>Of two journals that claim a unit, at least one sees the other. The greater name withdraws, and the lesser waits.</remarks>
    /// <returns>The units that it has leased.</returns>
    public HashSet<UnitKey> DecideClaims(string id, List<PeerFile> others, DateTimeOffset now)
    {
        SeeOthers(others);
        var lost = others.Where(other => !other.File.Header.IsSealed).SelectMany(other =>
            JournalHeader.UnitsOf(other.File.Header.Leases)
                .Concat(JournalHeader.UnitsOf(string.CompareOrdinal(other.Id, id) < 0 ? other.File.Header.Claims : null)));
        Withdraw([.. lost.Where(_claims.Contains)]);
        var won = _claims.Where(unit => !_ofOthers.ContainsKey(unit)).ToHashSet();
        foreach (var unit in won) _leasedAt[unit] = now;
        Withdraw([.. won]);
        return won;
    }

    public void WithdrawClaims() => Withdraw([.. _claims]);

    /// <summary>Ends the leases that it has taken before a time.</summary>
    public void Release(DateTimeOffset before)
    {
        foreach (var unit in _leasedAt.Where(lease => lease.Value < before).Select(lease => lease.Key).ToList())
        {
            _leasedAt.Remove(unit);
            Changed(unit);
        }
    }

    /// <summary>Replaces what it knows of the leases and claims of other journals.</summary>
    public void SeeOthers(List<PeerFile> others)
    {
        var former = _ofOthers;
        _ofOthers = [];
        foreach (var (id, (header, _)) in others.Where(other => other.File.Header.HoldsUnits()))
        {
            foreach (var unit in JournalHeader.UnitsOf(header.Claims).Concat(JournalHeader.UnitsOf(header.Leases))) _ofOthers[unit] = id;
        }

        foreach (var unit in former.Keys.Concat(_ofOthers.Keys)) Mark(unit);
    }

    /// <summary>Marks the units again after the state was replaced.</summary>
    public void MarkAll()
    {
        foreach (var unit in _leasedAt.Keys.Concat(_claims).Concat(_ofOthers.Keys)) Mark(unit);
    }

    private void Withdraw(List<UnitKey> units)
    {
        _claims.ExceptWith(units);
        units.ForEach(Changed);
    }

    private void Changed(UnitKey unit)
    {
        Revision++;
        Mark(unit);
    }

    private void Mark(UnitKey key)
    {
        var journal = HolderOf(key);
        if (state.Units.Find(key) is { IsOver: false } unit && unit.Journal != journal)
            state.Units.Set(key, unit with { Journal = journal });
    }

    private string? HolderOf(UnitKey unit)
    {
        if (_leasedAt.ContainsKey(unit)) return Own;
        return _claims.Contains(unit) ? Claimed : _ofOthers.GetValueOrDefault(unit);
    }
}
