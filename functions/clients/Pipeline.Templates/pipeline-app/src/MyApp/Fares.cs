namespace MyApp;

/// <summary>A function that a batch job applies to each group of rows: see jobs/fares.json.</summary>
public static class Fares
{
    /// <summary>Fits a line to the trips of one group, by least squares.</summary>
    public static IEnumerable<Tariff> Fit(IReadOnlyList<Trip> trips)
    {
        var (miles, fare) = (trips.Average(trip => trip.Miles), trips.Average(trip => trip.Fare));
        var spread = trips.Sum(trip => Math.Pow(trip.Miles - miles, 2));
        if (spread == 0) yield break;
        var perMile = trips.Sum(trip => (trip.Miles - miles) * (trip.Fare - fare)) / spread;
        yield return new Tariff(fare - (perMile * miles), perMile);
    }
}

/// <summary>A row of the job's query.</summary>
public sealed record Trip(double Miles, double Fare);

/// <summary>A row of its output, which also gets the group's key.</summary>
public sealed record Tariff(double BaseFare, double PerMile);
