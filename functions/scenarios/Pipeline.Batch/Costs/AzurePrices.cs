using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Batch;

/// <summary>Prices in US dollars, by which the cost of a run is estimated. Each can be set: <c>PipelinePrices__gigabyteSecond</c>.</summary>
/// <param name="Source">Whose prices they are.</param>
/// <param name="GigabyteSecond">A second of an instance, for each gigabyte of its memory.</param>
/// <param name="MillionExecutions">A million executions.</param>
/// <param name="TenThousandWrites">10,000 writes or listings in Blob storage.</param>
/// <param name="TenThousandReads">10,000 reads in Blob storage.</param>
/// <param name="TenThousandHubOperations">10,000 operations on queues and tables.</param>
internal sealed record AzurePrices(
    string Source, double GigabyteSecond, double MillionExecutions, double TenThousandWrites, double TenThousandReads, double TenThousandHubOperations)
{
    private const string Section = "PipelinePrices";

    /// <summary>A million actions of the Durable Task Scheduler, which the template sets with that backend; otherwise null.</summary>
    internal double? MillionActions { get; init; }

    /// <summary>List prices for Flex Consumption on demand and hot, locally redundant storage, rounded.</summary>
    public static AzurePrices Usual { get; } = new("list prices for East US, May 2025", 0.000026, 0.40, 0.05, 0.004, 0.004);

    /// <summary>The prices that the settings name, and the usual ones for the others.</summary>
    /// <exception cref="InvalidOperationException">A setting is no price.</exception>
    public static AzurePrices Read(IConfiguration? configuration)
    {
        var given = configuration?.GetSection(Section).GetChildren().ToDictionary(price => price.Key, price => price.Value, StringComparer.OrdinalIgnoreCase) ?? [];
        return new AzurePrices(
            given.GetValueOrDefault("source") ?? (given.Count > 0 ? $"{Usual.Source}, with overrides ({Section})" : Usual.Source),
            Price("gigabyteSecond", Usual.GigabyteSecond),
            Price("millionExecutions", Usual.MillionExecutions),
            Price("tenThousandWrites", Usual.TenThousandWrites),
            Price("tenThousandReads", Usual.TenThousandReads),
            Price("tenThousandHubOperations", Usual.TenThousandHubOperations))
        {
            MillionActions = given.GetValueOrDefault("millionActions") is { Length: > 0 } ? Price("millionActions", 0) : null,
        };

        double Price(string name, double usual) => given.GetValueOrDefault(name) is not { Length: > 0 } text ? usual
            : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var price) && price >= 0 && double.IsFinite(price) ? price
            : throw new InvalidOperationException($"The setting {Section}__{name} is '{text}'. It must be a price in US dollars, such as 0.05.");
    }
}
