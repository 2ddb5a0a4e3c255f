using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>The fields of a command job's spec.</summary>
internal static class CommandFields
{
    public const int MaxTasks = 100_000;
    public const int MaxRanks = 4_096;
    public const int MaxHosts = 64;
    public const int MaxCpus = 4_096;
    public const int MaxParallel = 1_000;
    public const int MaxRetries = 100;

    public static readonly SpecTable Table =
        JobSpec.Fields(CommandSpec.Kind, "A command job: runs a native program for each of many inputs, or as ranks that start together.");

    public static readonly SpecField<IReadOnlyList<string>> Command = Table.Strings("command",
        "The program and its arguments; no shell reads them. {file}, {name}, {stem}, {task} and the names of values are replaced.",
        maxCount: 10_000, required: true);

    public static readonly SpecTable EachTable = new();

    public static readonly SpecField<string?> EachFile = EachTable.Text("file", "A glob: one task for each file that matches.");

    public static readonly SpecField<string?> EachPartition =
        EachTable.Text("partition", "A name in 'tables': one task for each of its partitions.");

    public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> EachValues =
        EachTable.Values("values", "Lists of values by name: one task for each combination.");

    public static readonly SpecField<string?> EachResult = EachTable.Text(
        "result", "A completed batch job with 'distribute': each task gets some of its files in result/.", maxLength: JobId.MaxLength);

    public static readonly SpecField<int?> EachCount = EachTable.Integer("count", 1, MaxTasks, "So many tasks, which differ in {task}.");

    public static readonly SpecField<SpecReader> Each = Table.SectionOrEmpty("each", EachTable, "The tasks; one by default.");

    public static readonly SpecField<IReadOnlyList<string>> Files = Table.Strings("files",
        "Globs of input files: from earlier steps, beside the spec or in a dataset's folder. {file}.bai is one for each task.",
        maxCount: 10_000);

    public static readonly SpecField<bool> InPlace =
        Table.Flag("inPlace", false, "Runs in the spec's folder with the user's environment. No files are copied.");

    public static readonly SpecField<bool> SendFolder =
        Table.Flag("sendFolder", false, "Tasks get the spec's whole folder, without what its .pipelineignore names.");

    public static readonly SpecField<bool> ReturnChanges =
        Table.Flag("returnChanges", false, "Returns all that a task creates, changes or deletes in its folder.");

    public static readonly SpecField<IReadOnlyList<string>> FilesFrom = Table.Strings("filesFrom",
        "Completed command jobs whose files this one reads. A workflow adds the steps before it.", maxCount: 2_000);

    public static readonly SpecField<string?> Snapshot = Table.Text("snapshot", "The job's local files. The command line sets this.");

    public static readonly SpecField<string?> Origin =
        Table.Text("origin", "A hash of the machine and the folder that the job came from. The command line sets this.");

    public static readonly SpecField<string?> Stdin = Table.Choice(
        "stdin", [ProgramStreams.Terminal, ProgramStreams.Inherited, ProgramStreams.Relayed],
        "How the program gets the standard input of 'exec', which sets this.");

    public static readonly SpecField<bool> RelayOutput =
        Table.Flag("relayOutput", false, "Stores the exact output until 'exec', which sets this, has shown it.");

    public static readonly SpecField<IReadOnlyList<string>> Bundles = Table.Strings("bundles",
        "Tar files in the datasets container with files for the job, each named DATASET/SHA256.dat.");

    public static readonly SpecField<IReadOnlyList<KeyValuePair<string, DatasetVersion>>> Tables =
        Table.Datasets("tables", "Datasets by name. Each appears as Parquet files in tables/NAME/.");

    public static readonly SpecField<string?> Model =
        Table.Text("model", "A model, or a version such as fares/2. It appears as model/model.onnx.", maxLength: 100);

    public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Parameters =
        Table.Values("parameters", "Values that replace {NAME} in the arguments of all tasks, such as {yesterday}.");

    public static readonly SpecField<IReadOnlyList<KeyValuePair<string, string>>> Env = Table.TextMap("env", "Environment variables.");

    public static readonly SpecField<string?> Stdout =
        Table.Text("stdout", "A file that takes standard output instead of the log, such as out/{stem}.sam. It is an artifact.");

    public static readonly SpecField<IReadOnlyList<string>> Artifacts = Table.Strings("artifacts", "Globs of the files to return.");

    public static readonly SpecField<IReadOnlyList<string>> RequiredArtifacts =
        Table.Strings("requiredArtifacts", "Artifacts without which a task has failed.");

    public static readonly SpecTable OutputTable = new();

    public static readonly SpecField<string?> OutputFiles =
        OutputTable.Text("files", "A glob of table files for a dataset, or one ONNX file for a model.", required: true);

    public static readonly SpecField<string?> OutputDataset = OutputTable.Text("dataset", "The dataset that gets the files' rows.");

    public static readonly SpecField<string> OutputMode = OutputTable.Choice(
        "mode", [OutputSpec.Fail, OutputSpec.Append, OutputSpec.Replace], OutputSpec.Fail, "What to do if the dataset already has data.");

    public static readonly SpecField<bool> OutputSameColumns = OutputTable.Flag(
        "sameColumns", false, "Fails a task whose columns differ from those of the first. Files without rows do not count.");

    public static readonly SpecField<string?> OutputModel = OutputTable.Text("model", "The model that gets the file as a new version.");

    public static readonly SpecField<IReadOnlyList<string>> OutputFeatures = OutputTable.Texts(
        "features", "The columns that the model reads, in the order of its inputs; by default their names.", maxCount: 1_000);

    public static readonly SpecField<IReadOnlyList<string>> OutputClasses =
        OutputTable.Texts("classes", "The names of the model's classes, in the order of its outputs.", maxCount: 10_000);

    public static readonly SpecTable ImageTable = new();

    public static readonly SpecField<bool> ImageExif =
        ImageTable.Flag("exif", true, "Whether photos are turned as their EXIF orientation says.");

    public static readonly SpecField<int?> ImageResize = ImageTable.Integer(
        "resize", 1, 4_096, "Scales the shorter side to this many pixels, and crops the centre. By default, a file is stretched.");

    public static readonly SpecField<IReadOnlyList<double>?> ImageMean = ImageTable.Numbers(
        "mean", 0, 1, ImageSteps.ImageNet, "What is subtracted from each channel, whose values run from 0 to 1.", maxCount: 3);

    public static readonly SpecField<IReadOnlyList<double>?> ImageStd =
        ImageTable.Numbers("std", 0.001, 1, ImageSteps.ImageNet, "What each channel is then divided by.", maxCount: 3);

    public static readonly SpecField<SpecReader?> OutputImage =
        OutputTable.Section("image", ImageTable, "How photos become the input of the model.");

    public static readonly SpecField<SpecReader?> Output =
        Table.Section("output", OutputTable, "Files that are committed to a dataset or a model when the job ends.");

    public static readonly SpecField<TimeSpan> Timeout = Table.Time(
        "timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), TimeSpan.FromDays(1), "An attempt that runs longer is killed and fails.");

    public static readonly SpecField<int?> Retries =
        Table.Integer("retries", 0, MaxRetries, "How often a failed task starts again. Default: 0, and 3 for a gang.");

    public static readonly SpecField<double> ToleratedFailures =
        Table.Number("toleratedFailures", 0, 1, 0, "The fraction of tasks that may fail without failing the job.");

    public static readonly SpecField<int?> Parallel =
        Table.Integer("parallel", 1, MaxParallel, "Max tasks at a time. Default: the cores, a cluster's slots, or else 64.");

    public static readonly SpecField<int?> Cpus =
        Table.Integer("cpus", 1, MaxCpus, "The cores to reserve for each task or rank. It also sets OMP_NUM_THREADS and the like.");

    public static readonly SpecField<long?> Memory =
        Table.Size("memory", 1L << 20, 1L << 46, "The memory to reserve for each task or rank, such as 4GB.");

    public static readonly SpecTable GangTable = new();

    public static readonly SpecField<string?> Launcher = GangTable.Choice(
        "launcher", [GangSpec.Mpi, GangSpec.Torch], "What starts the ranks: mpiexec or torchrun.", required: true);

    public static readonly SpecField<int?> Ranks = GangTable.Integer("ranks", 1, MaxRanks, "The number of ranks.", required: true);

    public static readonly SpecField<int> Hosts =
        GangTable.Integer("hosts", 1, MaxHosts, 1, "The members or runners that share the ranks.");

    public static readonly SpecField<string?> Checkpoint =
        GangTable.Text("checkpoint", "The folder or file in which the program saves its state, and finds it after a failure.");

    public static readonly SpecField<bool?> CheckpointIsFile =
        GangTable.Flag("checkpointIsFile", "Whether the checkpoint is one file. By default, an extension such as .pt or .cpt says so.");

    public static readonly SpecField<SpecReader?> Gang = Table.Section("gang", GangTable, "Ranks that start together, instead of 'each'.");

    public static readonly SpecField<IReadOnlyList<string>> Requires = TaskPlacement.Declare(Table);

    public static readonly SpecField<string?> From = Table.Text("from",
        "An earlier job whose completed tasks, or whose checkpoint, are reused if their inputs are the same.", maxLength: JobId.MaxLength);
}
