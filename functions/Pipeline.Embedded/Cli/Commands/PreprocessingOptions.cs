using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary>The options that say how photos become the input of an ONNX model.</summary>
internal sealed class PreprocessingOptions
{
    private readonly Option<int?> _resize = new("--resize")
    {
        Description = "Scale a photo's shorter side to this, and crop the centre [default: stretch it]",
        HelpName = "PIXELS",
    };

    private readonly Option<string?> _mean = new("--mean")
    {
        Description = "What to subtract from each channel's values of 0 to 1: comma-separated numbers, or imagenet",
        HelpName = "NUMBERS",
    };

    private readonly Option<string?> _std = new("--std") { Description = "What to divide them by, in the same way", HelpName = "NUMBERS" };

    public void AddTo(Command command)
    {
        command.Options.Add(_resize);
        command.Options.Add(_mean);
        command.Options.Add(_std);
    }

    /// <summary>The field <c>image</c>; null if no option is given.</summary>
    public JsonObject? Read(ParseResult parsed)
    {
        var image = new JsonObject();
        if (parsed.GetValue(_resize) is { } resize) image["resize"] = resize;
        if (parsed.GetValue(_mean) is { } mean) image["mean"] = NumbersOrText(mean);
        if (parsed.GetValue(_std) is { } std) image["std"] = NumbersOrText(std);
        return image.Count > 0 ? image : null;
    }

    // The app judges any text that is not a list of numbers.
    private static JsonNode NumbersOrText(string text)
    {
        var numbers =
            Array.ConvertAll(text.Split(','), part => double.TryParse(part, CultureInfo.InvariantCulture, out var n) ? n : double.NaN);
        return Array.TrueForAll(numbers, double.IsFinite) ? new JsonArray([.. numbers.Select(n => (JsonNode)n)]) : JsonValue.Create(text);
    }
}
