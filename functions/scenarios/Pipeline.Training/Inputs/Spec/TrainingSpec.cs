using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>The spec of a training job.</summary>
/// <param name="Name">The job's name.</param>
/// <param name="Data">What it learns from.</param>
/// <param name="Model">The network.</param>
/// <param name="Loss">One of <see cref="Losses"/>.</param>
/// <param name="Optimizer">How weights follow gradients.</param>
/// <param name="Schedule">How the learning rate changes.</param>
/// <param name="ClipNorm">The greatest length of a gradient; longer ones are shortened to it. Null for none.</param>
/// <param name="BatchSize">Samples of one step, over all workers; of one step of one worker where the strategy is federated.</param>
/// <param name="Epochs">Passes over the data; rounds where the strategy is federated.</param>
/// <param name="Workers">How many work side by side; as many as <c>shardBy</c> has values where the strategy is federated by a column.</param>
/// <param name="Seed">What all randomness follows from.</param>
/// <param name="Stopping">When to end early; null never.</param>
/// <param name="Metrics">What is measured on the validation data besides the loss.</param>
/// <param name="Augment">How images are varied; null not at all.</param>
/// <param name="Strategy">How workers learn together.</param>
/// <param name="Exchange">How gradients and weights travel.</param>
/// <param name="Output">The name of the model that is made.</param>
/// <param name="Slices">Into how many parts every batch is cut, whatever the number of workers: gradients are added up along these,
/// so that the sum has the same bits however many workers there are.</param>
/// <param name="CheckpointEvery">Rounds between two whole checkpoints of a synchronous training.</param>
public sealed record TrainingSpec(
    string Name,
    DataSpec Data,
    ModelSpec Model,
    string Loss,
    OptimizerSpec Optimizer,
    ScheduleSpec Schedule,
    double? ClipNorm,
    int BatchSize,
    int Epochs,
    int Workers,
    long Seed,
    StoppingSpec? Stopping,
    IReadOnlyList<string> Metrics,
    AugmentSpec? Augment,
    StrategySpec Strategy,
    ExchangeSpec Exchange,
    string Output,
    int Slices,
    int CheckpointEvery)
{
    /// <summary>How much the samples of each class count; null where all count alike, empty where classes are to be balanced. Once the data is
    /// known, they are such that samples count as one on average.</summary>
    public IReadOnlyList<double>? ClassWeights { get; init; }

    /// <summary>Null if the most probable class is predicted.</summary>
    [JsonInclude]
    internal ThresholdSpec? Threshold { get; init; }

    /// <summary>Whether the model may get another label than its earlier versions have.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool ReplacesLabel { get; init; }

    /// <summary>The fields that are chosen once the data has been read; until then they hold placeholders.</summary>
    [JsonInclude]
    internal OpenFields Open { get; init; }

    /// <summary>The candidates of a search; null where there is none.</summary>
    public IReadOnlyList<Trial>? Trials { get; init; }

    /// <summary>The labels that the members of its workers need; null for none.</summary>
    [JsonInclude]
    internal IReadOnlyList<string>? Requires { get; init; }

    /// <summary>Whether any number of workers gives the same weights.</summary>
    internal bool IsExact => Strategy.Type == StrategySpec.Synchronous && Exchange.Encoding == "fp32";

    /// <summary>The most workers that may take part in a round.</summary>
    public const int MostWorkers = 256;

    /// <summary>The losses.</summary>
    public static IReadOnlyList<string> Losses { get; } = ["cross-entropy", "mse", "bce", "huber"];

    /// <summary>How many numbers the network gives for a row.</summary>
    public int Outputs() => Loss != "cross-entropy" ? 1
        : Data.Label is { Inferred: not null, Classes.Count: 0 } ? Model.Layers.LastOrDefault(l => l.Type == "linear")?.Units ?? 2
        : Data.Label.Classes.Count;

    /// <summary>Whether it tells classes apart, and does not estimate a quantity.</summary>
    public bool Classifies() => Loss is "cross-entropy" or "bce";

    internal static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields("training", "A training job: trains a model on a dataset.");
        public static readonly SpecField<SpecReader?> Data = Table.Section("data", DataSpec.Fields.Table, "The training data.", required: true);
        public static readonly SpecField<SpecReader?> Model = Table.Section("model", ModelSpec.Fields.Table,
            "The kind of model; by default mlp, or lenet for images.", shorthand: "preset");
        public static readonly SpecField<string?> Loss = Table.Choice("loss", Losses,
            "The loss function: cross-entropy for several classes, bce for two, mse or huber for regression. "
                + "By default it follows from the label.");
        public static readonly SpecField<IReadOnlyList<double>?> ClassWeights = Table.Numbers("classWeights", 0, 1e6, "balanced",
            "Class weights in the loss: one number per class, or 'balanced' to give rare classes as much weight as frequent ones.", maxCount: 10_000);
        public static readonly SpecField<SpecReader?> Threshold = Table.Section("threshold", ThresholdSpec.Fields.Table,
            "For two classes: the probability above which one is predicted; 0.5 by default.", shorthand: "maximize");
        public static readonly SpecField<bool> ReplaceLabel = Table.Flag("replaceLabel", false,
            "Allows a new version of a model to predict another label than the earlier ones.");
        public static readonly SpecField<SpecReader?> Optimizer = Table.Section("optimizer", OptimizerSpec.Fields.Table, "The optimiser; adam by default.", shorthand: "type");
        public static readonly SpecField<SpecReader?> Schedule = Table.Section("schedule", ScheduleSpec.Fields.Table, "Learning-rate schedule: a name or an object; constant by default.", shorthand: "type");
        public static readonly SpecField<double?> ClipNorm = Table.Number("clipNorm", 1e-6, 1e6, "Gradient clipping: the maximum norm.");
        public static readonly SpecField<SpecReader?> Strategy = Table.Section("strategy", StrategySpec.Fields.Table,
            "The distribution strategy; synchronous by default.", shorthand: "type");
        public static readonly SpecField<int?> BatchSize = Table.Integer("batchSize", 1, 1_000_000,
            "Global batch size; per worker if federated. By default chosen from the number of samples.");
        public static readonly SpecField<int?> Epochs = Table.Integer("epochs", 1, 100_000,
            "Passes over the data; rounds, if federated. By default chosen from the number of samples, with early stopping.");
        public static readonly SpecField<int?> Workers = Table.Integer("workers", 1, MostWorkers,
            "Number of workers. By default chosen by the job if any number gives the same weights; otherwise 2.");
        public static readonly SpecField<long> Seed = Table.Integer("seed", 0, long.MaxValue, 1, "Random seed.");
        public static readonly SpecField<IReadOnlyList<string>> Metrics = Training.Metrics.Declare(Table);
        public static readonly SpecField<SpecReader?> Stopping = Table.Section("earlyStopping", StoppingSpec.Fields.Table, "Early stopping; the best epoch's weights are retained.");
        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Search = Table.Values("search",
            "Hyperparameter search: lists of values for fields, such as learningRate or batchSize. The best combination becomes the model.", maxCount: 10);
        public static readonly SpecField<SpecReader?> Augment = Table.Section("augment", AugmentSpec.Fields.Table, "Augmentation of training images.");
        public static readonly SpecField<SpecReader?> Exchange = Table.Section("exchange", ExchangeSpec.Fields.Table,
            "How gradients and weights are exchanged; fp32 by default.", shorthand: "encoding");

        public static readonly SpecTable OutputTable = new();
        public static readonly SpecField<string?> OutputModel = OutputTable.Text("model", "The model's name: letters, digits, '-' and '_'.", required: true, maxLength: ModelName.MaxLength);
        public static readonly SpecField<SpecReader?> Output = Table.Section("output", OutputTable,
            "The resulting model; named after the job by default.", shorthand: "model");

        public static readonly SpecField<IReadOnlyList<string>> Requires = TaskPlacement.Declare(Table);

        public static readonly SpecTable OptionsTable = new();
        public static readonly SpecField<int?> Slices = OptionsTable.Integer("slices", 1, MostWorkers,
            "Number of slices per batch, independent of the number of workers. By default 8, or one per 8 images for torchvision's "
                + "networks, or as many as the workers need.");
        public static readonly SpecField<int> CheckpointEvery = OptionsTable.Integer("checkpointEvery", 1, 10_000, 20, "Rounds between checkpoints in synchronous training.");
        public static readonly SpecField<SpecReader> Options = Table.SectionOrEmpty("options", OptionsTable, "Execution options.");
    }

    /// <summary>Reads a spec.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static TrainingSpec Read(JobSpec spec) => TrialReader.IsIn(spec.Document) ? TrialReader.Read(spec, ReadOne) : ReadOne(spec);

    private static TrainingSpec ReadOne(JobSpec spec)
    {
        var faults = new List<SpecFault>();
        var reader = spec.Read(faults, hasOwnSchedule: true);
        var data = reader.Read(Fields.Data) is { } dataReader ? DataSpec.Read(dataReader, faults) : null;
        var model = reader.Read(Fields.Model) is { } modelReader
            ? ModelSpec.Read(modelReader)
            : new ModelSpec(ModelSpec.Preset(data?.Image is null ? "mlp" : "lenet"));
        if (model.Program is not null && data is not null && data.Features.Any(f => f.Embedding is not null))
            faults.Add(new SpecFault("/data/features", "A program cannot be combined with 'embedding'. Use 'categories'."));
        if (model.Architecture is not null && data is { Image: { Channels: 3 } image })
            data = data with { Image = VisionModels.WithDefaults(image) };
        else if (model.Architecture is not null && data is not null)
            faults.Add(new SpecFault("/data/image", $"'{model.Architecture}' is for colour images. Set data.image, with 'channels': 3."));
        var named = reader.Read(Fields.Metrics);
        var loss = reader.Read(Fields.Loss) ?? ImpliedLoss(reader, data?.Label, named);
        if (loss is null or "cross-entropy" && data is { Label.Classes.Count: 0 })
            data = data with { Label = data.Label with { Inferred = loss is null ? LabelSpec.InferTask : LabelSpec.InferClasses } };
        CheckLabel(data?.Label, loss, faults);
        if (loss == "bce" && data is { Label.Classes.Count: 0 })
            data = data with { Label = data.Label with { Classes = ["0", "1"] } };
        var classWeights = reader.Read(Fields.ClassWeights);
        if (classWeights is not null && loss is "mse" or "huber")
            reader.Fault("classWeights", $"The loss '{loss}' is for regression, not classification. Remove 'classWeights'.");
        else if (classWeights is { Count: > 0 } && data is { Label.Inferred: not null })
            reader.Fault("classWeights", "A list of weights needs the order of the classes. Set data.label.names or data.label.classes.");
        else if (classWeights is { Count: > 0 } && data is not null && classWeights.Count != data.Label.Classes.Count)
            reader.Fault("classWeights", $"There are {classWeights.Count} weights for {data.Label.Classes.Count} classes.");
        var threshold = reader.Read(Fields.Threshold) is { } thresholdReader ? ThresholdSpec.Read(thresholdReader) : null;
        var replacesLabel = reader.Read(Fields.ReplaceLabel);
        ScheduleSpec? schedule = null;
        var optimizerReader = reader.Read(Fields.Optimizer);
        var optimizer = optimizerReader is not null ? OptimizerSpec.Read(optimizerReader, out schedule) : new OptimizerSpec("adam", 0.001);
        if (!JobSchedule.IsIn(spec.Document) && reader.Read(Fields.Schedule) is { } scheduleReader)
        {
            if (schedule is not null)
                reader.Fault("schedule", "The learning rate has two schedules. Remove this one or the one in 'optimizer'.");
            schedule = ScheduleSpec.Read(scheduleReader);
        }
        Algorithms.Check(reader, model, data, hasRateSchedule: schedule is not null);
        var clip = reader.Read(Fields.ClipNorm);
        var strategy = reader.Read(Fields.Strategy) is { } strategyReader ? StrategySpec.Read(strategyReader) : new StrategySpec();
        var federated = strategy.Type == StrategySpec.Federated;
        var (batchSize, epochs, workers, seed) =
            (reader.Read(Fields.BatchSize) ?? 64, reader.Read(Fields.Epochs) ?? 10, reader.Read(Fields.Workers) ?? 2,
                reader.Read(Fields.Seed));
        if (federated && strategy.ShardBy is not null && reader.Has("workers"))
            reader.Fault("workers", "With strategy.shardBy there is one worker per distinct value. Remove 'workers'.");
        var metrics = Training.Metrics.Check(named, reader, loss is not ("mse" or "huber"), data?.Label.Classes.Count ?? 0);
        var stopping = reader.Read(Fields.Stopping) is { } stoppingReader
            ? StoppingSpec.Read(stoppingReader, loss is null ? [] : metrics)
            : null;
        var open = (reader.Has("batchSize") || federated ? OpenFields.None : OpenFields.BatchSize)
            | (reader.Has("epochs") || federated ? OpenFields.None : OpenFields.Epochs)
            | (reader.Has("workers") ? OpenFields.None : OpenFields.Workers)
            | (optimizerReader?.Has("learningRate") is true || optimizer.Type == "sgd" || federated ? OpenFields.None : OpenFields.Rate)
            | (reader.Has("loss") || named.Count > 0 ? OpenFields.None : OpenFields.Metrics);
        var augment = reader.Read(Fields.Augment) is { } augmentReader ? AugmentSpec.Read(augmentReader) : null;
        if (augment is not null && data is { Image: null })
            reader.Fault("augment", "Only images can be shifted and flipped. Remove 'augment'.");
        var exchange = reader.Read(Fields.Exchange) is { } exchangeReader ? ExchangeSpec.Read(exchangeReader) : new ExchangeSpec();
        var output = reader.Read(Fields.Output) is { } outputReader ? ReadOutput(outputReader) : null;
        if (output is not null && ModelName.Fault(output) is { } wrongName)
            faults.Add(new SpecFault("/output/model", wrongName));
        var options = reader.Read(Fields.Options);
        var (slices, checkpointEvery) = (options.Read(Fields.Slices), options.Read(Fields.CheckpointEvery));
        options.End();
        var requires = TaskPlacement.Read(reader, Fields.Requires);
        reader.End();

        var parts = slices ?? DefaultSlices(batchSize, workers);
        if (!federated && workers > batchSize)
            faults.Add(new SpecFault("/workers",
                $"Cannot split a batch of {batchSize} samples across {workers} workers. Use fewer workers or a larger 'batchSize'."));
        else if (!federated && parts > batchSize)
            faults.Add(new SpecFault("/options/slices", $"A batch of {batchSize} samples cannot be split into {parts} slices."));
        else if (!federated && workers > parts)
            faults.Add(new SpecFault("/options/slices", $"{workers} workers need at least as many slices."));
        return faults.Count == 0
            ? new TrainingSpec(spec.Name, data!, model, loss ?? "cross-entropy", optimizer, schedule ?? new ScheduleSpec(),
                clip, batchSize, epochs, workers, seed, stopping, metrics, augment, strategy, exchange,
                output ?? ModelName.From(spec.Name), federated ? workers : parts, checkpointEvery)
            {
                ClassWeights = classWeights,
                Threshold = threshold,
                ReplacesLabel = replacesLabel,
                Open = slices is null && !federated ? open | OpenFields.Slices : open,
                Requires = requires.Count > 0 ? requires : null,
            }
            : throw new SpecException(faults);
    }

    // Null if only the data can tell.
    private static string? ImpliedLoss(SpecReader reader, LabelSpec? label, IReadOnlyList<string> metrics) =>
        label is { Classes.Count: > 0 } || reader.Has("classWeights") ? "cross-entropy"
        : Training.Metrics.All.FirstOrDefault(m => metrics.Contains(m.Name)) is { } metric ? metric.OfClasses ? "cross-entropy" : "mse"
        : null;

    // Eight suits any usual number of workers; a multiple of two lets them share evenly.
    private static int DefaultSlices(int batchSize, int workers)
    {
        var slices = 8;
        while (slices < workers)
            slices *= 2;
        return Math.Max(Math.Min(slices, batchSize), 1);
    }

    private static string? ReadOutput(SpecReader reader)
    {
        var model = reader.Read(Fields.OutputModel);
        reader.End();
        return model;
    }

    private static void CheckLabel(LabelSpec? label, string? loss, List<SpecFault> faults)
    {
        if (label is null || loss is null)
            return;
        if (loss is "mse" or "huber" && label.Classes.Count > 0)
            faults.Add(new SpecFault("/data/label", $"The loss '{loss}' is for regression, not classification. Remove 'classes' and 'names', or use cross-entropy."));
        if (loss == "bce" && label.Classes.Count is not (0 or 2))
            faults.Add(new SpecFault("/data/label", $"The loss 'bce' is for two classes, not {label.Classes.Count}. Use cross-entropy."));
    }
}
