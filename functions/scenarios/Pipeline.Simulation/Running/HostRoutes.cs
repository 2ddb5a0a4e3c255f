namespace Pipeline.Simulation.Running;

/// <summary>One round of an exchange, as one host sees it.</summary>
/// <param name="Targets">The hosts that it sends to.</param>
/// <param name="Sources">The hosts that it receives from.</param>
/// <param name="Known">The hosts whose messages and collectives it passes on.</param>
/// <param name="NextHop">For each host, the one that must have the messages for it after this round.</param>
internal sealed record ExchangeRound(int[] Targets, int[] Sources, (int Start, int End) Known, int[] NextHop);

/// <summary>Plans who sends to whom in a superstep.</summary>
internal static class HostRoutes
{
    // Up to this number, recursive doubling saves no message.
    private const int MaxDirectHosts = 3;

    /// <summary>One round, in which a host sends to each of some others.</summary>
    public static IReadOnlyList<ExchangeRound> Direct(int self, int hosts, IEnumerable<int> partners)
    {
        int[] others = [.. partners.Distinct().Where(host => host != self).Order()];
        return [new ExchangeRound(others, others, (self, self + 1), [.. Enumerable.Range(0, hosts)])];
    }

    /// <summary>
    /// Rounds by which all hosts hear from all, by recursive doubling. The hosts are halved again and again. From the smallest group to
    /// the whole, each receives from its counterpart in the other half what that half knows.
    /// </summary>
    public static IReadOnlyList<ExchangeRound> AllToAll(int self, int hosts)
    {
        int[] nextHop = [.. Enumerable.Range(0, hosts)];
        if (hosts <= MaxDirectHosts) return Direct(self, hosts, nextHop);
        var rounds = new Stack<ExchangeRound>();
        for (var group = (Start: 0, End: hosts); group.End - group.Start > 1;)
        {
            var (start, middle, end) = (group.Start, (group.Start + group.End) / 2, group.End);
            group = self < middle ? (start, middle) : (middle, end);
            int[] targets = [.. Enumerable.Range(start, end - start).Where(host => Counterpart(host) == self)];
            rounds.Push(new ExchangeRound(targets, [Counterpart(self)], group, nextHop));
            nextHop = Array.ConvertAll(nextHop, host => (host < middle) == (self < middle) ? host : Counterpart(host));

            int Counterpart(int host) => host < middle ? middle + host - start : Math.Min(start + host - middle, middle - 1);
        }

        return [.. rounds];
    }
}
