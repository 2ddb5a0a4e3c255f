using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Keeps a training from changing what a model's name predicts, unless its spec says so.</summary>
internal sealed class LabelGuard(IObjectStore store)
{
    private readonly ModelStore _models = new(store, []);

    /// <summary>Checks that the version in use or the newest one has the spec's label, and returns it; null for none.</summary>
    /// <exception cref="SpecException">Both have another label.</exception>
    public async Task<ModelDocument?> CheckAsync(TrainingSpec spec, CancellationToken ct)
    {
        if (spec.ReplacesLabel || await CurrentVersionsAsync(spec.Output, ct) is not [var inUse, ..] current)
            return null;
        return current.Find(model => AreSame(model.Data.Label.Column, spec.Data.Label.Column)) ?? throw new SpecException("/data/label",
            $"Model '{spec.Output}' predicts '{inUse.Data.Label.Column}', not '{spec.Data.Label.Column}'. Give the new model another "
            + "name (--name), or set 'replaceLabel' (--replace-label) to change what this one predicts.");
    }

    /// <summary>Warns if a label has turned from classes into a quantity or back, which new rows alone can cause.</summary>
    public static IEnumerable<string> Warnings(TrainingSpec spec, ModelDocument? earlier)
    {
        if (earlier is not null && earlier.Classifies() != spec.Classifies())
        {
            yield return $"This version predicts {Output(spec.Classifies())}, but version {earlier.Version} predicts "
                + $"{Output(earlier.Classifies())}. Set the loss to decide that.";
        }

        static string Output(bool classifies) => classifies ? "a class" : "a quantity";
    }

    /// <summary>Whether two labels differ at most in case, spaces and the quotes of names, outside of string literals.</summary>
    public static bool AreSame(string a, string b) => Normalize(a).SequenceEqual(Normalize(b));

    private static IEnumerable<string> Normalize(string label) => label.Split('\'').Select((part, i) =>
        i % 2 == 1 ? part : string.Concat(part.Where(c => c != '"' && !char.IsWhiteSpace(c))).ToUpperInvariant());

    private async Task<List<ModelDocument>> CurrentVersionsAsync(string name, CancellationToken ct)
    {
        if (await _models.ListVersionsAsync(name, ct) is not [.., var newest])
            return [];
        try
        {
            List<ModelDocument> current = [await _models.OpenAsync(name, null, ct), await _models.OpenAsync(name, newest, ct)];
            return current.FindAll(model => model is { Imported: false });
        }
        catch (Exception e) when (e is NotFoundException or StorageException { InnerException: DamagedObjectException })
        {
            return []; // Training again is the remedy for a corrupt model.
        }
    }
}
