namespace Pipeline.Jobs;

/// <summary>The field <c>score</c> of a spec: a model that scores each row that the spec's query gives.</summary>
/// <param name="Model">The model's name.</param>
/// <param name="Version">Its version; null for the one that is promoted, or the newest.</param>
/// <param name="As">The column of its predictions.</param>
public sealed record ScoreSpec(string Model, int? Version, string As)
{
    /// <summary>The column of predictions where a spec names none.</summary>
    internal const string UsualAs = "prediction";

    internal ScoreOptions Options { get; init; } = ScoreOptions.Default;

    private static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Model = Table.Text("model", "The model.", required: true, maxLength: 200);
        public static readonly SpecField<int?> Version = Table.Integer("version", 1, int.MaxValue, "The model version. Default: the version in use when the stream is applied or the job starts.");
        public static readonly SpecField<string?> As = Table.Text("as", $"The column for the prediction; '{UsualAs}' by default.", maxLength: 100);
        public static readonly ScoreOptions.Fields Options = new(Table);
    }

    /// <summary>Adds the field to those of a spec.</summary>
    /// <param name="spec">The spec's fields.</param>
    /// <param name="about">What is scored.</param>
    internal static SpecField<SpecReader?> Declare(SpecTable spec, string about) => spec.Section("score", Fields.Table, about, shorthand: "model");

    /// <summary>Reads the field's object; null where there is none, or no model in it.</summary>
    internal static ScoreSpec? Read(SpecReader? score, bool isStream = false)
    {
        if (score is null)
            return null;
        var (model, version, name) = (score.Read(Fields.Model), score.Read(Fields.Version), score.Read(Fields.As) ?? UsualAs);
        if (name.Any(char.IsControl))
            score.Fault("as", "A column name must not contain control characters.");
        var options = Fields.Options.Read(score);
        if (isStream && options.DropInputs)
            score.Fault("dropInputs", "A stream keeps all columns of its query. Remove 'dropInputs'.");
        score.End();
        return model is null ? null : new ScoreSpec(model, version, name) { Options = options };
    }
}

/// <summary>The version of a model that a stream or a job began with. It stays, whatever is promoted meanwhile, so that all rows are scored alike.</summary>
/// <param name="Model">The model's name.</param>
/// <param name="Version">Its version.</param>
/// <param name="Fingerprint">Tells it from another model that was given the same version later.</param>
public sealed record ModelPin(string Model, int Version, string Fingerprint);
