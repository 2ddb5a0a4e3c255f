using System.Text.Json.Serialization;
using Pipeline.Grid.Spec;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>The files in a module's working folder.</summary>
/// <param name="Shared">Read-only files, as paths in the container <c>datasets</c>. The module sees them by their names.</param>
/// <param name="Checkpoint">The name of the file that survives a restart; null for none.</param>
/// <param name="Input">The path at which the module also finds its standard input; null for none.</param>
internal sealed record ModuleFiles(IReadOnlyList<string> Shared, string? Checkpoint, string? Input)
{
    /// <summary>The folder whose files are the result. Left out where there is none, as older clients refuse unknown fields.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Outputs { get; init; }

    /// <summary>The second file of a unit of paired reads. Left out where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MatesFile? Mates { get; init; }

    /// <summary>The name of a file whose content follows standard output in the result. Left out where there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Stdout { get; init; }

    /// <summary>The folder that holds the unit's own file.</summary>
    public const string InputFolder = "input";

    /// <summary>The name that <see cref="Stdout"/> gets.</summary>
    public const string OutputFile = "unit-output";

    /// <summary>An empty folder, where programs expect one.</summary>
    public const string TempFolder = "tmp";

    /// <summary>Volunteers accept 64 shared files, and one is the module.</summary>
    public const int MaxShared = 63;

    /// <summary>The name by which the module sees a file.</summary>
    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>Whether a file is part of a table, whose deleted rows and metadata must not reach volunteers.</summary>
    public static bool IsOfTable(string path) => path.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase)
        || (path.Contains('/', StringComparison.Ordinal) && DatasetFolders.IsHiddenFile(path));

    /// <summary>Reads the parameters; null if the module gets no files.</summary>
    public static ModuleFiles? Read(SpecReader spec, IReadOnlyList<string> arguments, List<SpecFault> faults)
    {
        var (shared, checkpoint) = (spec.Read(ModuleParameters.Fields.Files), spec.Read(ModuleParameters.Fields.Checkpoint));
        var names = new HashSet<string>(StringComparer.Ordinal) { InputFolder, TempFolder };
        var stdout = FileArguments.NameOutput(arguments) ? OutputFile : null;
        if (stdout is not null)
            names.Add(stdout);
        if (stdout is not null && checkpoint is not null)
            spec.Fault("arguments", "{output} does not survive a restart, so a resumed unit would lack rows. Remove 'checkpoint'.");
        foreach (var (index, path) in shared.Index())
        {
            var pointer = $"/parameters/files/{index}";
            GridSpec.Check(path, pointer, ObjectName.CheckPath, faults);
            if (IsOfTable(path))
                faults.Add(new SpecFault(pointer, "This file is hidden or part of a table. To read a table, use 'input.dataset'."));
            else if (!names.Add(NameOf(AsIsFiles.PlainPath(path))))
                faults.Add(new SpecFault(pointer, $"The module's folder already has '{NameOf(path)}'. Rename this file."));
        }
        if (checkpoint is "" or "." or ".." || checkpoint.AsSpan().ContainsAny('/', '\0'))
            spec.Fault("checkpoint", "Must be a file name without a folder, such as 'state.bin'.");
        else if (checkpoint is not null && names.Contains(checkpoint))
            spec.Fault("checkpoint", $"The module's folder already has '{checkpoint}'. Choose another name.");
        var outputs = spec.Read(ModuleParameters.Fields.OutputFolder);
        if (outputs is "." or ".." or ModuleOutputs.Stdout || outputs.AsSpan().ContainsAny('/', '\0') || names.Contains(outputs ?? ""))
            spec.Fault("outputFolder", "Must be a name without a folder that the module's folder does not have yet, such as 'out'.");
        else if (outputs is not null && checkpoint is not null)
            spec.Fault("outputFolder", "Output files do not survive a restart, so a resumed unit would lack some. Remove 'checkpoint'.");
        else if (outputs is not null && spec.Has("columns"))
            spec.Fault("outputFolder", "The result then has the columns 'file' and 'content'. Remove 'columns'.");
        var hasInputFile = spec.Has("folder") || FileArguments.NameInput(arguments) || FileArguments.NameMates(arguments);
        return spec.Read(ModuleParameters.Fields.Scratch) || shared.Count > 0 || (checkpoint ?? outputs ?? stdout) is not null
            || hasInputFile
            ? new ModuleFiles(shared, checkpoint, null) { Outputs = outputs, Stdout = stdout }
            : null;
    }
}
