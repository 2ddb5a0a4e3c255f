namespace Pipeline.Storage;

/// <summary>What follows from the options of an upload. Those of a table's first file become its <see cref="LoadOptions"/>.</summary>
internal static class UploadChoices
{
    /// <summary>Adds an upload's options to its findings.</summary>
    /// <param name="found">What reading the file has shown.</param>
    /// <param name="own">The options that came with the file.</param>
    /// <param name="all">Those, completed by the table's.</param>
    /// <param name="isCommaSeparated">Whether the file is known to have commas between its values.</param>
    public static FileFindings Describe(FileFindings found, TextOptions own, TextOptions all, bool isCommaSeparated = false)
    {
        var beyondLayout = (all with { Decimal = null, DateOrder = null, Encoding = null, Separator = null, Header = null }).ToQuery();
        // Without the separator, a stored decimal comma rejects the numbers for which it was chosen.
        if (isCommaSeparated && own.Decimal == DecimalMark.Comma) own = own with { Separator = ',' };
        found = found with
        {
            Options = string.Join('&', beyondLayout) is { Length: > 0 } options ? ContentHash.Of(options) : null,
            Chosen = ChosenIn(own) is { Count: > 0 } chosen ? chosen : null,
        };
        if (PartOf(own) is not { } part) return found;

        // The sheets of one workbook are no copies of each other.
        var hash = found.Hash is null || ContentHash.IsKeyed(found.Hash) ? found.Hash : ContentHash.Of(found.Hash + part);
        return found with { Part = part, Hash = hash, Members = null };
    }

    /// <inheritdoc cref="FileFindings.Part"/>
    public static string? PartOf(TextOptions own) =>
        (own.Sheet?.ToUpperInvariant() ?? own.Variable) is { } part ? ContentHash.Of(part) : null;

    /// <summary>The table properties that the first files of a table set.</summary>
    /// <param name="table">The version before them; null for none.</param>
    /// <param name="files">The files.</param>
    /// <param name="takesSchema">Whether the table takes its columns from them. Otherwise it keeps the options that it has.</param>
    public static Dictionary<string, string> ToProperties(DeltaSnapshot? table, IEnumerable<Delivery> files, bool takesSchema)
    {
        var all = files.Where(file => file.Terms is { IsCopy: false }).Select(file => file.Findings.Chosen)
            .OfType<IReadOnlyDictionary<string, string>>();
        var stored = LoadOptions.Of(table).Values;
        return all.SelectMany(chosen => chosen).Distinct().GroupBy(option => option.Key, option => option.Value)
            .Where(values => values.Count() == 1 && LoadOptions.IsValid(values.Key, values.First()))
            .Where(values => takesSchema || !stored.ContainsKey(values.Key))
            .ToDictionary(values => LoadOptions.PropertyOf(values.Key), values => values.First());
    }

    // Only how values are spelled. The table has its own types, Unicode is detected, and the rest is about one file.
    private static Dictionary<string, string> ChosenIn(TextOptions own)
    {
        var isUnicode = own.Encoding?.StartsWith("utf", StringComparison.OrdinalIgnoreCase) == true;
        var spelling = own with
        {
            Types = [],
            Sheet = null,
            Variable = null,
            Keep = own.Keep & KeepOptions.All,
            Encoding = isUnicode ? null : own.Encoding,
        };
        return spelling.ToParameters().Select(option => option switch
        {
            ("dateOrder", var order) => ("date_order", order.ToLowerInvariant()),
            ("decimal" or "keep", var word) =>
                (option.Name, word.Replace("EmptyRows", "empty-rows", StringComparison.Ordinal).ToLowerInvariant()),
            ("separator", "\t") => ("separator", "tab"),
            _ => option,
        }).ToDictionary();
    }
}
