using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Reads whom a request is about, and keeps that where only its job finds it.</summary>
public sealed class SubjectRequests
{
    private const int MaxBytes = 1 << 20;
    private const int MostColumns = 20;
    private const int LongestColumn = 200;

    private readonly SubjectVault _vault;

    internal SubjectRequests(SubjectVault vault) => _vault = vault;

    /// <summary>Keeps the values of a request.</summary>
    /// <returns>The spec of its job, which does not have them, and how it calls the person.</returns>
    internal async Task<(byte[] Spec, IReadOnlyList<string> References)> KeepAsync(
        string action, DataSubject subject, CancellationToken cancellationToken)
    {
        var (id, references) = (Guid.NewGuid().ToString("n"), new List<string>());
        foreach (var key in subject.Keys) references.Add(await _vault.ReferenceAsync(key, cancellationToken));
        await _vault.KeepAsync(id, subject, cancellationToken);
        return (SubjectJobKind.Spec(new SubjectRequest(id, action, [.. subject.Keys.Select(k => k.Column)], references)), references);
    }

    /// <summary>Parses a request.</summary>
    /// <exception cref="SpecException">The request is not understood.</exception>
    internal static DataSubject Read(ReadOnlyMemory<byte> json)
    {
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(json, MaxBytes), faults);
        var keys = new List<SubjectKey>();
        foreach (var (index, text) in reader.Texts("match", MostColumns, "Columns and values, each as COLUMN=VALUE.").Index())
        {
            var at = text.IndexOf('=', StringComparison.Ordinal);
            var key = at < 0 ? null : new SubjectKey(text[..at].Trim(), text[(at + 1)..].Trim());
            if (key is null || key.Column.Length is 0 or > LongestColumn || key.Value.Length == 0 || text.Any(char.IsControl)) reader.Fault("match", index, "Must be a column and a value: email=anna@example.org.");
            else keys.Add(key);
        }

        reader.End();
        if (keys.Count == 0 && faults.Count == 0)
            reader.Fault("match", "Specify the subject to search for: {\"match\": [\"email=anna@example.org\"]}.");
        return faults.Count == 0 ? new DataSubject(keys) : throw new SpecException(faults);
    }
}

/// <summary>Deletes whom a job looked for that was cancelled.</summary>
internal sealed class SubjectRemains(SubjectVault vault, Jobs.JobSpecs specs) : Jobs.IJobRemains
{
    /// <inheritdoc/>
    public async Task RemoveAsync(string jobId, CancellationToken cancellationToken)
    {
        if (await specs.FindAsync(jobId, cancellationToken) is { } json && Jobs.JobSpec.Parse(json, null) is { Kind: SubjectJobKind.Name } spec)
            await vault.ForgetAsync(SubjectJobKind.Read(spec).Id, cancellationToken);
    }
}
