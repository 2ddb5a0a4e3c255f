using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;
using F = Pipeline.Commands.CommandFields;

namespace Pipeline.Commands;

/// <summary>Reads the spec of a command job.</summary>
internal static class CommandSpecReader
{
    private const int GangRetries = 3;

    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static CommandSpec Read(JobSpec job)
    {
        var faults = new List<SpecFault>();
        var reader = job.Read(faults);
        var gang = reader.Read(F.Gang) is { } ranks ? ReadGang(ranks) : null;
        var inPlace = reader.Read(F.InPlace);
        // In place, a second attempt finds what the first has left, which only a program with checkpoints expects.
        var isRepeatable = gang is not null && (!inPlace || gang.Checkpoint is not null);
        reader.Read(F.Origin);
        var spec = new CommandSpec(reader.Read(F.Command))
        {
            Each = ReadEach(reader.Read(F.Each)),
            Files = Paths(reader, F.Files),
            InPlace = inPlace,
            SendFolder = reader.Read(F.SendFolder),
            ReturnChanges = reader.Read(F.ReturnChanges),
            FilesFrom = reader.Read(F.FilesFrom),
            Snapshot = reader.Read(F.Snapshot),
            Stdin = reader.Read(F.Stdin),
            RelayOutput = reader.Read(F.RelayOutput),
            Bundles = reader.Read(F.Bundles),
            Tables = reader.Read(F.Tables),
            Model = reader.Read(F.Model),
            Parameters = reader.Read(F.Parameters).ToDictionary(pair => pair.Key, pair => Scalar(reader, "parameters", pair)),
            Env = reader.Read(F.Env).ToDictionary(),
            Stdout = Path(reader, F.Stdout),
            Artifacts = Paths(reader, F.Artifacts),
            RequiredArtifacts = Paths(reader, F.RequiredArtifacts),
            Output = reader.Read(F.Output) is { } output ? ReadOutput(output) : null,
            Timeout = reader.Read(F.Timeout),
            Retries = reader.Read(F.Retries) ?? (isRepeatable ? GangRetries : 0),
            ToleratedFailures = reader.Read(F.ToleratedFailures),
            Parallel = reader.Read(F.Parallel),
            Cpus = reader.Read(F.Cpus),
            Memory = reader.Read(F.Memory),
            Gang = gang,
            Requires = TaskPlacement.Read(reader, F.Requires),
            From = reader.Read(F.From),
        };
        CheckCommand(reader, spec);
        CheckNames(reader, spec);
        CheckFiles(reader, spec);
        reader.End();
        return faults.Count == 0 ? spec : throw new SpecException(faults);
    }

    private static void CheckCommand(SpecReader reader, CommandSpec spec)
    {
        if (spec.Command is not [[not '-', ..] program, ..])
        {
            if (reader.Has("command"))
                reader.Fault("command", "Must be an array that starts with a program, such as [\"./align\", \"{file}\"].");
        }
        else if (!spec.InPlace && CommandSpec.IsProgramFile(program) && FileGlob.Fault(program) is { } fault)
        {
            reader.Fault("command", 0, fault);
        }
        if (spec.Command.Any(HasNul))
            reader.Fault("command", "An argument cannot contain a NUL character.");
        foreach (var (name, _) in spec.Env.Where(pair => pair.Key is "" or ProcessScope.Variable || pair.Key.AsSpan().ContainsAny('=', '\0')
            || HasNul(pair.Value)))
            reader.Fault("env", $"'{name}' cannot be set: it is reserved, or no valid environment variable.");
        if (spec.Gang is null)
            return;
        foreach (var field in ((string[])["each", "parallel", "toleratedFailures", "stdout"]).Where(reader.Has))
            reader.Fault(field, $"'{field}' applies to array jobs. Remove it, or remove 'gang'.");
    }

    private static void CheckNames(SpecReader reader, CommandSpec spec)
    {
        foreach (var (index, bundle) in spec.Bundles.Index().Where(bundle => Bundle.ChecksumOf(bundle.Item) is null))
            reader.Fault("bundles", index, $"'{bundle}' must be named DATASET/SHA256.dat, after its checksum.");
        foreach (var (name, _) in spec.Tables)
            Check(reader, "tables", name);
        if (spec.Each.Partition is { } table && spec.Tables.All(pair => pair.Key != table))
            reader.Fault("each", $"'{table}' is not in 'tables'. Add \"tables\": {{ \"{table}\": \"{table}\" }}.");
        if (spec.From is not null && JobId.Fault(spec.From) is { } fault)
            reader.Fault("from", fault);
    }

    private static void CheckFiles(SpecReader reader, CommandSpec spec)
    {
        if (spec.Snapshot is not null && SnapshotStore.NamesIn(spec.Snapshot).FirstOrDefault() != spec.Snapshot)
            reader.Fault("snapshot", "This is no name of a snapshot. Remove it, and submit the spec with the command line.");
        foreach (var (index, error) in spec.FilesFrom.Select(id => JobId.Fault(id)).Index().Where(error => error.Item is not null))
            reader.Fault("filesFrom", index, error!);
        string[] staged = ["sendFolder", "returnChanges", "filesFrom", "bundles", "tables", "model", "artifacts", "output"];
        foreach (var field in staged.Where(field => spec.InPlace && reader.Has(field)))
            reader.Fault(field, $"'{field}' needs a working folder of its own. Remove it, or do not run the job in place.");
        if (spec is { Each.Result: not null, Output.Model: not null })
            reader.Fault("each", "A model is one file, but 'result' makes several tasks. Use 'tables'.");
        if (spec is { InPlace: true, Each.Result: not null })
            reader.Fault("each", "'result' needs a working folder of its own. Do not run the job in place.");
    }

    private static EachSpec ReadEach(SpecReader reader)
    {
        var values = new List<KeyValuePair<string, string[]>>();
        foreach (var (name, list) in reader.Read(F.EachValues))
        {
            if (list.ValueKind != JsonValueKind.Array || list.GetArrayLength() == 0)
                reader.Fault("values", $"'{name}' must be an array with at least one value.");
            else
                values.Add(new(name, [.. list.EnumerateArray().Select(value => Scalar(reader, "values", new(name, value)))]));
        }
        var each = new EachSpec(Path(reader, F.EachFile), reader.Read(F.EachPartition), values, reader.Read(F.EachCount))
        {
            Result = reader.Read(F.EachResult),
        };
        if (each.Result is not null && JobId.Fault(each.Result) is { } error)
            reader.Fault("result", error);
        reader.End();
        return each;
    }

    private static OutputSpec ReadOutput(SpecReader reader)
    {
        var (dataset, model) = (reader.Read(F.OutputDataset), reader.Read(F.OutputModel));
        if (reader.Has("dataset") == reader.Has("model"))
            reader.Fault(null, "Set exactly one of 'dataset' and 'model'.");
        Check(reader, "dataset", dataset);
        Check(reader, "model", model);
        foreach (var field in (model is null ? ["features", "classes", "image"] : (string[])["mode", "sameColumns"]).Where(reader.Has))
            reader.Fault(field, $"'{field}' applies to a {(model is null ? "model" : "dataset")}. Remove it.");
        var output = new OutputSpec(Path(reader, F.OutputFiles) ?? "", dataset, reader.Read(F.OutputMode), model)
        {
            SameColumns = reader.Read(F.OutputSameColumns),
            Features = reader.Read(F.OutputFeatures) is { Count: > 0 } features ? features : null,
            Classes = reader.Read(F.OutputClasses) is { Count: > 0 } classes ? classes : null,
            Image = reader.Read(F.OutputImage) is { } image ? ReadImage(image) : null,
        };
        reader.End();
        return output;
    }

    private static ImageSteps ReadImage(SpecReader reader)
    {
        var steps = new ImageSteps(reader.Read(F.ImageExif), reader.Read(F.ImageResize), reader.Read(F.ImageMean), reader.Read(F.ImageStd));
        reader.End();
        return steps;
    }

    private static GangSpec ReadGang(SpecReader reader)
    {
        var gang = new GangSpec(
            reader.Read(F.Launcher) ?? "", reader.Read(F.Ranks) ?? F.MaxRanks, reader.Read(F.Hosts), Path(reader, F.Checkpoint))
        {
            CheckpointIsFile = reader.Read(F.CheckpointIsFile),
        };
        if (gang.Hosts > gang.Ranks)
            reader.Fault("hosts", $"{gang.Hosts} hosts need at least as many ranks.");
        reader.End();
        return gang;
    }

    private static string Scalar(SpecReader reader, string field, KeyValuePair<string, JsonElement> pair)
    {
        var text = pair.Value.ValueKind == JsonValueKind.String ? pair.Value.GetString()! : pair.Value.GetRawText();
        if (pair.Value.ValueKind is JsonValueKind.Array or JsonValueKind.Object or JsonValueKind.Null || HasNul(text))
            reader.Fault(field, $"A value of '{pair.Key}' must be a string without NUL, a number, true or false.");
        else if (!Placeholders.IsName(pair.Key))
            reader.Fault(field, $"'{pair.Key}' must be a name of letters, digits and '_', other than file, name, stem and task.");
        return text;
    }

    private static string? Path(SpecReader reader, SpecField<string?> field)
    {
        var path = reader.Read(field);
        if (path is not null && FileGlob.Fault(path) is { } fault)
            reader.Fault(field.Name, fault);
        return path;
    }

    private static IReadOnlyList<string> Paths(SpecReader reader, SpecField<IReadOnlyList<string>> field)
    {
        var paths = reader.Read(field);
        foreach (var (index, fault) in paths.Select(FileGlob.Fault).Index().Where(fault => fault.Item is not null))
            reader.Fault(field.Name, index, fault!);
        return paths;
    }

    private static void Check(SpecReader reader, string field, string? name)
    {
        try
        {
            ObjectName.CheckSegment(name ?? "none");
        }
        catch (InvalidObjectNameException e)
        {
            reader.Fault(field, e.Message);
        }
    }

    private static bool HasNul(string text) => text.Contains('\0', StringComparison.Ordinal);
}
