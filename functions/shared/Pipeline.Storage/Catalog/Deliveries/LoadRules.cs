using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Holds the files of every route to their table's <see cref="LoadOptions"/>, and makes their records.</summary>
/// <param name="dataset">The table's name.</param>
/// <param name="table">The version before the commit; null for none.</param>
/// <param name="now">The time of the commit.</param>
internal sealed class LoadRules(string dataset, DeltaSnapshot? table, DateTimeOffset now)
{
    private static readonly StringComparer s_names = StringComparer.OrdinalIgnoreCase;

    private readonly LoadOptions _options = LoadOptions.Of(table, dataset);

    /// <summary>The files that were copied, by name.</summary>
    public IReadOnlyDictionary<string, Delivery> Copies { get; init; } = new Dictionary<string, Delivery>();

    /// <summary>The files that were uploaded, by name. Of any other file, only its footer is known.</summary>
    public IReadOnlyDictionary<string, Delivery> Uploads { get; init; } = new Dictionary<string, Delivery>();

    /// <summary>Whether the table takes its columns from the files. The first one then stands for it.</summary>
    public bool TakesSchema { get; init; }

    /// <summary>Sorts files so that those with the most common columns come first. Among equals, those with fewer strings do.</summary>
    public static T[] MostTypicalFirst<T>(IEnumerable<(T File, ParquetFooter? Footer)> files) =>
    [
        .. files.GroupBy(file => string.Join('\n', file.Footer?.Columns.Select(column => $"{column.Name} {column.Type}") ?? []))
            .OrderByDescending(same => same.Count())
            .ThenBy(same => same.First().Footer?.Columns.Count(column => column.Type == "VARCHAR" || column.Name == "column1"))
            .SelectMany(same => same.Select(file => file.File)),
    ];

    /// <summary>Completes a record under the default options, given its findings and the columns that stay null.</summary>
    public static FileRecord DescribeByDefault(FileRecord file, FileFindings findings, IReadOnlyList<string> missing)
    {
        var lacksValues = file.Rows > 0 && missing.Count > 0 && !HasOptionalColumns(file);
        return file.With(findings, lacksValues ? FileDefect.OfMissingColumns(file, missing) : null);
    }

    /// <summary>The actions that record the files of a plain folder as it becomes a table.</summary>
    public List<DeltaTransaction> Adopt(IEnumerable<DatasetFile> files)
    {
        var records =
            from file in files.DistinctBy(file => Delivery.NameOf(file.Object.Path))
            let found = FindingsOf(Delivery.NameOf(file.Object.Path), file)
            where found.Hash is not null || found.Findings.Defects.Count > 0
            select new FileRecord(found.Name, file.Footer.Rows, file.Object.LastModified).With(found.Findings);
        return FileRecords.ReplaceAll(null, FileRecords.After(null, [], [.. records]));
    }

    /// <summary>The actions that record some new data files.</summary>
    /// <param name="files">The files. A large delivery has several.</param>
    /// <param name="replaced">The names whose earlier rows the commit removes; null for all.</param>
    /// <exception cref="IncompatibleColumnsException">One is rejected.</exception>
    public List<DeltaTransaction> Admit(IReadOnlyList<DatasetFile> files, IEnumerable<string>? replaced)
    {
        var earlier = replaced is null || table?.Files.Count == 0 ? null : table;
        var records = new List<FileRecord>();
        var corrected = (replaced ?? []).Select(FileRecords.Of(earlier).GetValueOrDefault).OfType<FileRecord>()
            .SelectMany(old => old.AllNames(), (old, name) => (old, name)).ToLookup(one => one.name, one => one.old);
        var lost = corrected.SelectMany(same => same).FirstOrDefault(old => old.IsUntracked);
        if (lost is not null && files.Count > 0) throw CannotReplace(lost);
        foreach (var parts in files.GroupBy(file => Delivery.NameOf(file.Object.Path)))
        {
            var record = Describe(new FileRecord(parts.Key, parts.Sum(file => file.Footer.Rows), now), parts.First(), files[0]);
            foreach (var old in corrected[record.Name]) CheckLayout(record, old);
            if (record is not { Hash: null, Defects: null }) records.Add(record);
        }

        var after = FileRecords.After(earlier, replaced ?? [], records);
        if (_options.Duplicates == LoadPolicy.Reject)
            RejectDoubles(after, records.FindAll(one => Uploads.GetValueOrDefault(one.Name)?.Terms?.IsCopy != true));
        return FileRecords.ReplaceAll(table, after);
    }

    private static IncompatibleColumnsException Rejected(FileRecord file, string reason) => new($"'{file.ShownName()}' {reason}");

    // A field of JSON or Avro may be absent from a whole file only because no record has it.
    private static bool HasOptionalColumns(FileRecord file)
    {
        Packed.Is(file.ShownName(), out var name);
        return TableFile.IsJson(name) || AvroTable.Is(name);
    }

    /// <summary>Completes the record of one file of a commit.</summary>
    /// <exception cref="IncompatibleColumnsException">It is rejected.</exception>
    public FileRecord Describe(FileRecord record, DatasetFile file, DatasetFile first)
    {
        var delivery = FindingsOf(record.Name, file);
        var findings = delivery.Findings;
        var described = record.With(findings, CheckColumns(record, file, first, delivery.Terms)) with
        {
            Source = delivery.Source,
            IsAppended = delivery.Terms is { Appends: true },
            Reading = delivery.Reading,
            MayRepeat = delivery.Terms is { AllowsDuplicates: true },
        };
        var loss = findings.Defects.FirstOrDefault(defect => defect.Kind is not (ReadDefectKind.Subtotals or ReadDefectKind.TotalRow));
        if (loss is null || _options.For(record.ShownName()).MissingColumns != LoadPolicy.Reject) return described;
        var trailer = $" If its last line is a trailer, name that line's first value: {Statement(record, "trailer", "TEXT")}.";
        throw Rejected(record, loss.Kind == ReadDefectKind.TruncatedRow
            ? $"lacks values in its last row, so it may be truncated. Deliver the whole file.{trailer}"
            : $"lacks values. {loss.Describe()} Deliver a corrected file, or run {Statement(record, "missing_columns", "warn")}."
                + (loss.Kind == ReadDefectKind.ShortRows ? trailer : ""));
    }

    // A correction may be written like the file that it corrects, or like its sender's newer files.
    private void CheckLayout(FileRecord correction, FileRecord old)
    {
        var layout = correction.Layout ?? [];
        foreach (var rule in layout.Where(one => one.Basis == LayoutBasis.Rule && !layout.Contains(one with { Basis = LayoutBasis.File })))
        {
            // Before version 1.6, a record had no layout, and a folder no options.
            var values = old is { Layout: null, Version: null or FileRecord.EarlierVersion }
                ? [_options.Values.GetValueOrDefault(rule.Option)]
                : (old.Layout ?? []).Where(one => one.Option == rule.Option).Select(one => (string?)one.Value);
            if (values.FirstOrDefault(value => value is not null && !SqlNames.Same(value, rule.Value)) is not { } earlier) continue;
            throw Rejected(correction, $"corrects a file that was read with {rule with { Value = earlier }}, but the rule is now {rule}, "
                + "and its values fit both. Upload it with the option that is right for it, or if the rule is, "
                + "delete the earlier file with its rows and deliver this one again.");
        }
    }

    private string Statement(FileRecord file, string option, string value) =>
        LoadOptions.Statement(dataset, file.ShownName(), option, value);

    private Delivery FindingsOf(string name, DatasetFile file)
    {
        var inFooter = UploadFindings.Read(file);
        // In a plain folder, a converted upload looks like a copied blob.
        if (table is null && inFooter.Hash is not null && RowOrigins.AsUploaded(name) != name)
            return Uploads.GetValueOrDefault(name) ?? inFooter;
        return Copies.GetValueOrDefault(name) ?? Uploads.GetValueOrDefault(name) ?? inFooter;
    }

    private FileDefect? CheckColumns(FileRecord record, DatasetFile file, DatasetFile first, UploadTerms? terms)
    {
        var expected = TakesSchema ? first.Footer.Columns.Select(column => new ColumnDefinition(column.Name, column.Type)).ToList()
            : [.. table!.Columns.Select(ColumnDefinition.Of)];
        var own = file.Footer.Columns.Select(column => column.Name).Union(TakesSchema ? [] : table!.Metadata.PartitionColumns).ToList();
        var added = own.Except(expected.Select(column => column.Name), s_names).ToList();
        var absent = expected.ExceptBy(own, column => column.Name, s_names).ToList();
        var policy = _options.For(record.ShownName()).MissingColumns;
        var aliases = _options.AdviseAliases(record.ShownName(), added, absent.ConvertAll(column => column.Name));
        if (added.Count > 0 && _options.NewColumns == LoadPolicy.Reject)
        {
            throw Rejected(record, $"has {ReadReport.Names(added)}, which the table lacks.{aliases} Correct its header, "
                + $"or to add columns, run {LoadOptions.Statement(dataset, "new_columns", "allow")}.");
        }

        if (record.Rows == 0) return null;
        var remedy = $"run {Statement(record, "missing_columns", "warn")}.";
        var (lacked, gained) = (absent.ConvertAll(column => column.Name), added);
        var areOptional = policy is null && HasOptionalColumns(record);
        if (areOptional && (terms is { IsCopy: true } || lacked.Count == 0 || gained.Count == 0)) return null;
        if (areOptional)
        {
            // Only a field that every record has had can be missed.
            var earlier = TakesSchema ? [DeltaStatistics.Write(first.Footer)] : table!.Files.Values.Select(one => one.Stats);
            (lacked, gained) = (WithoutNulls(lacked, earlier), WithoutNulls(gained, [DeltaStatistics.Write(file.Footer)]));
        }

        if (gained.Count > 0 && lacked.Count > 0 && policy is null)
        {
            var asItIs = terms is { IsCopy: true } ? "To combine different columns, query each file, and use UNION ALL BY NAME."
                : $"To load it as it is, {remedy}" + (table is null && !Copies.ContainsKey(record.Name)
                    ? " For that, create the table first: upload the other files." : "");
            throw Rejected(record, $"seems to have a renamed or missing header: it lacks {ReadReport.Names(lacked)} "
                + $"and has {ReadReport.Names(gained)}.{(terms is { IsCopy: true } ? "" : aliases)} Correct the header. {asItIs}");
        }

        if (areOptional) return null;
        var missing = absent.Where(column => column.Default is null).Select(column => column.Name).ToList();
        if (missing.Count == 0 || policy == LoadPolicy.Allow) return null;
        return policy == LoadPolicy.Reject
            ? throw Rejected(record, $"lacks {ReadReport.Names(missing)}.{aliases} Correct its header, or {remedy}")
            : FileDefect.OfMissingColumns(record, missing);
    }

    // Those of some columns that have a value in every row of some files, as far as the files' statistics show.
    private static List<string> WithoutNulls(List<string> names, IEnumerable<string?> statistics)
    {
        var columns = names.ConvertAll(name => new ColumnSchema(name, "BLOB"));
        var files = statistics.Select(one => DeltaStatistics.Read(one, columns)).ToList();
        return files.Count == 0 ? [] : names.FindAll(name => files.TrueForAll(file => file?.Columns[name].NullCount == 0));
    }

    // Of two versions, the flag may be on the one that the table has.
    private void RejectDoubles(List<FileRecord> ledger, List<FileRecord> added)
    {
        var names = added.Where(file => !file.MayRepeat).Select(file => file.ShownName()).ToHashSet();
        var doubles = (
            from one in ledger
            from flag in one.Defects ?? []
            where flag.Kind is FileDefectKind.Duplicate or FileDefectKind.OtherVersion
            where names.Contains(one.ShownName()) || (flag.Kind == FileDefectKind.OtherVersion && names.Contains(flag.Subject))
            select names.Contains(one.ShownName()) ? (File: one, Flag: flag)
                : (File: added.First(file => file.ShownName() == flag.Subject), Flag: flag with { Subject = one.ShownName() })).ToList();
        if (doubles is not [var (first, (kind, other)), .. var rest]) return;
        var allow = $"run {LoadOptions.Statement(dataset, "duplicates", "allow")}";
        if (Uploads.ContainsKey(first.Name)) allow = "use --allow-duplicates" + (table is null ? "" : $", or for all files {allow}");
        var likewise = rest.Count == 0 ? "" : $" So it is with {FileNames.Some(rest.ConvertAll(one => one.File.ShownName()))}.";
        var remove = $"remove '{other}' with 'pipeline datasets delete {dataset} --file', and deliver this one again";
        throw Rejected(first, (kind, first) switch
        {
            (FileDefectKind.OtherVersion, _) => $"and '{other}' seem to be two versions of one file.{likewise} "
                + $"If it is outdated, delete it. Otherwise {remove}. If both count, {allow}.",
            (_, { Members.Count: > 1 }) => $"contains the same content as '{other}'.{likewise} "
                + $"Its other files may be new, so deliver it without that one, or {remove}.",
            _ => $"has the same content as '{other}'.{likewise} Delete it. To count its rows again, {allow}.",
        });
    }

    private IncompatibleColumnsException CannotReplace(FileRecord file) => Rejected(
        file, $"was loaded before a query rewrote '{dataset}', so its earlier rows cannot be found. Remove them with DELETE FROM "
            + $"{SqlText.Name(dataset)} WHERE …, and deliver the file under a new name.");
}
