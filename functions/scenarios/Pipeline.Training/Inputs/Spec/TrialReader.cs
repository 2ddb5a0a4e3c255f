using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Reads a spec that searches: each combination of its lists of values makes a candidate, a spec like any other.</summary>
internal static class TrialReader
{
    /// <summary>The most candidates.</summary>
    public const int MostTrials = 64;

    // What changes nothing about the samples, so that all candidates learn from the same and are judged by the same.
    private static readonly string[] s_fields = ["model", "optimizer", "schedule", "batchSize", "clipNorm", "augment"];

    /// <summary>Whether a spec searches.</summary>
    public static bool IsIn(JsonElement document) => document.ValueKind == JsonValueKind.Object && document.TryGetProperty("search", out _);

    /// <summary>Reads a spec.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="read">Reads a candidate.</param>
    /// <returns>The first candidate, with all of them.</returns>
    /// <exception cref="SpecException">A list or a candidate is not valid.</exception>
    public static TrainingSpec Read(JobSpec spec, Func<JobSpec, TrainingSpec> read)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(spec.Document, faults);
        var lists = reader.Read(TrainingSpec.Fields.Search);
        foreach (var (name, values) in lists)
        {
            if (!s_fields.Contains(PathOf(name)[0]))
                faults.Add(new SpecFault($"/search/{SpecReader.Escape(name)}",
                    $"Only {string.Join(", ", s_fields)} and their subfields, such as optimizer.weightDecay, can be searched."));
            else if (values.ValueKind != JsonValueKind.Array || values.GetArrayLength() == 0)
                faults.Add(new SpecFault($"/search/{SpecReader.Escape(name)}", "Must be a list of values."));
        }
        if (faults.Count > 0)
            throw new SpecException(faults);
        var count = lists.Aggregate(1L, (product, list) => Math.Min(product * list.Value.GetArrayLength(), int.MaxValue));
        if (lists.Count == 0 || count > MostTrials)
            throw new SpecException("/search", lists.Count == 0
                ? "Must have at least one field with a list of values."
                : $"The lists have {count} combinations; the limit is {MostTrials}. Shorten a list.");

        IEnumerable<IReadOnlyList<(string Name, JsonElement Value)>> combinations = [[]];
        foreach (var (name, values) in lists)
            combinations = [.. combinations.SelectMany(_ => values.EnumerateArray(), (chosen, value) => (IReadOnlyList<(string, JsonElement)>)[.. chosen, (name, value)])];
        var trials = combinations.Select(chosen => TrialOf(spec, chosen, read)).ToList();
        if (trials.Exists(trial => trial.Spec.Model.Algorithm is not null))
            throw new SpecException("/search", "Only networks can be searched. To compare kinds of models, set 'model' to 'best' instead.");
        if (trials.Find(t => t.Spec.Slices != trials[0].Spec.Slices) is not null)
            throw new SpecException("/search/batchSize", $"The number of slices depends on the batch size, and must be the same for all trials. Set options.slices to {trials.Min(t => t.Spec.Slices)}.");
        return trials[0].Spec with { Trials = trials };
    }

    private static Trial TrialOf(JobSpec spec, IReadOnlyList<(string Name, JsonElement Value)> chosen, Func<JobSpec, TrainingSpec> read)
    {
        var document = JsonObject.Create(spec.Document)!;
        document.Remove("search");
        foreach (var (name, value) in chosen)
            Set(document, PathOf(name), JsonNode.Parse(value.GetRawText()));
        try
        {
            return new Trial(chosen.ToDictionary(c => c.Name, c => c.Value.GetRawText()), read(spec with { Document = JsonSerializer.SerializeToElement(document) }));
        }
        catch (SpecException e)
        {
            // Said of the list from which the value comes, where it is one.
            throw new SpecException([.. e.Faults.Select(fault => chosen.FirstOrDefault(c => $"{fault.Pointer}/".StartsWith($"/{string.Join('/', PathOf(c.Name))}/", StringComparison.Ordinal)) is { Name: { } name, Value: var value }
                ? new SpecFault($"/search/{name}", $"{value.GetRawText()}: {fault.Detail}") : fault)]);
        }
    }

    // A name by itself is a field of the spec, or else of the optimiser, such as learningRate.
    private static string[] PathOf(string name) => name.Split('.') is [var one] && !TrainingSpec.Fields.Table.Fields.Any(f => f.Name == one) ? ["optimizer", one] : name.Split('.');

    private static void Set(JsonObject document, string[] path, JsonNode? value)
    {
        foreach (var name in path[..^1])
        {
            // A word in the place of an object is its type.
            if (document[name] is not JsonObject part)
                document[name] = part = new JsonObject { ["type"] = document[name] is JsonValue word ? word.DeepClone() : "adam" };
            document = part;
        }
        document[path[^1]] = value;
    }
}
