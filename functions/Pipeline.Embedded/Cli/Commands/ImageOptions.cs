using System.CommandLine;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Sql;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>What <c>train</c> adds to its spec for images: their size, their label, and the use of split folders.</summary>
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
    public void ApplyTo(JsonObject data, SpecFile rows, string? model, ParseResult parsed, CliContext context)
    {
        var images = rows.LocalTables is [var (_, local)] ? local.Images : [];
        var (size, skips, isVision) = (parsed.GetValue(_size), parsed.GetValue(_skipCorrupt), VisionModels.Names.Contains(model));
        if ((images.Count == 0 || data["features"] is not null) && !isVision && size is null && !skips) return;
        if (images.Count > 0 && data["label"] is null && !images.Any(image => image.Path.Contains('/')))
            throw new CliException(CliFault.InvalidInput("The images have no classes.", "Put those of each class in their own folder."));
        size ??= isVision ? VisionModels.ImageSize : SmallImageSize;
        data["label"] ??= "label";
        data["image"] =
            new JsonObject { ["column"] = "image", ["width"] = size, ["height"] = size, ["channels"] = 3, ["skipCorrupt"] = skips };
        if (data["where"] is null && data["validation"] is null) UseSplits(data, ImageFolder.SplitsOf(images), context);
    }

    // Training on the test images would spoil their use.
    private static void UseSplits(JsonObject data, List<string> splits, CliContext context)
    {
        var training = splits.Intersect(s_training, StringComparer.OrdinalIgnoreCase).ToList();
        var validation = splits.Intersect(s_validation, StringComparer.OrdinalIgnoreCase).ToList();
        if (training.Count == 0) return;
        data["where"] = IsIn([.. training, .. validation]);
        if (validation.Count > 0) data["validation"] = new JsonObject { ["where"] = IsIn(validation) };
        var heldOut = validation.Count > 0 ? LocalDataset.Named(validation) : "a tenth of it";
        context.Note($"Training on {LocalDataset.Named(training)}, and validating on {heldOut}. --where and --validation choose others.");

        static string IsIn(List<string> names) => $"split in ({string.Join(", ", names.Select(SqlText.Literal))})";
    }
}
