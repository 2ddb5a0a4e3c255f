namespace Pipeline.Grid.Spec;

/// <summary>When a host is believed without a second one.</summary>
/// <param name="After">Valid results in a row, with one version of an application, that earn it.</param>
/// <param name="SpotCheck">The share of a reliable host's units that go to others all the same, from 0 to 1, drawn at random.</param>
internal sealed record AdaptiveSpec(int After, double SpotCheck)
{
    internal static AdaptiveSpec Default { get; } = new(10, 0.1);

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int> After = Table.Integer("after", 1, 1_000, Default.After, "Consecutive valid results after which a host needs no second result.");
        public static readonly SpecField<double> SpotCheck = Table.Number("spotCheck", 0, 1, Default.SpotCheck,
            "The fraction of a reliable host's work units that other hosts still verify.");
    }

    internal static AdaptiveSpec Read(SpecReader reader)
    {
        var adaptive = new AdaptiveSpec(reader.Read(Fields.After), reader.Read(Fields.SpotCheck));
        reader.End();
        return adaptive;
    }
}
