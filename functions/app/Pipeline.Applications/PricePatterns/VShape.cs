using Pipeline.Streams;

namespace Pipeline.Applications.PricePatterns;

/// <summary>The process function <c>v_shape</c>: a price falls for any number of ticks, and then rises until it falls again.</summary>
internal sealed class VShape : KeyedProcessFunction<VShape.Tick, VShape.Trend, VShape.Match>
{
    public const string Name = "v_shape";

    public override void OnEvent(Tick value, ProcessContext<Trend, Match> context)
    {
        var trend = context.State ?? new Trend(value, value, value);
        if (value.Price < trend.Last.Price && trend.Last.Price > trend.Bottom.Price)
        {
            var (top, bottom, last) = trend;
            if (bottom.Price < top.Price) context.Emit(new Match(value.Symbol, top.Time, last.Time, top.Price, bottom.Price, last.Price));
            trend = trend with { Top = trend.Last };
        }

        if (value.Price < trend.Last.Price) trend = trend with { Bottom = value };
        context.State = value.Price == trend.Last.Price ? trend : trend with { Last = value };
    }

    internal sealed record Tick(string Symbol, double Price, DateTime Time);

    internal sealed record Trend(Tick Top, Tick Bottom, Tick Last);

    internal sealed record Match(string Symbol, DateTime StartTime, DateTime EndTime, double StartPrice, double Bottom, double EndPrice);
}
