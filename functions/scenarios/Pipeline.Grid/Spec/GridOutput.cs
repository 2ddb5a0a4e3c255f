using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Grid.Spec;

/// <summary>The section <c>output</c> of a grid job's spec.</summary>
internal static class GridOutput
{
    public static readonly SpecTable Table = new();

    private static readonly SpecField<string?> s_dataset =
        Table.Text("dataset", "The table's name.", required: true, maxLength: ObjectName.MaxSegmentBytes);

    private static readonly SpecField<string> s_mode = Table.Choice(
        "mode", [DatasetTarget.Fail, DatasetTarget.Append, DatasetTarget.Replace], DatasetTarget.Fail, "What to do if it has rows.");

    public static DatasetTarget? Read(SpecReader? reader)
    {
        if (reader is null) return null;
        var (name, mode) = (reader.Read(s_dataset), reader.Read(s_mode));
        reader.End();
        if (name is null) return null;
        if (!ObjectName.IsSegment(name) || ConnectedName.Is(name))
            reader.Fault("dataset", "This is not the name of a dataset. Use letters, digits, '-' and '_'.");
        return new DatasetTarget(name, mode, "output");
    }
}
