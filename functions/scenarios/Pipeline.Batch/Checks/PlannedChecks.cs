using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The checks that a job's output must pass.</summary>
/// <param name="Dataset">The output.</param>
/// <param name="Checks">Each as it was written.</param>
/// <param name="Parents">The dataset behind each table that they reference.</param>
internal sealed record PlannedChecks(string Dataset, IReadOnlyList<string> Checks, IReadOnlyDictionary<string, string> Parents)
{
    /// <summary>Reads a spec's checks; null if it has none. Errors are added to <paramref name="faults"/>.</summary>
    public static PlannedChecks? Read(BatchSpec spec, IReadOnlyList<string> texts, List<SpecFault> faults)
    {
        if (spec.Statement is ViewStatement view) texts = [.. texts, .. view.Checks];
        if (texts.Count == 0 || spec.Query.Length == 0) return null;
        if (spec.Output is null || spec.Statement is CatalogStatement || spec.Sink is not null)
        {
            faults.Add(new SpecFault("/checks", "Checks guard the rows that a job writes to a dataset. "
                + "They need 'output' or a statement that writes rows, and no sink. Use a workflow step of the kind 'check'."));
            return null;
        }

        var parents = new Dictionary<string, string>();
        foreach (var (index, text) in texts.Index())
        {
            try
            {
                IdentityFunctions.EnsureNoneIn(text);
                var check = DataCheck.Parse(text);
                if (check.Action == CheckAction.Quarantine && !CanSetAside(spec))
                    faults.Add(new SpecFault(Pointer(index), "QUARANTINE needs a view's definition, or a job that adds or replaces rows."));
                if (check.Parent is not { } parent) continue;
                var dataset = parents[parent] = spec.DatasetOf(parent);
                if (!ConnectedName.Is(dataset)) BatchSpec.CheckDataset(dataset, Pointer(index), faults);
            }
            catch (SqlException e)
            {
                faults.Add(new SpecFault(Pointer(index), e.Message));
            }
        }

        return new PlannedChecks(spec.Output.Dataset, texts, parents);
    }

    public static string Pointer(int index) => $"/checks/{SqlText.Number(index)}";

    /// <summary>Those that set rows aside.</summary>
    public List<DataCheck> Quarantining() => [.. Checks.Select(DataCheck.Parse).Where(check => check.Action == CheckAction.Quarantine)];

    private static bool CanSetAside(BatchSpec spec) =>
        spec.Statement is null or CreateStatement or ViewStatement { Query: not null }
            or InsertStatement { Conflict: null, Returning: null };
}
