namespace Pipeline.Training;

/// <summary>How gradients and weights travel between workers.</summary>
/// <param name="Encoding"><c>fp32</c> (exact), <c>fp16</c> (half the bytes) or <c>top-k</c> (the largest values only; what is left
/// out is added to what the worker sends next).</param>
/// <param name="Share">The share of values that <c>top-k</c> sends.</param>
public sealed record ExchangeSpec(string Encoding = "fp32", double Share = 0.01)
{
    /// <summary>The encodings.</summary>
    public static IReadOnlyList<string> Encodings { get; } = ["fp32", "fp16", "top-k"];

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Encoding = Table.Choice("encoding", Encodings,
            "How gradients and weights are exchanged: in full or half precision, or only the largest values, "
                + "carrying the rest over to the next exchange.", required: true);
        public static readonly SpecField<double> Share = Table.When(Encoding, "top-k").Number("share", 0.0001, 1, 0.01, "The fraction of values to send.");
    }

    internal static ExchangeSpec Read(SpecReader reader)
    {
        var encoding = reader.Read(Fields.Encoding) ?? "fp32";
        var exchange = new ExchangeSpec(encoding);
        if (encoding == "top-k")
            exchange = exchange with { Share = reader.Read(Fields.Share) };
        reader.End();
        return exchange;
    }
}
