namespace Pipeline.Simulation.Ranks;

/// <summary>What one rank gave to a collective.</summary>
internal sealed class Contribution
{
    public MessageBuffer Data { get; } = new();

    public Collective Kind { get; private set; }

    public ReduceOperation Operation { get; private set; }

    public int Root { get; private set; }

    /// <summary>Whether another host has combined its data with that of an earlier rank.</summary>
    public bool IsFolded { get; private set; }

    public void Set(Collective kind, ReduceOperation operation, int root)
    {
        (Kind, Operation, Root) = (kind, operation, root);
        IsFolded = false;
    }

    public void FoldInto(Contribution first, long superstep, int type)
    {
        Set(first.Kind, first.Operation, first.Root);
        Data.Reserve(superstep, 0, type);
        IsFolded = true;
    }

    /// <summary>Whether it is for the same collective as an earlier rank's, with data of the same type and length.</summary>
    public bool IsLike(Contribution first) => Kind == first.Kind && Operation == first.Operation && Root == first.Root
        && Data.Superstep == first.Data.Superstep && Data.Type == first.Data.Type && (IsFolded || Data.Length == first.Data.Length);
}
