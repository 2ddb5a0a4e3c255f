using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>The training data.</summary>
/// <param name="Dataset">The dataset.</param>
/// <param name="Features">The input features; empty for image models.</param>
/// <param name="Image">The image input; null if the inputs are features.</param>
/// <param name="Label">The label to predict.</param>
/// <param name="Where">A SQL condition on rows; null for all rows.</param>
/// <param name="ValidationDataset">The validation dataset; null to hold out a fraction of <paramref name="Dataset"/>.</param>
/// <param name="ValidationFraction">The fraction of rows held out for validation; 0 if there is a validation dataset.</param>
/// <param name="Standardize">Whether numeric inputs and a regression label are scaled to mean 0, standard deviation 1.</param>
public sealed record DataSpec(
    string Dataset,
    IReadOnlyList<FeatureSpec> Features,
    ImageSpec? Image,
    LabelSpec Label,
    string? Where,
    string? ValidationDataset,
    double ValidationFraction,
    bool Standardize)
{
    /// <summary>Columns that are not used when the features default to all columns; null for none.</summary>
    public IReadOnlyList<string>? Exclude { get; init; }

    /// <summary>A SQL condition that selects the validation rows; null for none.</summary>
    public string? ValidationWhere { get; init; }

    /// <summary>The time or the group that <see cref="ValidationWhere"/> is planned from; null for neither.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal HoldOutSpec? HoldOut { get; init; }

    /// <summary>Whether the same fraction of each class is held out. False in jobs that earlier versions started.</summary>
    public bool Stratify { get; init; }

    /// <summary>The features that the spec declares as text; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Text { get; init; }

    /// <summary>The fraction of the rows that is used, drawn at random; null for all.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal double? Sample { get; init; }

    /// <summary>Whether samples need their strings, and not only the numbers that stand for them.</summary>
    internal bool NeedsStrings => Features.Any(feature => feature.Text is not null);

    internal const int MaxFeatures = 2_500;

    /// <summary>The shape of one input of the network: how many numbers, or channels, height and width.</summary>
    public IReadOnlyList<int> InputShape() => Image is null ? [Features.Sum(f => f.Width)] : [Image.Channels, Image.Height, Image.Width];

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Dataset = Table.Text("dataset", "The training dataset.", required: true);
        public static readonly SpecField<IReadOnlyList<SpecReader>> Features = Table.Sections("features", FeatureSpec.Fields.Table,
            "The inputs, instead of images; by default all columns but the label.", maxCount: MaxFeatures, shorthand: "column");
        public static readonly SpecField<IReadOnlyList<string>> Exclude = Table.Texts("exclude",
            "Columns to leave out of the default features, such as IDs.", maxCount: 10_000);
        public static readonly SpecField<IReadOnlyList<string>> Text = Table.Texts("text",
            "Features that are free text, not categories. The models best, trees and linear also detect these.", maxCount: MaxFeatures);
        public static readonly SpecField<double?> Sample = Table.Number("sample", 1e-9, 1,
            "Uses only this fraction of the rows, drawn at random; all rows by default.");
        public static readonly SpecField<SpecReader?> Image = Table.Section("image", ImageSpec.Fields.Table, "The images, one per row, instead of features.");
        public static readonly SpecField<SpecReader?> Label = Table.Section("label", LabelSpec.Fields.Table, "What the model predicts.", required: true, shorthand: "column");
        public static readonly SpecField<string?> Where = Table.Text("where", "A SQL condition on rows; all rows by default.", maxLength: 10_000);
        public static readonly SpecTable ValidationTable = new();
        public static readonly SpecField<string?> ValidationDataset = ValidationTable.Text("dataset", "Another dataset.");
        public static readonly SpecField<double?> ValidationFraction = ValidationTable.Number("fraction", 0.001, 0.9,
            "The fraction of rows to hold out.");
        public static readonly SpecField<string?> ValidationWhere = ValidationTable.Text("where",
            "A SQL condition: matching rows are held out, such as the latest ones of a time series.", maxLength: 10_000);
        public static readonly SpecField<string?> ValidationTime = ValidationTable.Text("time",
            "A column or expression of dates or numbers: the latest rows are held out, by default a fraction of 0.2.");
        public static readonly SpecField<string?> ValidationGroup = ValidationTable.Text("group",
            "A column or expression, such as a customer's id: whole groups are held out, by default 0.2 of the rows.");
        public static readonly SpecField<SpecReader?> Validation = Table.Section("validation", ValidationTable,
            "Validation data: another dataset, a condition, a time, a group, or a random fraction; 0.1 by default.", shorthand: "fraction");
        public static readonly SpecField<bool> Standardize = Table.Flag("standardize", true,
            "Whether to scale numeric inputs, and a numeric label, to mean 0 and standard deviation 1.");
    }

    internal static DataSpec? Read(SpecReader reader, List<SpecFault> faults)
    {
        var dataset = reader.Read(Fields.Dataset);
        Check(dataset, "/data/dataset", faults);
        var features = reader.Read(Fields.Features).Select(FeatureSpec.Read).OfType<FeatureSpec>().ToList();
        var image = reader.Read(Fields.Image) is { } imageReader ? ImageSpec.Read(imageReader) : null;
        if (reader.Has("image") && reader.Has("features"))
            reader.Fault(null, "Set exactly one of 'features' (numeric columns) and 'image' (an image column).");
        else if (reader.Has("features") && features.Count == 0)
            reader.Fault("features", "Must have at least one feature.");
        var exclude = reader.Read(Fields.Exclude);
        if (exclude.Count > 0 && (reader.Has("image") || reader.Has("features")))
            reader.Fault("exclude", "'exclude' only applies to the default features. Remove it, or remove 'features' and 'image'.");
        var label = reader.Read(Fields.Label) is { } labelReader ? LabelSpec.Read(labelReader) : null;
        var where = reader.Read(Fields.Where);
        string? other = null, heldOut = null;
        double? fraction = null;
        HoldOutSpec? holdOut = null;
        if (reader.Read(Fields.Validation) is { } validation)
        {
            other = validation.Read(Fields.ValidationDataset);
            Check(other, "/data/validation/dataset", faults);
            fraction = validation.Read(Fields.ValidationFraction);
            heldOut = validation.Read(Fields.ValidationWhere);
            holdOut = HoldOutSpec.Of(validation.Read(Fields.ValidationTime), validation.Read(Fields.ValidationGroup), fraction);
            var alternatives = Fields.ValidationTable.Fields.Where(field => holdOut is null || field.Name != "fraction");
            if (alternatives.Count(field => validation.Has(field.Name)) != 1)
                validation.Fault(null, "Set exactly one of 'dataset', 'where' (a condition), 'time', 'group' and 'fraction'.");
            validation.End();
        }
        var text = reader.Read(Fields.Text);
        var sample = reader.Read(Fields.Sample);
        var standardize = reader.Read(Fields.Standardize);
        reader.End();
        return dataset is null || label is null
            ? null
            : new DataSpec(dataset, features, image, label, where, other,
                (other ?? heldOut ?? holdOut?.Column) is null ? fraction ?? 0.1 : 0,
                standardize && image is null)
            {
                Exclude = exclude.Count > 0 ? exclude : null,
                Text = text.Count > 0 ? text : null,
                Sample = sample,
                ValidationWhere = heldOut,
                HoldOut = holdOut,
                Stratify = true,
            };
    }

    internal static void Check(string? dataset, string pointer, List<SpecFault> faults)
    {
        if (dataset is null)
            return;
        try
        {
            ObjectName.CheckSegment(dataset);
        }
        catch (InvalidObjectNameException e)
        {
            faults.Add(new SpecFault(pointer, e.Message));
        }
    }
}
