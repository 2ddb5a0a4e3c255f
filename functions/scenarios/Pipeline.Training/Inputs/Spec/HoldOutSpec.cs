namespace Pipeline.Training;

/// <summary>Validation rows that are as new to the model as those that it will get: the latest ones, or whole groups.</summary>
/// <param name="By"><see cref="Time"/> or <see cref="Group"/>.</param>
/// <param name="Column">The column or expression.</param>
/// <param name="Fraction">About how many of the rows are held out.</param>
internal sealed record HoldOutSpec(string By, string Column, double Fraction)
{
    public const string Time = "time";
    public const string Group = "group";

    // Such rows are alike, so a score needs more of them than of random ones.
    private const double DefaultFraction = 0.2;

    public static HoldOutSpec? Of(string? time, string? group, double? fraction)
    {
        if (time is not null) return new HoldOutSpec(Time, time, fraction ?? DefaultFraction);
        return group is null ? null : new HoldOutSpec(Group, group, fraction ?? DefaultFraction);
    }
}
