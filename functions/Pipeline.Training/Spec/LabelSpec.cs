namespace Pipeline.Training;

/// <summary>What the network learns to tell.</summary>
/// <param name="Column">A column's name, or a SQL expression of one row.</param>
/// <param name="Classes">The names of the classes, where labels are texts; or their numbers from 0, where they are numbers. Empty
/// where the label is a quantity.</param>
/// <param name="IsText">Whether labels are the names of classes.</param>
public sealed record LabelSpec(string Column, IReadOnlyList<string> Classes, bool IsText)
{
    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "A column's name, or a SQL expression of one row.", required: true);
        public static readonly SpecField<IReadOnlyList<string>> Names = Table.Texts("names", "Names of the classes, for text labels.", maxCount: 10_000);
        public static readonly SpecField<int?> Classes = Table.Integer("classes", 2, 10_000, "Number of classes, for labels numbered from 0.");
    }

    internal static LabelSpec? Read(SpecReader reader)
    {
        var (column, count) = (reader.Read(Fields.Column), reader.Read(Fields.Classes));
        IReadOnlyList<string> classes = [];
        var isText = false;
        if (reader.Has("names"))
        {
            classes = reader.Read(Fields.Names);
            isText = true;
            if (reader.Has("classes"))
                reader.Fault("classes", "A label has a number of classes or their names, not both. Remove one.");
            if (classes.Count == 1)
                reader.Fault("names", "There must be at least 2 classes.");
        }
        else if (count is not null)
        {
            classes = [.. Enumerable.Range(0, count.Value).Select(i => i.ToString(System.Globalization.CultureInfo.InvariantCulture))];
        }
        reader.End();
        return column is null ? null : new LabelSpec(column, classes, isText);
    }
}
