namespace Pipeline.Jobs;

/// <summary>Weighted max-min fairness: nobody gets more than they want, and the others divide the rest by weight.</summary>
internal static class MaxMinFairness
{
    public static Dictionary<string, double> Divide(double total, IEnumerable<(string Key, double Demand, double Weight)> parties)
    {
        var modestFirst = parties.OrderBy(party => party.Demand / party.Weight).ToList();
        var weights = modestFirst.Sum(party => party.Weight);
        var shares = new Dictionary<string, double>();
        foreach (var (key, demand, weight) in modestFirst)
        {
            shares[key] = Math.Min(demand, total * weight / weights);
            total -= shares[key];
            weights -= weight;
        }
        return shares;
    }
}
