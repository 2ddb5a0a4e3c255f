namespace Pipeline.Training;

/// <summary>The label that the network learns to predict.</summary>
/// <param name="Column">A column name or a row-level SQL expression.</param>
/// <param name="Classes">The class names for string labels, or the class numbers from 0 for numeric labels. Empty
/// for regression.</param>
/// <param name="IsText">Whether the labels are class names.</param>
public sealed record LabelSpec(string Column, IReadOnlyList<string> Classes, bool IsText)
{
    /// <summary>What the data decides: <c>classes</c> for the list of classes, <c>task</c> also for whether it is a classification or a
    /// regression. Null if the spec says both.</summary>
    public string? Inferred { get; init; }

    internal const string InferClasses = "classes";
    internal const string InferTask = "task";
    internal const int MaxClasses = 10_000;

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Column = Table.Text("column", "A column name or a row-level SQL expression.", required: true);
        public static readonly SpecField<IReadOnlyList<string>> Names = Table.Texts("names", "Class names, for string labels.", maxCount: 10_000);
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
                reader.Fault("classes", "Set either 'classes' or 'names', not both.");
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
