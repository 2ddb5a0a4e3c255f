using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>What <c>train</c> adds to its spec for images: their size, their label, and the rows to learn from.</summary>
internal sealed class ImageOptions
{
    private const int SmallImageSize = 32;

    private static readonly string[] s_training = ["train", "training"];
    private static readonly string[] s_validation = ["val", "valid", "validation", "dev", "eval"];

    private readonly Option<int?> _size = CommonArguments.Number(
        "--image-size", "N", "Width and height of the column 'image' [default: 224 for torchvision's networks, else 32]", 1, 1_024);
    private readonly Option<bool> _skipCorrupt = new("--skip-corrupt") { Description = "Leave out and count images that cannot be read" };

    public void AddTo(Command command)
    {
        command.Options.Add(_size);
        command.Options.Add(_skipCorrupt);
    }

    /// <summary>Completes the <c>data</c> of a spec, if its rows or its options call for images.</summary>
    /// <returns>The rows, whose account has the photos that the training leaves out.</returns>
    /// <exception cref="CliException">The photos have no labels, or a class has lost all its photos.</exception>
    public SpecFile ApplyTo(JsonObject data, SpecFile rows, string? model, ParseResult parsed, CliContext context)
    {
        var (dataset, local) = rows.LocalTables is [var only] ? only : default;
        var asksForImages = VisionModels.Names.Contains(model) || parsed.GetValue(_size) is not null || parsed.GetValue(_skipCorrupt);
        if (!asksForImages && (local?.Photos is null || data["features"] is not null)) return rows;
        if (local?.Photos is { } unlabelled && data["label"] is null) EnsureHasClasses(unlabelled);
        data["label"] ??= PhotoTable.Label;
        AddImage(data, model, parsed);
        if (local?.Photos is not { } photos) return rows;

        var training = data["where"] is null && data["validation"] is null ? UseSplits(data, photos, context) : photos;
        if (photos.Rows.Any(row => row.Photo is null)) Require(data, PhotoTable.File);
        if (photos.IndexOf((string)data["label"]!) is not { } label) return rows;
        // A condition on the label may leave a class out on purpose.
        if (!SqlTokens.Mentions((string?)data["where"] ?? "", photos.Columns[label].Name))
            EnsureNoClassIsLost(training, label, local, context);
        var withoutLabel = photos.Rows.Where(row => row.Values[label] is null).ToList();
        if (withoutLabel.Count > 0) Require(data, photos.Columns[label].Name);
        var skipped = withoutLabel.Select(row => row.Photo?.Path).OfType<string>().Select(path => FileAccount.Skip(
            path, "A photo needs a label to be learnt from: the folder of its class, or a value in the table of labels."));
        return rows with { LocalTables = [(dataset, local with { Account = local.Account.With(skipped) })] };
    }

    /// <summary>Has a network learn from the photos of a table that was made of a folder, and not from their names.</summary>
    public async Task DetectAsync(JsonObject data, string? model, ParseResult parsed, PipelineClient client, CliContext context)
    {
        if (data["image"] is not null || data["features"] is not null || data["exclude"] is not null || Algorithms.All.Contains(model))
            return;
        try
        {
            var columns = (await client.GetDatasetAsync((string)data["dataset"]!, context.Interrupted)).Columns ?? [];
            if (!columns.Any(column => column is { Name: PhotoTable.Image, Type: "BLOB" })) return;
            AddImage(data, model, parsed);
            context.Note($"Learning from the photos in the column '{PhotoTable.Image}'. --features chooses other columns.");
        }
        catch (CliException e) when (e.Fault.Status is >= 400 and < 500)
        {
            // The job's validation reports what is wrong with the dataset.
        }
    }

    private static void EnsureHasClasses(PhotoTable photos)
    {
        if (photos.IndexOf(PhotoTable.Label) is not { } label)
        {
            var columns = LocalDataset.Named([.. photos.Columns.Select(column => column.Name)]);
            throw new CliException(CliFault.Usage("Option '--label' is required.", Shown.Text($"Name the column to predict: {columns}.")));
        }

        if (photos.Rows.Concat(photos.LeftOut).All(row => row.Values[label] is null))
            throw new CliException(CliFault.InvalidInput("The images have no classes.", "Put those of each class in their own folder."));
        var classes = photos.Rows.Concat(photos.LeftOut).Select(row => row.Values[label]).OfType<string>().Distinct().ToList();
        if (classes is [var only])
        {
            throw new CliException(CliFault.InvalidInput(
                Shown.Text($"All images have the class '{only}'."), "Name the folder that has one folder for each class directly in it."));
        }
    }

    private static void EnsureNoClassIsLost(PhotoTable photos, int label, LocalDataset local, CliContext context)
    {
        var rows = photos.Rows.Concat(photos.LeftOut).Where(row => row.Values[label] is not null).ToList();
        var classes = rows.GroupBy(row => row.Values[label]).ToList();
        var type = photos.Columns[label].Type;
        if (type is "DOUBLE" || (type is "BIGINT" && !InferredLabels.LookLikeClasses(classes.Count, rows.Count))) return;
        var lost = classes.Where(same => same.All(row => row.Photo is null)).Select(same => $"{same.Key}").ToList();
        if (lost.Count == 0) return;
        local.Account.Show(context, local.Source);
        throw new CliException(CliFault.InvalidInput(
            Shown.Text($"No photo of the class {FileNames.Some(lost)} can be used, so the model would not know that class."),
            "Convert or add its photos, or leave the class out with --where."));
    }

    private static void Require(JsonObject data, string column) =>
        data["where"] = $"{(data["where"] is { } given ? $"({given}\n) and " : "")}{SqlText.Name(column)} is not null";

    // Training on the test images would spoil their use. Returns the photos to learn from.
    private static PhotoTable UseSplits(JsonObject data, PhotoTable photos, CliContext context)
    {
        var training = photos.Splits().Intersect(s_training, StringComparer.OrdinalIgnoreCase).ToList();
        var validation = photos.Splits().Intersect(s_validation, StringComparer.OrdinalIgnoreCase).ToList();
        if (training.Count == 0) return photos;
        data["where"] = IsIn([.. training, .. validation]);
        if (validation.Count > 0) data["validation"] = new JsonObject { ["where"] = IsIn(validation) };
        var heldOut = validation.Count > 0 ? LocalDataset.Named(validation) : "a tenth of it";
        context.Note($"Training on {LocalDataset.Named(training)}, and validating on {heldOut}. --where and --validation choose others.");
        var split = photos.IndexOf(PhotoTable.Split)!.Value;
        return photos with { Rows = [.. photos.Rows.Where(IsForTraining)], LeftOut = [.. photos.LeftOut.Where(IsForTraining)] };

        bool IsForTraining(PhotoRow row) => row.Values[split] is string name ? training.Contains(name) : row.Photo is null;

        static string IsIn(List<string> names) => $"split in ({string.Join(", ", names.Select(SqlText.Literal))})";
    }

    private void AddImage(JsonObject data, string? model, ParseResult parsed)
    {
        var size = parsed.GetValue(_size) ?? (VisionModels.Names.Contains(model) ? VisionModels.ImageSize : SmallImageSize);
        data["image"] = new JsonObject
        {
            ["column"] = PhotoTable.Image,
            ["width"] = size,
            ["height"] = size,
            ["channels"] = 3,
            ["skipCorrupt"] = parsed.GetValue(_skipCorrupt),
        };
    }
}
